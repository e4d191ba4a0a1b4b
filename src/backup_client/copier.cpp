// SPDX-License-Identifier: Apache-2.0
#include "copier.hpp"

#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using backup::CopyStep;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t partitions_per_fetch = 1000;
/// The time for which tombstones must last begins with a renewal's first batch, so few run at once.
constexpr std::size_t renewals_per_fetch = 8;
/// A connection to S3 carries about 50 MB/s. Each upload holds a pack in memory.
constexpr std::size_t uploads_at_once = 6;
/// The next point waits for them.
constexpr std::size_t uploads_between_cuts_for_renewals = 2;
/// How long renewals keep the writer from the active partitions.
constexpr Duration renewal_slice = 500ms;
constexpr std::int32_t bytes_in_flight = 16 << 20, largest_fetch = 4 << 20,
                       smallest_fetch = 1 << 20;
/// How long brokers may return nothing, as under a quota or while they read remote storage.
constexpr Duration longest_stall = 10s;

/// Cause::exists: another writer has stored a later point.
Task<Result<>> check_none_after(Repository& repository, std::uint64_t number) {
  CO_TRY(co_await repository.list_points());
  if (repository.points().upper_bound(number) == repository.points().end()) co_return Result<>();
  co_return std::unexpected(Error{.cause = Cause::exists});
}

}  // namespace

Task<> Copier::stop() {
  uploads_.cancel();
  co_await uploads_.join();
  // Each attempt would otherwise leave its packs in a full folder. A bucket may deny deletions.
  if (uploaded_ || !repository_.is_folder()) co_return;
  for (const backup::PackName& name : unclaimed_) (void)co_await repository_.remove_pack(name);
}

Task<Result<>> Copier::copy(const backup::ClusterView& view, const backup::Offsets& targets,
                            WallTime cut_time, Failures& failures) {
  CO_TRY(co_await run({view, failures, &targets, cut_time}));
  for (const auto& [partition, target] : targets) {
    const backup::Copy* const copy = recorder_.copy(partition);
    if (copy == nullptr || copy->end != target)
      failures.add(partition, "the copy does not end where the leader's log did");
  }
  co_return Result<>();
}

Task<Result<>> Copier::follow_active(const backup::ClusterView& view, Instant until) {
  backup::Offsets targets;
  for (const auto* partitions : {&active_, &active_before_}) {
    for (const TopicPartition& partition : *partitions) targets[partition] = backup::log_end;
  }
  Failures ignored;  // the next cut meets them again
  CO_TRY(co_await run({view, ignored, &targets, {}, until}));
  const Instant slice_end = std::min(until, clock().now() + renewal_slice);
  co_return co_await run({view, renewal_failures_, nullptr, {}, slice_end});
}

Task<Result<>> Copier::renew(const backup::ClusterView& view, WallTime cut_time, Instant until) {
  renewal_failures_ = {};
  co_return co_await run({view, renewal_failures_, nullptr, cut_time, until});
}

Task<Result<>> Copier::run(Pass pass) {
  if (pass.renews()) {
    enqueue_renewals(pass);
  } else {
    for (const auto& [partition, target] : *pass.targets) enqueue(pass, partition, target);
  }
  const bool has_deadline = pass.until != Instant::max();
  Instant advanced = clock().now(), saved = advanced;
  while (!pass.queues.empty()) {
    if (clock().now() >= pass.until) co_return Result<>();
    std::vector<Task<bool>> fetches;
    for (auto& [broker, queue] : pass.queues) fetches.push_back(fetch_from(pass, queue));
    const std::vector<bool> moved =
        co_await gather(repository_.shard().context(), std::move(fetches));
    std::erase_if(pass.queues, [](const auto& row) { return row.second.empty(); });
    if (co_await runtime::cancelled()) co_return fail(ErrorCode::request_timed_out, "cancelled");
    if (std::ranges::count(moved, true) > 0) advanced = clock().now();
    if (clock().now() - advanced > longest_stall) break;
    if (recorder_.open_bytes() < options_.pack_bytes) continue;
    const std::size_t uploads =
        pass.renews() && has_deadline ? uploads_between_cuts_for_renewals : uploads_at_once;
    CO_TRY(co_await upload_pack(uploads));
    advanced = clock().now();
    if (has_deadline || advanced - saved < progress_interval_) continue;
    backup::PointHeader progress{.cluster_id = pass.view.cluster_id,
                                 .time = to_timestamp(pass.cut_time),
                                 .selection = options_.selection.words()};
    CO_TRY(co_await store_point(std::move(progress)));
    saved = advanced = clock().now();
    progress_interval_ = clamp_value<Duration>(2 * progress_interval_, 1s, usual_progress_interval);
  }
  give_up(pass);
  co_return Result<>();
}

void Copier::give_up(Pass& pass) {
  for (const auto& [broker, queue] : pass.queues) {
    for (const TopicPartition& partition : queue) {
      // Kafka's cleaner can remove the last batch of a log, which leaves nothing to compare.
      if (!pass.renews() && recorder_.copy(partition)->end == pass.targets->at(partition) &&
          recorder_.may_be_compacted(partition.topic)) {
        compared_[broker].insert(partition);
      } else {
        pass.failures.add(partition, "the leader returns no records; check the user's quota");
      }
    }
  }
}

void Copier::enqueue(Pass& pass, const TopicPartition& partition, Offset target) {
  const backup::Copy* const copy = recorder_.copy(partition);
  const backup::Leader leader = pass.view.leader_of(partition);
  if (copy == nullptr || leader.broker == no_broker) return;
  // After an unclean election, a log of the same length may have other records.
  const auto confirmed = confirmed_.find(copy->id);
  const bool is_confirmed =
      copy->start == copy->end || copy->epoch == leader.epoch ||
      (copy->id != 0 && confirmed != confirmed_.end() && confirmed->second == leader.epoch);
  if (!source_.is_connected(leader.broker)) compared_.erase(leader.broker);
  if (copy->end == target && is_confirmed && !needs_comparison(pass, partition)) {
    take(pass, partition, {.high_watermark = target});
  } else {
    pass.queues[leader.broker].push_back(partition);
  }
}

/// The oldest first, so that one which has begun is finished.
void Copier::enqueue_renewals(Pass& pass) {
  std::map<backup::CopyId, TopicPartition> by_age;
  for (const auto& [partition, renewal] : recorder_.state().renewals)
    by_age[renewal.id] = partition;
  for (const auto& [id, partition] : by_age) {
    const BrokerId leader = pass.view.leader_of(partition).broker;
    if (leader == no_broker || pass.failures.has(partition)) continue;
    // It may have caught up already, and need no fetch.
    if (take_renewal(pass, partition, {})) pass.queues[leader].push_back(partition);
  }
}

const backup::Copy* Copier::copy_of(const Pass& pass, const TopicPartition& partition) const {
  return pass.renews() ? recorder_.renewal(partition) : recorder_.copy(partition);
}

FetchWish Copier::wish_for(const Pass& pass, const TopicPartition& partition) const {
  const backup::Copy& copy = *copy_of(pass, partition);
  if (copy.start == copy.end) return {partition, copy.end, no_epoch};
  return {partition, needs_comparison(pass, partition) ? copy.end - 1 : copy.end, copy.epoch};
}

bool Copier::needs_comparison(const Pass& pass, const TopicPartition& partition) const {
  const backup::Copy& copy = *copy_of(pass, partition);
  if (pass.renews() || copy.start == copy.end || copy.last_checksum == 0) return false;
  const auto compared = compared_.find(pass.view.leader_of(partition).broker);
  return compared == compared_.end() || !compared->second.contains(partition);
}

Task<bool> Copier::fetch_from(Pass& pass, std::deque<TopicPartition>& queue) {
  const BrokerId broker = pass.view.leader_of(queue.front()).broker;
  if (!source_.is_connected(broker)) compared_.erase(broker);
  std::vector<FetchWish> wishes;
  const std::size_t most = pass.renews() ? renewals_per_fetch : partitions_per_fetch;
  for (; !queue.empty() && wishes.size() < most; queue.pop_front())
    wishes.push_back(wish_for(pass, queue.front()));
  const std::int32_t bytes =
      clamp_value(bytes_in_flight / static_cast<std::int32_t>(pass.queues.size()), smallest_fetch,
                  largest_fetch);
  const Result<FetchResult> result = co_await source_.fetch(pass.view, wishes, bytes);
  if (!result) {
    compared_.erase(broker);
    for (const FetchWish& wish : wishes) pass.failures.add(wish.partition, result.error());
    co_return true;
  }
  std::size_t unchanged = 0;
  std::vector<TopicPartition> left;
  for (const FetchWish& wish : wishes) {
    const Offset before = copy_of(pass, wish.partition)->end;
    // A broker omits all partitions while the user is over its quota.
    if (const auto row = result->partitions.find(wish.partition); row != result->partitions.end()) {
      backup::Fetched fetched = row->second;
      fetched.repeats_last_batch = wish.offset < before;
      const bool has_more = pass.renews() ? take_renewal(pass, wish.partition, fetched)
                                          : take(pass, wish.partition, fetched);
      if (!has_more) continue;
    }
    left.push_back(wish.partition);
    if (copy_of(pass, wish.partition)->end == before) ++unchanged;
  }
  // A partition is finished before the next begins, so that its extents are few and large.
  const bool has_moved = unchanged < wishes.size();
  queue.insert(has_moved ? queue.begin() : queue.end(), left.begin(), left.end());
  if (!has_moved) co_await clock().sleep_for(20ms);
  co_return has_moved;
}

bool Copier::take(Pass& pass, const TopicPartition& partition, const backup::Fetched& fetched) {
  const backup::Copy& copy = *recorder_.copy(partition);
  const Offset before = copy.end;
  const std::size_t bytes_before = recorder_.open_bytes();
  const Result<CopyStep> step =
      recorder_.take(partition, fetched, pass.targets->at(partition), clock().wall());
  if (!step) {
    pass.failures.add(partition, step.error());
    return false;
  }
  if (step == CopyStep::outdated) {
    has_outdated_ = true;
    pass.failures.add(partition, "the log no longer continues the copy, so it is copied anew");
    return false;
  }
  if (!fetched.records.empty() || fetched.high_watermark < before)
    compared_[pass.view.leader_of(partition).broker].insert(partition);
  if (fetched.repeats_last_batch && step == CopyStep::waiting) return true;
  if (copy.end > before) active_.insert(partition);
  if (const Epoch epoch = pass.view.leader_of(partition).epoch;
      copy.start < copy.end && epoch != copy.epoch)
    confirmed_[copy.id] = epoch;
  if (options_.on_copied) options_.on_copied(recorder_.open_bytes() - bytes_before);
  return step != CopyStep::done;
}

bool Copier::take_renewal(Pass& pass, const TopicPartition& partition,
                          const backup::Fetched& fetched) {
  // The log start has passed it, or the log is shorter. The next cut finds either.
  if (fetched.error == ErrorCode::offset_out_of_range) return false;
  const std::size_t bytes_before = recorder_.open_bytes();
  const Result<CopyStep> step = recorder_.take_renewal(partition, fetched, clock().wall());
  if (!step) {
    pass.failures.add(partition, step.error());
    return false;
  }
  if (options_.on_copied) options_.on_copied(recorder_.open_bytes() - bytes_before);
  return step != CopyStep::done;
}

// ---- the store ----

Task<Result<>> Copier::store_point(backup::PointHeader header) {
  CO_TRY(co_await upload_pack(uploads_at_once));
  CO_TRY(co_await await_uploads(0));
  if (header.kind != backup::PointKind::partial && spares_.size() > 1) spares_.resize(1);
  const std::uint64_t last = recorder_.last_point().header.number;
  // A point that follows a deleted one, or fills a gap that `prune` left, could not be restored.
  if (last != 0 && !recorder_.last_point().has_skipped) {
    CO_TRY(co_await repository_.check_is_newest(last));
  } else {
    CO_TRY(co_await check_none_after(repository_, last));
  }
  ASSERT(uploading_ == 0 && uploaded_, "a point follows its packs");
  const Bytes point = recorder_.encode_next(std::move(header));
  unclaimed_.clear();
  CO_TRY(co_await repository_.create_point(last + 1, point));
  // A gap can also open after that check. A continuous writer finds out before its next point.
  if (options_.runs_once) {
    CO_TRY(co_await check_none_after(repository_, last + 1));
  }
  recorder_.note_stored(point);
  active_before_ = std::exchange(active_, {});
  if (options_.on_point) options_.on_point(recorder_.last_point());
  co_return Result<>();
}

/// Packs are uploaded while the next one fills.
Task<Result<>> Copier::upload_pack(std::size_t most_uploads) {
  CO_TRY(co_await await_uploads(most_uploads - 1));
  Bytes spare;
  if (!spares_.empty()) {
    spare = std::move(spares_.back());
    spares_.pop_back();
  }
  if (std::optional<backup::BuiltPack> pack = recorder_.close_pack(std::move(spare))) {
    ++uploading_;
    unclaimed_.push_back(pack->name);
    uploads_.spawn(upload(*std::move(pack)));
  }
  co_return Result<>();
}

Task<> Copier::upload(backup::BuiltPack pack) {
  const Result<> created = co_await repository_.create_pack(pack);
  if (uploaded_) uploaded_ = created;
  spares_.push_back(std::move(pack.bytes));
  --uploading_;
  upload_ended_.set();
}

Task<Result<>> Copier::await_uploads(std::size_t most_left) {
  while (uploading_ > most_left && uploaded_) {
    if (!co_await upload_ended_.wait()) co_return fail(ErrorCode::request_timed_out, "cancelled");
  }
  co_return uploaded_;
}

}  // namespace cairn::backup_client
