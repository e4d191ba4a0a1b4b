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
  const auto header = newest_journal_header(journal);
  if (!header) return "";
  std::map<std::uint64_t, log::JournalRecord> live;
  for (std::size_t at = log::journal_extents_start; at < journal.size();
       at += header->block_bytes) {
    const auto record = log::decode_journal_record(BytesView(journal).subspan(at), header->salt);
    if (record && record->sequence >= header->first_live) live[record->sequence] = *record;
  }
  log::JournalReleases releases;
  std::uint64_t number = 0;
  for (const auto& [sequence, record] : live) {
    for (const auto& append : record.appends) {
      ++number;
      if (append.entry.is_release()) releases.add(number, append.entry);
    }
  }
  number = 0;
  for (const auto& [sequence, record] : live) {
    for (const auto& append : record.appends) {
      if (releases.covers(++number, append.entry) || append.entry.is_release()) continue;
      if (!differs_from_segment(machine, runtime::parent_directory(path), append)) continue;
      return fmt::format("record {} of {} is live, but segment {} of partition {} has other bytes",
                         sequence, path, append.entry.segment, append.entry.partition);
    }
  }
  return "";
}

}  // namespace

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
