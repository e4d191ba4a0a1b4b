// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/event_codes.hpp>
#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/partition/replication.hpp>

namespace cairn::partition {

Replication::Replication(runtime::Shard& shard, runtime::Network& network,
                         ControllerChannel& controller, const config::ServerConfig& config,
                         std::shared_ptr<ReplicationThrottles> throttles)
    : shard_(shard),
      self_(config.node_id),
      controller_(controller),
      image_(std::make_shared<const metadata::Image>()),
      eligible_([this](BrokerId id) -> std::optional<BrokerEpoch> {
        const metadata::Broker* broker = image_->broker(id);
        if (broker == nullptr || !broker->active()) return std::nullopt;
        return broker->epoch;
      }),
      throttles_(std::move(throttles)),
      fetchers_(shard, network, config, throttles_->follower),
      isr_changes_(
          shard, controller,
          {.id = config.node_id, .epoch = [this, id = config.node_id] { return epoch_of(id); }},
          config.replica.lag_time_max),
      handovers_(shard, config.replica.lag_time_max),
      log_reporter_(shard, controller),
      repairs_(shard, network, config, std::bind_front(&Replication::rebuild, this)),
      strays_(shard, network, config),
      committed_truncations_(shard.metrics().counter(
          "cairn_replica_committed_truncations_total",
          "Times that a follower on this broker truncated records that were or may have been "
          "committed.")) {}

void Replication::adopt(std::shared_ptr<const metadata::Image> image) {
  image_ = std::move(image);
  move_throttle_.adopt(*image_);
  fetchers_.adopt(image_);
  handovers_.adopt(image_);
  compacted_copies_.adopt(image_);
  repairs_.adopt(image_);
  adopted_.set();
}

void Replication::open_history(storage::Environment& environment,
                               const std::string& metadata_path) {
  history_.emplace(environment, fmt::format("{}/{}", metadata_path, log::metadata_log_directory));
}

void Replication::review_strays(storage::Environment& environment) {
  if (history_) strays_.review(image_, environment, *history_);
}

bool Replication::excludes(const Partition& partition, BrokerId follower) const {
  const metadata::Partition* state = state_of(partition.key());
  const std::vector<BrokerId>& isr = partition.leader_state()->leadership().isr;
  return state != nullptr &&
         metadata::is_excluded_from_isr(*image_, *state, isr, follower, partition.min_isr());
}

/// An unclean election removes all other replicas from the ISR. So a member, for which acks=all
/// writes wait, need not read the metadata log.
runtime::Task<log::Elections> Replication::elections_since(const Partition& partition,
                                                           Offset first) {
  const metadata::Partition* state = state_of(partition.key());
  if (state != nullptr && state->in_isr(self_)) co_return log::Elections::clean;
  if (!history_) co_return log::Elections::unknown;
  const Epoch epoch = partition.log().epochs().epoch_of(first).value_or(no_epoch);
  const Result<log::Elections> elections = co_await history_->elections_since(
      image_, partition.topic_id(), partition.id().partition, epoch);
  co_return elections.value_or(log::Elections::unknown);
}

/// Without space for the copy the truncation proceeds, because the partition needs its replica.
runtime::Task<> Replication::save_if_committed(Partition& partition, Offset from) {
  using log::TruncatedRecords;
  const Offset first = std::max(from, partition.log().log_start());
  const Epoch epoch = partition.leader_epoch();
  const log::Elections elections = co_await elections_since(partition, first);
  if (partition.leader_epoch() != epoch) co_return;  // the truncation will not happen
  const TruncatedRecords records =
      log::classify_truncation(first, partition.high_watermark(), elections);
  if (records == TruncatedRecords::uncommitted) co_return;
  const std::string lacking =
      records == TruncatedRecords::committed
          ? fmt::format("the committed offsets {} to {}", first, partition.high_watermark() - 1)
          : fmt::format("the offsets {} to {}, which may have been committed before {}", first,
                        partition.log().log_end() - 1,
                        records == TruncatedRecords::unknown
                            ? "elections that the metadata log does not show"
                            : "an unclean election");
  const Result<std::string> saved = co_await partition.log().save_from(from);
  std::string detail = fmt::format(
      "leader {} lacks {}; {}", partition.leader(), lacking,
      saved ? "this replica saved them in " + *saved
            : fmt::format("this replica could not save them: {}", saved.error().message()));
  if (records == TruncatedRecords::unknown) {
    logging::warn("truncating records: partition={}: {}", partition.id(), detail);
    co_return;
  }
  logging::error("truncating committed records: partition={}: {}", partition.id(), detail);
  committed_truncations_.add();
  shard_.record({.kind = EventKind::replication,
                 .code = event_code::committed_truncated,
                 .topic = partition.id().topic,
                 .partition = partition.id().partition.value(),
                 .broker = self_,
                 .detail = std::move(detail)});
}

BrokerEpoch Replication::epoch_of(BrokerId id) const {
  const metadata::Broker* broker = image_->broker(id);
  return broker == nullptr ? no_broker_epoch : broker->epoch;
}

void Replication::configure(const config::ReplicaConfig& config) {
  throttles_->leader.set_rate({.per_second = static_cast<double>(config.leader_throttled_rate)},
                              shard_.clock().now());
  fetchers_.resize(config.fetchers);
  fetchers_.set_throttled_rate(config.follower_throttled_rate);
}

runtime::Task<> Replication::stop() {
  co_await handovers_.stop();
  co_await strays_.stop();
  co_await repairs_.stop();
  co_await log_reporter_.stop();
  co_await fetchers_.stop();
  co_await isr_changes_.stop();
}

}  // namespace cairn::partition
