// SPDX-License-Identifier: Apache-2.0
// The Recorder's renewals. Two passes over a log that lack the same number of offsets have the same
// records, because compaction only removes some. Nothing was then removed between them, so neither
// lacks a tombstone, however slow they were.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup/recorder.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>

#include "taken_batches.hpp"

namespace cairn::backup {
namespace {

/// A renewal that has failed is repeated after this multiple of its duration.
constexpr std::int64_t pause_factor = 10;

using NeededRetentions = std::map<TopicPartition, std::int64_t>;

std::vector<std::string> with_remedy(const NeededRetentions& needed, std::string_view problem) {
  if (needed.empty()) return {};
  std::vector<std::string> names;
  std::int64_t longest = 0;
  for (const auto& [partition, retention] : needed) {
    names.push_back(fmt::format("{}", partition));
    longest = std::max(longest, retention);
  }
  return {fmt::format("{}: {}; set the topic's delete.retention.ms to at least {}", some_of(names),
                      problem, longest)};
}

bool is_of_compacted_topic(const State& state, const TopicPartition& partition) {
  const auto topic = state.topics.find(partition.topic);
  return topic != state.topics.end() && is_compacted(topic->second).value_or(false);
}

}  // namespace

std::vector<std::string> Recorder::doubtful_copies() const {
  NeededRetentions needed;
  std::vector<std::string> gaps;
  for (const auto& [partition, copy] : state_.copies) {
    if (copy.may_lack_tombstones()) needed[partition] = copy.needed_retention;
    // Any other loss ends its copy.
    const auto loss = state_.losses.find(copy.id);
    if (loss != state_.losses.end() && copy.start < loss->second.from)
      gaps.push_back(fmt::format("{} below offset {}", partition, loss->second.to));
  }
  std::vector<std::string> flaws =
      with_remedy(needed,
                  "the copy took longer than tombstones are kept, so deleted keys may return "
                  "until a second copy confirms it");
  if (gaps.empty()) return flaws;
  flaws.push_back(fmt::format(
      "{}: the log has a gap within a transaction, so aborted records may be restored as "
      "committed; run `cairn doctor`, and delete those records or exclude the topic",
      some_of(gaps)));
  return flaws;
}

std::vector<std::string> Recorder::abandoned_renewals() const {
  NeededRetentions needed;
  for (const auto& [partition, attempts] : attempts_) {
    if (attempts.slow_passes > 1 && !state_.copies.at(partition).may_lack_tombstones())
      needed[partition] = attempts.needed_retention;
  }
  return with_remedy(needed, "a new copy takes longer than tombstones are kept");
}

std::vector<TopicPartition> Recorder::partitions_to_measure() const {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, copy] : state_.copies) {
    if (copy.start < copy.end && is_oversized({.bytes = copy.bytes}, 0) &&
        is_of_compacted_topic(state_, partition) && !state_.renewals.contains(partition))
      partitions.push_back(partition);
  }
  return partitions;
}

void Recorder::begin_renewals(WallTime old_before, const LogSizes& sizes, WallTime now) {
  for (auto& [partition, copy] : state_.copies) {
    const bool is_compacted_now = is_of_compacted_topic(state_, partition);
    copy.was_compacted |= is_compacted_now;
    const auto topic = state_.topics.find(partition.topic);
    if (topic == state_.topics.end() || copy.start == copy.end || !copy.has_caught_up) continue;
    if (state_.renewals.contains(partition) || outdated_.contains(partition)) continue;
    const auto size = sizes.find(partition);
    const bool is_large =
        is_oversized(copy, size == sizes.end() ? std::nullopt : std::optional(size->second));
    // After a change of the policy, no cleaner would remove what the source has removed.
    const bool is_due =
        is_compacted_now ? is_large || copy.begun < to_timestamp(old_before) : copy.was_compacted;
    if (!is_due && !copy.may_lack_tombstones()) continue;
    Attempts& attempts = attempts_[partition];
    const bool is_remedied = attempts.needed_retention != 0 &&
                             tombstone_retention(topic->second) >= attempts.needed_retention;
    if (now < attempts.retry_at && !is_remedied) continue;
    attempts.oversized_bytes = is_large && size != sizes.end() ? copy.bytes.value_or(0) : 0;
    begin_renewal(partition, now);
  }
}

void Recorder::begin_renewal(const TopicPartition& partition, WallTime now) {
  const Offset start = state_.copies.at(partition).start;
  state_.renewals[partition] = {.id = next_copy_++,
                                .start = start,
                                .end = start,
                                .begun = to_timestamp(now),
                                .bytes = 0,
                                .was_compacted = is_of_compacted_topic(state_, partition)};
}

const Copy* Recorder::renewal(const TopicPartition& partition) const {
  const auto found = state_.renewals.find(partition);
  return found == state_.renewals.end() ? nullptr : &found->second;
}

Result<CopyStep> Recorder::take_renewal(const TopicPartition& partition, const Fetched& fetched,
                                        WallTime now) {
  ASSERT(state_.renewals.contains(partition), "only a renewal that has begun is fetched");
  Copy& fresh = state_.renewals.at(partition);
  const Copy* const old = copy(partition);
  if (old == nullptr || fetched.diverges) {
    state_.renewals.erase(partition);
    return CopyStep::done;
  }
  if (fetched.error != ErrorCode::none) return fail(fetched.error, "the fetch was rejected");
  TRY(const TakenBatches taken, take_below(fetched, fresh, old->end));
  // The copy must meet another log itself, so that the loss is recorded.
  const bool is_other_log =
      taken.to > old->end || (taken.to == old->end && taken.last && old->last_checksum != 0 &&
                              !is_last_of(*taken.last, *old));
  if (is_other_log && !MUTANT("CPY8")) {
    postpone_renewal(partition, now);
    return CopyStep::done;
  }
  if (taken.has_gap && fresh.start < fresh.end) {
    fresh.needed_retention =
        std::max(fresh.needed_retention, needed_retention(partition.topic, fresh, now));
  }
  const bool advances = taken.to > fresh.end;
  TRY(extend(partition, fresh, taken, now));
  if (fresh.end < old->end) return advances ? CopyStep::advanced : CopyStep::waiting;
  if (fresh.end < fresh.exact_from && !MUTANT("CPY1")) return CopyStep::done;
  return end_renewal(partition, now);
}

CopyStep Recorder::end_renewal(const TopicPartition& partition, WallTime now) {
  Copy& old = state_.copies.at(partition);
  Copy fresh = state_.renewals.at(partition);
  ASSERT(fresh.end >= old.end, "a renewal ends when it has caught up");
  Attempts& attempts = attempts_[partition];
  if (attempts.slow_passes == 0 && old.may_lack_tombstones() && old.bytes) {
    attempts.slow_passes = 1;
    attempts.absent_offsets = old.absent_offsets;
  }
  if (attempts.slow_passes > 0 && attempts.absent_offsets == fresh.absent_offsets)
    fresh.needed_retention = 0;
  fresh.has_caught_up = true;
  fresh.first_bytes = fresh.bytes.value_or(0);
  // A renewal for its size saves half of the copy, unless the reported size is wrong.
  fresh.has_unreported_bytes =
      attempts.oversized_bytes == 0
          ? old.has_unreported_bytes
          : old.bytes.value_or(0) < fresh.first_bytes + (attempts.oversized_bytes / 4);
  if (!fresh.may_lack_tombstones()) {
    old = std::move(fresh);
    state_.renewals.erase(partition);
    attempts_.erase(partition);
    return CopyStep::done;
  }
  attempts.absent_offsets = fresh.absent_offsets;
  attempts.needed_retention = fresh.needed_retention;
  if (old.may_lack_tombstones()) old = std::move(fresh);
  if (++attempts.slow_passes % 2 == 0) {
    postpone_renewal(partition, now);
    return CopyStep::done;
  }
  begin_renewal(partition, now);
  return CopyStep::advanced;
}

void Recorder::postpone_renewal(const TopicPartition& partition, WallTime now) {
  const std::int64_t took = std::abs(to_timestamp(now) - state_.renewals.at(partition).begun);
  attempts_[partition].retry_at = now + std::chrono::milliseconds(pause_factor * took);
  state_.renewals.erase(partition);
}

}  // namespace cairn::backup
