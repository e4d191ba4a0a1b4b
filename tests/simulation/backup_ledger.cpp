// SPDX-License-Identifier: Apache-2.0
#include "backup_ledger.hpp"

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

namespace cairn::simulation {
namespace {

std::string name_in_key(const std::string& key) { return key.substr(key.rfind('/') + 1); }

}  // namespace

bool BackupObjects::can_load(const WrittenPoint& point) const {
  for (const WrittenPoint* link = &point; link != nullptr; link = link->previous) {
    const auto stored = points.find(link->number());
    if (stored == points.end() || stored->second->point.checksum != link->point.checksum)
      return false;
  }
  return true;
}

bool BackupObjects::is_complete(const WrittenPoint& point) const {
  return can_load(point) && has_all_records(point.point, packs);
}

const WrittenPoint* BackupObjects::newest_complete_exact() const {
  for (const auto& [number, point] : points | std::views::reverse) {
    if (point->is_exact() && !point->is_stray && is_complete(*point)) return point;
  }
  return nullptr;
}

const WrittenPoint* BackupObjects::oldest_complete() const {
  for (const auto& [number, point] : points) {
    if (!point->is_stray && is_complete(*point)) return point;
  }
  return nullptr;
}

const WrittenPoint* BackupObjects::last_exact() const {
  if (points.empty()) return nullptr;
  const auto exact = points.find(points.rbegin()->second->point.header.last_exact.point);
  return exact == points.end() ? nullptr : exact->second;
}

void BackupLedger::note_created(const std::string& key, BytesView content) {
  if (key.contains("/points/")) return add_point(key, content);
  if (const auto name = backup::PackName::parse(name_in_key(key))) add_pack(*name, content);
}

void BackupLedger::note_pruned(const std::string& key, Instant since) {
  const WrittenPoint* const newest = present_.newest_complete_exact();
  const WrittenPoint* const oldest = key.contains("/packs/") ? present_.oldest_complete() : nullptr;
  remove(key);
  const auto broken_in = [&](const BackupObjects& objects) -> const WrittenPoint* {
    if (oldest != nullptr && !objects.is_complete(*oldest)) return oldest;
    if (newest == nullptr) return nullptr;
    const WrittenPoint* const left = objects.newest_complete_exact();
    return left == nullptr || left->number() < newest->number() ? newest : nullptr;
  };
  const WrittenPoint* const broken = broken_in(present_);
  if (broken == nullptr || broken_in(with_losses(since)) == nullptr) return;
  violations_.push_back(
      {"I65", fmt::format("prune deleted {}, which point {} needs", key, broken->number())});
}

void BackupLedger::note_lost(const std::string& key, Instant now) {
  losses_.emplace_back(now, remove(key));
}

std::string BackupLedger::words() const {
  std::set<backup::CopyId> renewals, table_copies;
  for (const WrittenPoint& one : points_) {
    const backup::State& state = one.point.state;
    for (const auto& [partition, copy] : state.renewals) renewals.insert(copy.id);
    if (state.copies.contains(compacted_table))
      table_copies.insert(state.copies.at(compacted_table).id);
  }
  const auto is_merged = [](const StoredPack& pack) { return pack.listed.name.merged > 0; };
  return fmt::format(
      "{} exact points, {} merges, {} copies of the table, {} renewals across points, "
      "{} lost objects",
      std::ranges::count_if(points_, &WrittenPoint::is_exact),
      std::ranges::count_if(packs_, is_merged), table_copies.size(), renewals.size(),
      losses_.size());
}

void BackupLedger::add_point(const std::string& key, BytesView content) {
  const Result<backup::StoredPoint> stored = backup::decode_point(content);
  WrittenPoint written;
  for (const WrittenPoint& earlier : points_) {
    if (stored && !stored->header.is_base() && earlier.number() + 1 == stored->header.number &&
        earlier.point.checksum == stored->header.previous_checksum)
      written.previous = &earlier;
  }
  if (written.previous != nullptr) written.point = written.previous->point;
  if (!stored || !written.point.advance(*stored)) {
    violations_.push_back({"I62", fmt::format("{} cannot be loaded", key)});
    return;
  }
  written.is_stray = present_.points.upper_bound(written.number()) != present_.points.end();
  points_.push_back(std::move(written));
  present_.points[points_.back().number()] = &points_.back();
}

void BackupLedger::add_pack(const backup::PackName& name, BytesView content) {
  const backup::ListedPack listed{name, content.size()};
  const auto extents = backup::decode_contents(listed, content.first(name.contents_bytes));
  if (!extents) {
    violations_.push_back({"I62", fmt::format("the pack {} cannot be read", name.text())});
    return;
  }
  const WrittenPoint* const oldest = name.generation > 0 ? present_.oldest_complete() : nullptr;
  packs_.push_back({listed, *extents, to_bytes(content)});
  present_.packs[name.text()] = &packs_.back();
  if (name.generation == 0) originals_[name.text()] = &packs_.back();
  if (oldest == nullptr || present_.is_complete(*oldest)) return;
  violations_.push_back({"I65", fmt::format("the new pack {} hides records that point {} needs",
                                            name.text(), oldest->number())});
}

BackupObjects BackupLedger::remove(const std::string& key) {
  BackupObjects removed;
  const std::string name = name_in_key(key);
  if (key.contains("/points/"))
    removed.points.insert(present_.points.extract(text::number<std::uint64_t>(name).value_or(0)));
  removed.packs.insert(present_.packs.extract(name));
  return removed;
}

BackupObjects BackupLedger::with_losses(Instant since) const {
  BackupObjects objects = present_;
  for (const auto& [time, lost] : losses_) {
    if (time < since) continue;
    objects.points.insert(lost.points.begin(), lost.points.end());
    objects.packs.insert(lost.packs.begin(), lost.packs.end());
  }
  return objects;
}

}  // namespace cairn::simulation
