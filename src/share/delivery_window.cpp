// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <limits>

#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/share/delivery_window.hpp>

namespace cairn::share {
namespace {

/// Bounds the window behind a slow record, so that a snapshot of it always fits into one batch.
constexpr std::int64_t span_per_lock = 10, longest_span = 40'000;

bool is_finished(DeliveryState state) {
  return state == DeliveryState::acknowledged || state == DeliveryState::archived;
}

DeliveryState state_after_load(DeliveryState stored) {
  if (stored == DeliveryState::archiving) return MUTANT("Q3") ? DeliveryState::archived : stored;
  return is_finished(stored) && !MUTANT("Q4") ? stored : DeliveryState::available;
}

std::int64_t size_of(const auto& entry) { return entry.second.last - entry.first + 1; }

}  // namespace

struct DeliveryWindow::Acquisition {
  std::string_view member;
  AcquireLimit limit;
  Instant locked_until;
  std::int64_t left = 0;  // records
  std::int64_t room = 0;  // for new records
  bool holds_records = false;
  std::optional<Offset> isolated{};  // only records with this batch_first may follow
  std::vector<AcquiredRange> ranges{};
};

DeliveryWindow::DeliveryWindow(const ShareState& stored, Offset initial_start, DeliveryRules rules)
    : rules_(rules),
      start_(stored.start != no_offset ? stored.start : initial_start),
      end_(start_) {
  if (stored.start == no_offset) ++version_;
  for (const StateBatch& batch : merge_batches(stored.batches, start_)) {
    if (end_ < batch.first) ranges_.emplace(end_, Range{.last = batch.first - 1});
    // The stored state does not say how a delivery ended. A partition is unloaded when its last
    // member crashes, so every failed delivery counts as abandoned.
    ranges_.emplace(batch.first,
                    Range{.last = batch.last,
                          .state = state_after_load(batch.state),
                          .delivery_count = batch.delivery_count,
                          .was_rejected = batch.delivery_count < rules.delivery_count_limit,
                          .was_abandoned = true,
                          .batch_first = batch.first,
                          .batch_size = batch.last - batch.first + 1});
    end_ = batch.last + 1;
  }
  normalize();
}

// ---- ranges ----

DeliveryWindow::Ranges::iterator DeliveryWindow::split_at(Offset offset) {
  const auto next = ranges_.lower_bound(offset);
  if (next == ranges_.begin() || std::prev(next)->second.last < offset) return next;
  Range& before = std::prev(next)->second;
  const auto second_half = ranges_.emplace_hint(next, offset, before);
  before.last = offset - 1;
  return second_half;
}

template <class Visit>
void DeliveryWindow::for_each_in(Offset first, Offset last, Visit visit) {
  if (first > last) return;
  const auto stop = split_at(last + 1);
  for (auto next = split_at(first); next != stop; ++next) visit(next->second);
}

void DeliveryWindow::change(Range& range, DeliveryState to) {
  range.state = to;
  range.version = ++version_;
  range.member.clear();
}

void DeliveryWindow::release(Range& range) {
  using enum DeliveryState;
  range.was_rejected = range.was_abandoned = false;
  const DeliveryState given_up = rules_.has_dead_letters && !MUTANT("Q2") ? archiving : archived;
  const bool may_retry = range.delivery_count < rules_.delivery_count_limit || MUTANT("Q1");
  change(range, may_retry ? available : given_up);
}

void DeliveryWindow::abandon(Range& range) {
  release(range);
  range.was_abandoned = true;
}

/// Moves the start offset over finished records, and joins ranges that no longer differ.
void DeliveryWindow::normalize() {
  while (!ranges_.empty() && is_finished(ranges_.begin()->second.state)) {
    start_ = ranges_.begin()->second.last + 1;
    ranges_.erase(ranges_.begin());
  }
  ASSERT(start_ == (ranges_.empty() ? end_ : ranges_.begin()->first),
         "the ranges begin at the start offset");
  for (auto next = ranges_.begin(); next != ranges_.end();) {
    const auto following = std::next(next);
    Range& range = next->second;
    ASSERT(next->first <= range.last, "no range is empty");
    ASSERT(range.last + 1 == (following == ranges_.end() ? end_ : following->first),
           "the ranges reach the end offset without gaps or overlaps");
    if (following == ranges_.end() || !is_finished(range.state) ||
        range.state != following->second.state ||
        range.delivery_count != following->second.delivery_count) {
      next = following;
      continue;
    }
    range.last = following->second.last;
    range.version = std::max(range.version, following->second.version);
    ranges_.erase(following);
  }
}

std::int64_t DeliveryWindow::count(DeliveryState state) const {
  std::int64_t sum = 0;
  for (const auto& entry : ranges_) sum += entry.second.state == state ? size_of(entry) : 0;
  return sum;
}

ShareState DeliveryWindow::changes_since(std::uint64_t version) const {
  const std::int64_t complete = count(DeliveryState::acknowledged) + count(DeliveryState::archived);
  ShareState changes{.start = start_,
                     .complete_count = static_cast<std::int32_t>(std::min<std::int64_t>(
                         complete, std::numeric_limits<std::int32_t>::max()))};
  for (const auto& [first, range] : ranges_) {
    if (range.version <= version) continue;
    // A range that was released and acquired again is stored as it was in between.
    const bool is_acquired = range.state == DeliveryState::acquired;
    changes.batches.push_back({first, range.last,
                               is_acquired ? DeliveryState::available : range.state,
                               static_cast<std::int16_t>(range.delivery_count - is_acquired)});
  }
  return changes;
}

// ---- fetching ----

/// With a limit of two, a single failure would deliver a whole batch record by record.
bool DeliveryWindow::is_last_delivery(const Range& range) const {
  return rules_.delivery_count_limit > 2 && range.delivery_count + 1 >= rules_.delivery_count_limit;
}

/// One turn does not always separate two records, so a record gets three.
bool DeliveryWindow::is_abandoned(const Range& range) const {
  return range.state == DeliveryState::available && range.was_abandoned &&
         range.delivery_count >= std::max(2, rules_.delivery_count_limit - 3);
}

bool DeliveryWindow::has_abandoned() const {
  return std::ranges::any_of(ranges_, [this](const auto& one) { return is_abandoned(one.second); });
}

bool DeliveryWindow::holds_records(std::string_view member) const {
  return std::ranges::any_of(ranges_, [member](const auto& one) {
    return one.second.state == DeliveryState::acquired && one.second.member == member;
  });
}

bool DeliveryWindow::is_withheld(const Range& range, bool member_holds_records) const {
  return is_abandoned(range) &&
         (!rules_.delivers_abandoned || (member_holds_records && is_last_delivery(range)));
}

Offset DeliveryWindow::next_offset(std::string_view member) const {
  const bool holds = has_abandoned() && holds_records(member);
  for (const auto& [first, range] : ranges_) {
    if (range.state == DeliveryState::available && !is_withheld(range, holds)) return first;
  }
  return end_;
}

std::int64_t DeliveryWindow::room() const {
  const std::int64_t span = end_ - start_, locks = rules_.max_record_locks;
  if (!rules_.is_fair) return std::max<std::int64_t>(locks - span, 0);
  const std::int64_t unfinished =
      span - count(DeliveryState::acknowledged) - count(DeliveryState::archived);
  const std::int64_t longest = std::min(span_per_lock * locks, longest_span);
  return std::max<std::int64_t>(std::min(locks - unfinished, longest - span), 0);
}

std::int64_t DeliveryWindow::acquirable(Offset log_end, std::size_t members,
                                        std::string_view member) const {
  const Offset next = next_offset(member);
  if (next >= log_end) return 0;
  const std::int64_t fresh = clamp_value<std::int64_t>(log_end - end_, 0, room());
  const std::int64_t free = (next < end_ ? count(DeliveryState::available) : 0) + fresh;
  const auto parts = static_cast<std::int64_t>(std::max<std::size_t>(members, 1));
  return std::min(free, (free + count(DeliveryState::acquired) + parts - 1) / parts);
}

std::vector<AcquiredRange> DeliveryWindow::acquire(std::string_view member, Offset from,
                                                   std::span<const LogBatch> batches,
                                                   AcquireLimit limit, Instant now) {
  Acquisition taken{member, limit, now + rules_.lock_duration, limit.records, room()};
  taken.holds_records = has_abandoned() && holds_records(member);
  Offset next = std::max(from, start_);
  for (const LogBatch& batch : batches) {
    if (taken.left <= 0 || next > end_) break;
    if (batch.last < next) continue;
    skip(next, batch.is_skipped ? batch.last : batch.first - 1);  // compaction leaves gaps
    if (!batch.is_skipped) {
      redeliver(taken, std::max(next, batch.first), std::min(batch.last, end_ - 1));
      extend(taken, batch.last);
    }
    next = batch.last + 1;
  }
  for (const AcquiredRange& one : taken.ranges) {
    if (one.delivery_count > 1) continue;
    for_each_in(one.first, one.last, [&one](Range& range) {
      range.batch_first = one.first;
      range.batch_size = one.last - one.first + 1;
    });
  }
  normalize();
  return std::move(taken.ranges);
}

void DeliveryWindow::skip(Offset first, Offset last) {
  ASSERT(first <= end_, "only offsets that were read or deleted are skipped");
  if (first > last) return;
  if (last >= end_) ranges_.emplace(std::exchange(end_, last + 1), Range{.last = last});
  for_each_in(first, last, [this](Range& range) {
    if (range.state == DeliveryState::available) change(range, DeliveryState::archived);
  });
}

void DeliveryWindow::redeliver(Acquisition& taken, Offset first, Offset last) {
  if (first > last) return;
  for (auto next = split_at(first); next != ranges_.end() && next->first <= last; ++next) {
    Range& range = next->second;
    if (range.state != DeliveryState::available) continue;
    if (is_withheld(range, taken.holds_records)) continue;
    isolate(taken, range);
    if (taken.left <= 0) return;
    std::int64_t size = std::min(range.last, last) - next->first + 1;
    if (taken.limit.is_strict) size = std::min(size, taken.left);
    split_at(next->first + size);
    lock(taken, next->first, range);
  }
}

/// From half the limit on, a fetch gets a half of one batch, then a quarter, and at last one
/// record. So one bad record does not take its neighbors to the limit (KAFKA-17541).
void DeliveryWindow::isolate(Acquisition& taken, const Range& range) const {
  if (taken.isolated) {
    if (range.batch_first != *taken.isolated || is_last_delivery(range)) taken.left = 0;
    return;
  }
  const int halvings =
      range.delivery_count - std::max(2, (rules_.delivery_count_limit + 1) / 2) + 1;
  if (halvings <= 0) return;
  if (!taken.ranges.empty()) {
    taken.left = 0;
    return;
  }
  const std::int64_t part =
      is_last_delivery(range)
          ? 1
          : std::max<std::int64_t>(range.batch_size >> std::min(halvings, 62), 1);
  taken.left = taken.limit.is_strict ? std::min(taken.left, part) : part;
  taken.limit.is_strict = true;
  taken.room = 0;
  taken.isolated = range.batch_first;
}

void DeliveryWindow::extend(Acquisition& taken, Offset last) {
  if (last < end_ || taken.left <= 0 || taken.room <= 0) return;
  if (taken.limit.is_strict) last = std::min(last, end_ + (std::min(taken.left, taken.room) - 1));
  const Offset first = std::exchange(end_, last + 1);
  taken.room -= last - first + 1;
  lock(taken, first, ranges_.emplace(first, Range{.last = last}).first->second);
}

void DeliveryWindow::lock(Acquisition& taken, Offset first, Range& range) const {
  ASSERT(range.state == DeliveryState::available, "a record has one owner, and none once finished");
  range.state = DeliveryState::acquired;
  range.member = taken.member;
  range.locked_until = taken.locked_until;
  ++range.delivery_count;
  taken.left -= range.last - first + 1;
  if (!taken.ranges.empty()) {
    AcquiredRange& before = taken.ranges.back();
    const std::int64_t most = taken.limit.range_size;
    if (before.last + 1 == first && before.delivery_count == range.delivery_count &&
        (most <= 0 || first - before.first < most)) {
      before.last = range.last;
      return;
    }
  }
  taken.ranges.push_back({first, range.last, range.delivery_count});
}

void DeliveryWindow::skip_to(Offset log_start) {
  if (log_start <= start_) return;
  skip(start_, log_start - 1);
  normalize();
}

// ---- acknowledgements and locks ----

Result<> DeliveryWindow::check(std::string_view member,
                               const Acknowledgement& acknowledgement) const {
  if (acknowledgement.last < start_) return {};
  if (ranges_.empty()) {
    return fail(ErrorCode::invalid_record_state, "No record of the partition is acquired.");
  }
  if (acknowledgement.last >= end_) {
    return fail(ErrorCode::invalid_request, "The acknowledged offsets have not been acquired.");
  }
  if (acknowledgement.type == AcknowledgeType::renew && !rules_.may_renew) {
    return fail(ErrorCode::invalid_record_state,
                "Locks cannot be renewed, because share.renew.acknowledge.enable is false.");
  }
  auto next = std::prev(ranges_.upper_bound(std::max(acknowledgement.first, start_)));
  for (; next != ranges_.end() && next->first <= acknowledgement.last; ++next) {
    if (next->second.state != DeliveryState::acquired || next->second.member != member) {
      return fail(ErrorCode::invalid_record_state,
                  "The member does not hold the record. Its lock may have expired.");
    }
  }
  return {};
}

Result<> DeliveryWindow::acknowledge(std::string_view member,
                                     std::span<const Acknowledgement> acknowledgements,
                                     Instant now) {
  using enum DeliveryState;
  Offset unclaimed = no_offset;
  for (const Acknowledgement& one : acknowledgements) {
    TRY(check(member, one));
    if (one.first < unclaimed && one.first >= start_) {
      return fail(ErrorCode::invalid_record_state, "The request acknowledges a record twice.");
    }
    unclaimed = one.last + 1;
  }
  for (const Acknowledgement& one : acknowledgements) {
    for_each_in(std::max(one.first, start_), one.last, [&](Range& range) {
      range.was_rejected = one.type == AcknowledgeType::reject;
      if (one.type == AcknowledgeType::renew) {
        range.locked_until = now + rules_.lock_duration;
      } else if (one.type == AcknowledgeType::release) {
        release(range);
      } else if (one.type == AcknowledgeType::accept) {
        change(range, acknowledged);
      } else {
        change(range, range.was_rejected && rules_.has_dead_letters ? archiving : archived);
      }
    });
  }
  normalize();
  return {};
}

void DeliveryWindow::release_all(std::string_view member) {
  for (auto& [first, range] : ranges_) {
    if (range.state == DeliveryState::acquired && range.member == member) abandon(range);
  }
  normalize();
}

std::int64_t DeliveryWindow::expire_locks(Instant now) {
  std::int64_t expired = 0;
  for (auto& entry : ranges_) {
    if (entry.second.state != DeliveryState::acquired || entry.second.locked_until > now) continue;
    expired += size_of(entry);
    abandon(entry.second);
  }
  if (expired > 0) normalize();
  return expired;
}

std::optional<Instant> DeliveryWindow::next_expiry() const {
  std::optional<Instant> earliest;
  for (const auto& [first, range] : ranges_) {
    if (range.state != DeliveryState::acquired) continue;
    earliest = std::min(earliest.value_or(Instant::max()), range.locked_until);
  }
  return earliest;
}

// ---- dead letters ----

std::optional<DeadLetterRange> DeliveryWindow::next_dead_letters() const {
  for (const auto& [first, range] : ranges_) {
    if (range.state != DeliveryState::archiving) continue;
    return DeadLetterRange{first, range.last, range.delivery_count, range.was_rejected};
  }
  return std::nullopt;
}

void DeliveryWindow::archive(Offset first, Offset last) {
  for_each_in(std::max(first, start_), std::min(last, end_ - 1), [this](Range& range) {
    if (range.state == DeliveryState::archiving) change(range, DeliveryState::archived);
  });
  normalize();
}

}  // namespace cairn::share
