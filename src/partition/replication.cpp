// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/event_codes.hpp>
#include <cairn/base/log.hpp>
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
          "Times that a follower on this broker truncated records below its high watermark.")) {}

void Replication::adopt(std::shared_ptr<const metadata::Image> image) {
  image_ = std::move(image);
  move_throttle_.adopt(*image_);
  fetchers_.adopt(image_);
  handovers_.adopt(image_);
  compacted_copies_.adopt(image_);
  repairs_.adopt(image_);
  adopted_.set();
}

bool Replication::excludes(const Partition& partition, BrokerId follower) const {
  const metadata::Partition* state = state_of(partition.key());
  const std::vector<BrokerId>& isr = partition.leader_state()->leadership().isr;
  return state != nullptr &&
         metadata::is_excluded_from_isr(*image_, *state, isr, follower, partition.min_isr());
}

/// Without space for the copy the truncation proceeds, because the partition needs its replica.
runtime::Task<> Replication::save_committed(Partition& partition, Offset from) {
  const Offset first = std::max(from, partition.log().log_start());
  const Offset last = partition.high_watermark() - 1;
  const Result<std::string> saved = co_await partition.log().save_from(from);
  std::string detail = fmt::format(
      "leader {} lacks the committed offsets {} to {}; {}", partition.leader(), first, last,
      saved ? "this replica saved them in " + *saved
            : fmt::format("this replica could not save them: {}", saved.error().message()));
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
