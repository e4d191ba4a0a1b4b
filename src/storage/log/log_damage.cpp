// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/storage/log_damage.hpp>

namespace cairn::storage {

std::optional<Offset> LogDamage::first_to_repair() const {
  if (removed_.ranges.empty()) return first_corrupt();
  const Offset removed = removed_.ranges.begin()->first;
  return std::min(removed, first_corrupt().value_or(removed));
}

std::optional<Offset> LogDamage::first_corrupt() const {
  if (ranges_.empty()) return std::nullopt;
  return ranges_.front().first;
}

std::optional<CorruptRange> LogDamage::range_at(Offset offset) const {
  const auto found = std::ranges::upper_bound(ranges_, offset, {}, &CorruptRange::next);
  if (found == ranges_.end() || found->first > offset) return std::nullopt;
  return *found;
}

bool LogDamage::has_corrupt_bytes(Offset segment) const {
  return std::ranges::any_of(ranges_, [&](const CorruptRange& range) {
    return range.segment == segment && !range.is_missing();
  });
}

bool LogDamage::has_lost_segment() const {
  return std::ranges::any_of(ranges_, &CorruptRange::is_lost_segment);
}

bool LogDamage::add(const CorruptRange& range) {
  const std::size_t replaced = std::erase_if(ranges_, [&](const CorruptRange& known) {
    return known.first < range.next && range.first < known.next;
  });
  ranges_.insert(std::ranges::upper_bound(ranges_, range.first, {}, &CorruptRange::first), range);
  if (replaced == 0) ++new_count_;
  return replaced == 0;
}

void LogDamage::forget(Offset first, Offset next) {
  std::erase_if(ranges_, [&](const CorruptRange& range) {
    return range.first >= first && range.next <= next;
  });
}

void LogDamage::note_compacted() {
  was_compacted_ = true;
  std::erase_if(ranges_, [](const CorruptRange& range) {
    return range.is_missing() && !range.is_lost_segment;
  });
}

}  // namespace cairn::storage
