// SPDX-License-Identifier: Apache-2.0
// Applies the write-ahead journals of a log directory to its segments, before any log is opened.
// It only fills in what a crash has taken: a batch is written after the expected batch or after the
// gap of a corrupt record, and never over another valid batch. So it can be repeated, and it does
// not harm a directory that Kafka has changed since. Used by a start and by `cairn log`.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::storage {

enum class ReplayMode : std::uint8_t {
  inspect,  // changes nothing
  apply,    // then flushes the segments, and removes the journals and their marker
  discard,  // renames them to *.unreplayed: another program has stopped cleanly since
};

struct ReplayedJournal {
  std::string file;
  std::uint64_t batches = 0;
  std::uint64_t missing = 0;  // of these, the batches that their segments lacked
  std::string damage = {};    // empty: none. An applied journal with damage is kept as .damaged
  std::string kept_as = {};   // empty unless it was renamed
  bool lacks_header_copy = false;  // the other copy is valid, so no record is lost
  /// The end offset of the last missing batch, by the name of its partition's directory.
  std::map<std::string, Offset> restored_ends = {};
};

/// `lock`, if given, may be used to flush many segments at once. REQUIRES: no log of the directory
/// is open. After a failure every journal that is still needed is still there. A corrupt journal
/// leaves a loss marker in every log.
runtime::Task<Result<std::vector<ReplayedJournal>>> replay_journals(
    runtime::Disk& disk, std::string directory, ReplayMode mode,
    runtime::DirectoryLock* lock = nullptr);

/// Frees the unused extents of each journal, for a replay that lacks space.
runtime::Task<Result<>> trim_journals(runtime::Disk& disk, std::string directory);

/// Removes the folder that keeps Kafka from starting, unless a journal remains. REQUIRES: no
/// journal is being created.
runtime::Task<Result<>> remove_journal_marker(runtime::Disk& disk, std::string directory);

}  // namespace cairn::storage
