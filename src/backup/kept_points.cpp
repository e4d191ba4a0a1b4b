// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/kept_points.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::backup {
namespace {

PointLine line_from(const Point& point) {
  PointLine line{.next_copy = point.header.next_copy,
                 .first_next_pack = point.header.next_pack,
                 .sessions = point.state.sessions};
  for (const auto& [partition, copy] : point.state.copies) {
    if (partition.topic != offsets_topic) line.copies[copy.id] = copy;
  }
  for (const auto& [partition, copy] : point.state.renewals) {
    if (!MUTANT("PRN1")) line.copies[copy.id] = copy;
  }
  return line;
}

bool needs_no_more(const PointLine& line, const ChangedRows<TopicPartition, Copy>& copies) {
  return std::ranges::all_of(copies, [&line](const auto& row) {
    const std::optional<Copy>& copy = row.second;
    if (!copy || copy->id >= line.next_copy || row.first.topic == offsets_topic) return true;
    const auto first = line.copies.find(copy->id);
    return first != line.copies.end() && first->second.start <= copy->start;
  });
}

bool continues(const PointLine& line, const Point& point, const Changes& changes) {
  const std::uint64_t last_pack = line.next_pack - 1;
  const bool has_its_packs =
      last_pack < point.header.next_pack &&
      session_at(line.sessions, last_pack) == session_at(point.state.sessions, last_pack);
  const bool is_covered =
      needs_no_more(line, changes.copies) && needs_no_more(line, changes.renewals);
  return !line.is_closed && (has_its_packs || MUTANT("PRN2")) && (is_covered || MUTANT("PRN3"));
}

}  // namespace

void KeptPoints::add(const Point& point, const Changes& changes) {
  ASSERT(point.header.is_base() || !lines_.empty(), "a point follows the base of its chain");
  // Only a base has all rows, so only it can be compared with another line than the last.
  std::size_t line = point.header.is_base() ? 0 : current_;
  const std::size_t end = point.header.is_base() ? lines_.size() : current_ + 1;
  while (line < end && !continues(lines_[line], point, changes)) ++line;
  current_ = line < end ? line : lines_.size();
  if (current_ == lines_.size() || MUTANT("B8")) {
    lines_.resize(std::max(lines_.size(), current_ + 1));
    lines_[current_] = line_from(point);
  }
  if (!changes.sessions.empty()) lines_[current_].sessions = point.state.sessions;
  lines_[current_].next_pack = point.header.next_pack;
}

void KeptPoints::close_lines() {
  for (PointLine& line : lines_) line.is_closed = true;
}

bool KeptPoints::is_orphan(const PackName& name) const {
  ASSERT(!lines_.empty(), "the newest point is kept");
  const auto uses = [&name](const PointLine& line) { return line.uses(name); };
  if (name.number >= lines_[current_].next_pack || std::ranges::any_of(lines_, uses)) return false;
  const auto skips = [&name](const PointLine& line) {
    return session_at(line.sessions, name.number) == skipped_session;
  };
  // Skipped points count again if a missing object returns, until they are older than every line.
  const auto begins_later = [&](const PointLine& line) {
    return line.is_closed || (skips(line) && name.number < line.first_next_pack);
  };
  return std::ranges::none_of(lines_, skips) || std::ranges::all_of(lines_, begins_later);
}

bool KeptPoints::is_settled(const PackName& name) const {
  const auto uses = [&name](const PointLine& line) { return line.uses(name); };
  const auto begins_to_use = [&name](const PointLine& line) {
    return line.uses(name) && !line.uses_from_its_start(name);
  };
  return std::ranges::any_of(lines_, uses) &&
         (std::ranges::none_of(lines_, begins_to_use) || MUTANT("PRN4"));
}

std::optional<Offset> KeptPoints::needed_from(const PackName& name, const Extent& extent) const {
  Offset from = extent.to;
  for (const PointLine& line : lines_) {
    if (!line.uses(name)) continue;
    if (extent.copy >= line.next_copy) return extent.from;
    if (const auto copy = line.copies.find(extent.copy); copy != line.copies.end())
      from = std::min(from, copy->second.start);
  }
  return from < extent.to ? std::optional(std::max(from, extent.from)) : std::nullopt;
}

}  // namespace cairn::backup
