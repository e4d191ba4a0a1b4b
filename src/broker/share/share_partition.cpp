// SPDX-License-Identifier: Apache-2.0
// The life of a share partition: loading, storing, acknowledgements, locks and dead letters.
#include "share_partition.hpp"

#include <cairn/base/required.hpp>
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/group_features.hpp>
#include <cairn/partition/repairs.hpp>

#include "dead_letters.hpp"

namespace cairn::broker {
namespace {

/// Locks expire between attempts, so an unavailable coordinator delays them by at most this.
constexpr Duration state_call_timeout = std::chrono::seconds(6);

/// The Java client fails on any error of a partition that a Fetch could not have.
Error error_for_consumers(const Error& error) {
  using enum ErrorCode;
  const ErrorCode code = error.code;
  if (code == fenced_leader_epoch || code == fenced_state_epoch) {
    return fail(not_leader_or_follower, error).error();
  }
  const bool is_known = code == not_leader_or_follower || code == unknown_topic_or_partition ||
                        code == kafka_storage_error;
  return is_known ? error : fail(unknown_server_error, error).error();
}

}  // namespace

SharePartition::SharePartition(Broker& broker, share::ShareKey key,
                               std::shared_ptr<partition::Partition> partition)
    : broker_(broker),
      key_(std::move(key)),
      partition_(std::move(partition)),
      leader_epoch_(partition_->leader_epoch()),
      log_watch_({}, {replication::FetchPartition{}}) {
  partition_->watchers().add(log_watch_.due().front());
  log_watch_.set_listener(this);
}

Result<> SharePartition::check() {
  if (!end_) {
    // In a later epoch, another broker may have led and changed the state.
    if (const auto leads = partition_->check_leader(leader_epoch_); !leads) end(leads.error());
  }
  if (end_) return std::unexpected(*end_);
  return {};
}

void SharePartition::end(const Error& error) {
  if (end_) return;
  end_ = error_for_consumers(error);
  is_active_ = false;
  broker_.shares->forget(key_);
  for (Doorbell* watcher : watchers_) watcher->ring();
  has_work_.set();
  stored_.set();
}

void SharePartition::on_move() {
  if (!partition_->leads() || partition_->leader_epoch() != leader_epoch_ ||
      !partition_->records().local_log().healthy()) {
    has_work_.set();
    stored_.set();
  } else if (watchers_.empty() || acquirable() == 0) {
    return;
  }
  for (Doorbell* watcher : watchers_) watcher->ring();
}

void SharePartition::on_change() {
  if (required(window_).version() > stored_version_) has_work_.set();
  if (watchers_.empty() || acquirable() == 0) return;
  for (Doorbell* watcher : watchers_) watcher->ring();
}

// ---- the task ----

runtime::Task<> SharePartition::run(std::shared_ptr<SharePartition> self) {
  SharePartition& share = *self;
  runtime::Clock& clock = share.broker_.shard.clock();
  const Instant began = clock.now();
  while (share.check()) {
    share.expire();
    if (!share.window_) {
      if (share.is_unused()) break;
      co_await share.load();
    } else if (share.window_->version() > share.stored_version_) {
      co_await share.store();
    } else if (!share.is_active_) {
      // Only now, or a new leader could choose a later start offset and skip delivered records.
      share.is_active_ = true;
      share.broker_.shares->metrics().load_time.record(to_seconds(clock.now() - began));
      share.on_change();
    } else {
      const std::optional<Instant> expiry = share.window_->next_expiry();
      if (share.is_unused() && !expiry && !share.sends_dead_letters_) break;
      Instant at_latest = clock.now() + share.settings_.lock_duration;
      if (share.settings_.is_fair && share.window_->has_abandoned()) {
        share.on_change();  // its turn may have begun
        at_latest = std::min(at_latest, clock.now() + share.turn().changes_in);
      }
      co_await share.has_work_.wait_until(clock, std::min(expiry.value_or(at_latest), at_latest));
    }
    if (co_await runtime::cancelled()) break;
    if (share.is_active_ && !share.sends_dead_letters_ &&
        required(share.window_).next_dead_letters()) {
      share.sends_dead_letters_ = true;
      share.broker_.shares->spawn(send_dead_letters(self));
    }
  }
  share.end({ErrorCode::not_leader_or_follower, "The share partition was unloaded."});
}

share::DeliveryRules SharePartition::read_settings() {
  settings_ = broker_.groups.view().share_settings(key_.group);
  return {.delivery_count_limit = settings_.delivery_count_limit,
          .max_record_locks = settings_.max_record_locks,
          .lock_duration = settings_.lock_duration,
          .is_fair = settings_.is_fair,
          .delivers_abandoned = !settings_.is_fair || turn().is_open,
          .may_renew = settings_.may_renew,
          .has_dead_letters = !settings_.dead_letter_topic.empty() &&
                              coordinator::has_dead_letters(*broker_.image())};
}

share::DeliveryTurn SharePartition::turn() const {
  const auto image = broker_.image();
  const metadata::Topic* topic = image->topic(key_.topic);
  return share::delivery_turn(key_, topic != nullptr ? topic->partition_count() : 1,
                              broker_.shard.clock().wall());
}

/// Also adopts the current settings.
void SharePartition::expire() {
  const share::DeliveryRules rules = read_settings();
  const Instant now = broker_.now();
  std::erase_if(members_, [&](const auto& one) { return one.second + rules.lock_duration <= now; });
  if (!window_) return;
  const std::uint64_t before = window_->version();
  window_->configure(rules);
  broker_.shares->metrics().lock_timeouts.add(static_cast<double>(window_->expire_locks(now)));
  window_->skip_to(partition_->records().log_start());
  if (window_->version() != before) on_change();
}

runtime::Task<> SharePartition::load() {
  share::StateRequest request{share::StateOperation::read, key_, {.leader_epoch = leader_epoch_}};
  const auto stored =
      co_await broker_.shares->call(std::move(request), broker_.now() + state_call_timeout);
  if (!stored) {
    if (stored.error().code != ErrorCode::coordinator_not_available) end(stored.error());
    co_return;
  }
  Result<Offset> start = stored->start;
  if (stored->start == no_offset) start = co_await initial_offset();
  if (code_of(start) == ErrorCode::offset_not_available) {  // until the followers have fetched
    co_await broker_.shard.clock().sleep_for(std::chrono::milliseconds(100));
    co_return;
  }
  if (!start) co_return end(start.error());
  state_epoch_ = stored->state_epoch;
  window_.emplace(*stored, *start, read_settings());
}

runtime::Task<Result<Offset>> SharePartition::initial_offset() {
  constexpr auto committed = storage::ReadBound::high_watermark;
  const auto age = settings_.reset_age;
  if (age == std::chrono::milliseconds::max()) co_return partition_->records().log_start();
  const Result<Offset> latest = partition_->latest_offset(committed);
  if (!age || !latest) co_return latest;
  // The earliest possible time, so that a wrong clock skips no records.
  const std::int64_t since =
      broker_.partitions.directories().environment().retention_time_ms() - age->count();
  const partition::PartitionRecords records = partition_->records();
  const auto found = co_await records.offset_for_timestamp(
      std::max<std::int64_t>(since, 0), committed, broker_.now() + state_call_timeout);
  const ErrorCode code = code_of(found);
  if (code == ErrorCode::replica_not_available || code == ErrorCode::request_timed_out)
    co_return fail(ErrorCode::offset_not_available, found.error());  // of remote storage
  if (!found)
    co_return std::unexpected(partition::read_error_for_client(*partition_, found.error()));
  co_return found->has_value() ? (*found)->offset : *latest;
}

runtime::Task<> SharePartition::store() {
  const std::uint64_t version = required(window_).version();
  share::StateRequest request{share::StateOperation::write, key_,
                              required(window_).changes_since(stored_version_)};
  request.state.state_epoch = state_epoch_;
  request.state.leader_epoch = leader_epoch_;
  const auto written =
      co_await broker_.shares->call(std::move(request), broker_.now() + state_call_timeout);
  if (written) {
    stored_version_ = version;
    stored_.set();
  } else if (written.error().code != ErrorCode::coordinator_not_available) {
    logging::info("share partition is unloaded group={} partition={} error={}: {}", key_.group,
                  partition_->id(), to_string(written.error().code), written.error().message());
    end(written.error());
  }
}

/// A range is stored as archiving first, so that a new leader sends it again if this one stops.
runtime::Task<> SharePartition::send_dead_letters(std::shared_ptr<SharePartition> self) {
  while (const auto range = required(self->window_).next_dead_letters()) {
    const auto stored = co_await self->wait_stored(self->broker_.now() + state_call_timeout);
    if (!stored) break;
    const auto last = co_await broker::send_dead_letters(self->broker_, self->key_.group,
                                                         self->partition_, *range);
    if (!last) break;
    required(self->window_).archive(range->first, *last);
    self->on_change();
  }
  self->sends_dead_letters_ = false;
  self->has_work_.set();
}

// ---- members ----

Result<> SharePartition::acknowledge(const std::string& member,
                                     std::span<const share::Acknowledgement> acknowledgements) {
  TRY(check());
  if (!is_active_) {
    return fail(ErrorCode::invalid_record_state, "No record of the partition is acquired.");
  }
  expire();
  TRY(required(window_).acknowledge(member, acknowledgements, broker_.now()));
  for (const share::Acknowledgement& one : acknowledgements) {
    if (one.type == share::AcknowledgeType::gap) continue;
    const auto type = static_cast<std::size_t>(one.type) - 1;
    broker_.shares->metrics().acknowledgements[type]->add(
        static_cast<double>(one.last - one.first) + 1);
  }
  on_change();
  return {};
}

runtime::Task<Result<>> SharePartition::wait_stored(Instant deadline) {
  const std::uint64_t version = required(window_).version();
  while (stored_version_ < version) {
    CO_TRY(check());
    if (!co_await stored_.wait_until(broker_.shard.clock(), deadline)) {
      co_return fail(ErrorCode::coordinator_not_available,
                     "The share coordinator has not confirmed the acknowledgement in time. The "
                     "records may be delivered again.");
    }
  }
  co_return Result<>{};
}

void SharePartition::forget_member(const std::string& member) {
  members_.erase(member);
  if (members_.empty()) has_work_.set();
}

void SharePartition::release(const std::string& member) {
  forget_member(member);
  if (!is_active_) return;
  required(window_).release_all(member);
  on_change();
}

}  // namespace cairn::broker
