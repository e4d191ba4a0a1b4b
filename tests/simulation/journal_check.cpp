// SPDX-License-Identifier: Apache-2.0
#include "journal_check.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <cairn/log/journal_format.hpp>
#include <cairn/log/names.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::simulation {
namespace {

/// Of the two copies of the header, the one that has released more records.
std::optional<log::JournalHeader> newest_journal_header(BytesView journal) {
  std::optional<log::JournalHeader> newest;
  if (journal.size() < log::journal_extents_start) return newest;
  for (const std::size_t slot : {std::size_t{0}, log::journal_header_slot}) {
    const auto header = log::decode_journal_header(journal.subspan(slot, log::journal_header_slot));
    if (header && (!newest || header->first_live > newest->first_live)) newest = *header;
  }
  return newest;
}

/// Retention may remove a segment while its records are live: a replay skips those records.
bool differs_from_segment(const world::SimMachine& machine, const std::string& directory,
                          const log::JournalRecord::Append& append) {
  const log::JournalEntry& entry = append.entry;
  const auto segment = machine.content(fmt::format(
      "{}/{}/{}", directory, log::directory_name({std::string(entry.topic), entry.partition}),
      log::file_name(entry.segment, log::FileKind::segment)));
  if (!segment) return false;
  return segment->size() < entry.position + append.batches.size() ||
         !std::ranges::equal(BytesView(*segment).subspan(entry.position, append.batches.size()),
                             append.batches);
}

std::string find_stale_record_in(const world::SimMachine& machine, const std::string& path) {
  const Bytes journal = machine.content(path).value_or(Bytes());
  for (const LiveAppend& live : live_appends(journal)) {
    const log::JournalEntry& entry = live.append.entry;
    if (entry.is_release()) continue;
    if (!differs_from_segment(machine, runtime::parent_directory(path), live.append)) continue;
    return fmt::format("record {} of {} is live, but segment {} of partition {} has other bytes",
                       live.sequence, path, entry.segment, entry.partition);
  }
  return "";
}

}  // namespace

std::vector<LiveAppend> live_appends(BytesView journal) {
  const auto header = newest_journal_header(journal);
  if (!header) return {};
  std::multimap<std::uint64_t, LiveAppend> by_sequence;
  for (std::size_t at = log::journal_extents_start; at < journal.size();
       at += header->block_bytes) {
    const auto record = log::decode_journal_record(journal.subspan(at), header->salt);
    if (!record || record->sequence < header->first_live) continue;
    for (const auto& append : record->appends) {
      by_sequence.emplace(record->sequence,
                          LiveAppend{record->sequence, at, at + record->length, append});
    }
  }
  std::vector<LiveAppend> all;
  all.reserve(by_sequence.size());
  for (const auto& [sequence, one] : by_sequence) all.push_back(one);
  log::JournalReleases releases;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].append.entry.is_release()) releases.add(i, all[i].append.entry);
  }
  std::vector<LiveAppend> live;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const log::JournalEntry& entry = all[i].append.entry;
    if (entry.is_release() || !releases.covers(i, entry)) live.push_back(all[i]);
  }
  return live;
}

std::string find_stale_journal_record(const world::SimMachine& machine) {
  for (const std::string& path : machine.files_below("/d")) {
    if (!path.contains(log::journal_prefix) || path.contains('.')) continue;
    std::string stale = find_stale_record_in(machine, path);
    if (!stale.empty()) return stale;
  }
  return "";
}

std::string find_rejected_journal(const world::SimMachine& machine) {
  for (const std::string& path : machine.files_below("/d")) {
    if (path.contains(log::journal_prefix) && path.contains(".damaged")) {
      return fmt::format("J17: a replay took an intact journal for corrupt: {}", path);
    }
  }
  return "";
}

}  // namespace cairn::simulation
