// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include <cairn/base/mutant.hpp>
#include <cairn/tiering/catalog.hpp>

namespace cairn::tiering {
namespace {

bool may_follow(SegmentState from, SegmentState to) {
  return to > from && (to != SegmentState::delete_finished || from == SegmentState::delete_started);
}

/// Logs that share an offset of one leader epoch share all records before it (KIP-101).
Offset agreed_end_in(log::EpochEntry entry, Offset next, const ReplicaView& replica) {
  const log::EpochEnd own = replica.epochs.end_offset_for(entry.epoch, replica.log_end);
  return own.epoch == entry.epoch ? std::min(next, own.end_offset) : no_offset;
}

}  // namespace

Offset agreed_end(const RemoteSegment& segment, const ReplicaView& replica) {
  if (MUTANT("U5")) return segment.next;
  Offset next = segment.next;
  if (segment.details) {
    for (const log::EpochEntry& entry : std::views::reverse(segment.details->later_epochs)) {
      if (const Offset end = agreed_end_in(entry, next, replica); end > entry.start_offset)
        return end;
      next = entry.start_offset;
    }
  }
  return std::max(segment.start,
                  agreed_end_in({segment.first_epoch, segment.start}, next, replica));
}

bool ends_later(const RemoteSegment& one, const RemoteSegment& other) {
  return std::pair(one.epoch_at(one.next - 1), one.next) >
         std::pair(other.epoch_at(other.next - 1), other.next);
}

void Catalog::apply(const SegmentEvent& event) {
  const RemoteSegment& changed = event.segment;
  deleted_end_ = std::max(deleted_end_, event.log_start);
  fence_ = std::max(fence_, event.decided_at);
  if (!event.is_update) {
    const auto same = std::ranges::equal_range(segments_, changed.start, {}, &RemoteSegment::start);
    const bool is_known = std::ranges::find(same, changed.id, &RemoteSegment::id) != same.end();
    if (is_known || changed.state != SegmentState::copy_started) return;
    topic_ = event.topic;
    longest_ = std::max(longest_, changed.next - changed.start);
    segments_.insert(same.end(), changed);
    return;
  }
  const std::optional<std::size_t> index = index_of(changed.id);
  if (!index || !may_follow(segments_[*index].state, changed.state)) return;
  RemoteSegment& segment = segments_[*index];
  const bool is_stale = event.decided_at != no_offset && event.decided_at < fence_;
  if (segment.is_readable() && segment.next > event.log_start && is_stale && !MUTANT("U27")) return;
  // Without the writer's log start, the deletion of a readable segment is taken for retention.
  if (segment.is_readable() && (event.log_start == no_offset || MUTANT("U18")))
    deleted_end_ = std::max(deleted_end_, segment.next);
  const bool has_expired = segment.is_readable() && segment.next <= event.log_start;
  if (has_expired && (!last_expired_ || ends_later(segment, *last_expired_)))
    last_expired_ = segment;
  segment.state = changed.state;
  segment.set_custom_metadata(changed.custom_metadata());
  if (segment.is_readable()) highest_end_ = std::max(highest_end_, segment.next);
  if (segment.state != SegmentState::delete_finished) return;
  failures_.erase(segment.id);
  segments_.erase(segments_.begin() + static_cast<std::ptrdiff_t>(*index));
}

Offset Catalog::expired_end(const ReplicaView& replica) const {
  if (!last_expired_) return Offset(0);
  const Offset agreed = agreed_end(*last_expired_, replica);
  return agreed > last_expired_->start ? agreed : Offset(0);
}

std::int64_t Catalog::reliability(const RemoteSegment& segment) const {
  const auto found = failures_.find(segment.id);
  return found == failures_.end() ? 0 : -found->second;
}

/// Uploads change the newest segments and deletions the oldest, so it searches from both ends.
std::optional<std::size_t> Catalog::index_of(const Uuid& id) const {
  for (std::size_t front = 0, back = segments_.size(); front < back; ++front) {
    if (segments_[front].id == id) return front;
    if (segments_[--back].id == id) return back;
  }
  return std::nullopt;
}

const RemoteSegment* Catalog::find(const Uuid& id) const {
  const std::optional<std::size_t> index = index_of(id);
  return index ? &segments_[*index] : nullptr;
}

Catalog::Segments::const_iterator Catalog::first_reaching(Offset offset) const {
  return std::ranges::upper_bound(segments_, offset - longest_, {}, &RemoteSegment::start);
}

template <class Visit>
void Catalog::for_each_containing(Offset offset, Visit visit) const {
  for (auto one = first_reaching(offset); one != segments_.end() && one->start <= offset; ++one) {
    if (one->contains(offset) && one->is_readable()) visit(*one);
  }
}

Offset Catalog::first_unlisted(Offset from, Offset to) const {
  for (auto one = first_reaching(from); one != segments_.end() && one->start <= from; ++one) {
    if (from >= to) break;
    if (one->is_readable()) from = std::max(from, one->next);
  }
  return std::min(from, to);
}

bool Catalog::is_overlapped(const RemoteSegment& segment) const {
  for (auto one = first_reaching(segment.start);
       one != segments_.end() && one->start < segment.next; ++one) {
    if (one->is_readable() && one->next > segment.start && one->id != segment.id) return true;
  }
  return false;
}

/// A replica deletes local records only after an upload. So if no segment agrees with it below its
/// local start, its epoch checkpoint is corrupt, and the segment of the latest epoch is used.
std::optional<SegmentPart> Catalog::part_at(Offset offset, const ReplicaView& replica) const {
  const RemoteSegment* best = nullptr;
  std::tuple<bool, Epoch, std::int64_t, Offset> best_rank;
  for_each_containing(offset, [&](const RemoteSegment& one) {
    const Offset agreed = agreed_end(one, replica);
    const bool agrees = agreed > offset;
    if (!agrees && offset >= replica.local_start) return;
    const std::tuple rank(agrees, one.epoch_at(offset), reliability(one),
                          agrees ? agreed : std::min(one.next, replica.local_start));
    if (best != nullptr && rank <= best_rank) return;
    best = &one;
    best_rank = rank;
  });
  if (best == nullptr) return std::nullopt;
  return SegmentPart{*best, std::get<Offset>(best_rank)};
}

Offset Catalog::first_readable(Offset from, const ReplicaView& replica) const {
  for (auto one = first_reaching(from); one != segments_.end(); ++one) {
    const Offset first = std::max(from, one->start);
    if (one->is_readable() && one->contains(first) && part_at(first, replica)) return first;
  }
  return no_offset;
}

std::vector<SegmentPart> Catalog::copies_at(Offset offset, const ReplicaView& replica,
                                            Agreement agreement) const {
  std::vector<SegmentPart> copies;
  for_each_containing(offset, [&](const RemoteSegment& one) {
    const Offset agreed = agreed_end(one, replica);
    if (agreed > offset && (agreed == one.next || agreement == Agreement::partial))
      copies.push_back({one, agreed});
  });
  std::ranges::sort(copies, std::greater(), [this](const SegmentPart& part) {
    return std::tuple(reliability(part.segment), part.next, part.segment.id);
  });
  return copies;
}

const RemoteSegment* Catalog::covering(Offset offset, const ReplicaView& replica) const {
  const RemoteSegment* best = nullptr;
  for_each_containing(offset, [&](const RemoteSegment& one) {
    const bool is_longer = best == nullptr || one.next > best->next;
    if (is_longer && !has_failed(one.id) && agreed_end(one, replica) == one.next) best = &one;
  });
  return best;
}

Offset Catalog::covered_end(Offset from, const ReplicaView& replica) const {
  while (const RemoteSegment* segment = covering(from, replica)) from = segment->next;
  return from;
}

/// A segment that ends exactly there cannot continue into a discarded branch.
const RemoteSegment* Catalog::for_restart(Offset last, Epoch epoch) const {
  const auto rank = [this, last](const RemoteSegment& one) {
    return std::tuple(reliability(one), one.next == last + 1, one.epoch_at(one.next - 1),
                      last - one.next);
  };
  const RemoteSegment* best = nullptr;
  for_each_containing(last, [&](const RemoteSegment& one) {
    if (one.epoch_at(last) == epoch && (best == nullptr || rank(one) > rank(*best))) best = &one;
  });
  return best;
}

}  // namespace cairn::tiering
