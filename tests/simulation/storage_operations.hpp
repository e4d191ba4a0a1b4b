// SPDX-License-Identifier: Apache-2.0
// What the storage run asks of a log, each as a task that writes down its answer in the Round it
// belongs to, and how a log is read whole and looked at from all sides. Owner: the storage run; the
// tasks share the Round.
#pragma once

#include <memory>

#include <cairn/storage/log_directories.hpp>

#include "storage_model.hpp"

namespace cairn::simulation {

/// Operations that run side by side on one log.
struct Round {
  explicit Round(std::vector<Attempt>& attempts) : attempts(attempts) {}

  std::vector<Attempt>& attempts;
  Asked asked = {};
  int running = 0;
  int appends = 0;  // of them
  runtime::Event append_ended = {};
  int cuts = 0;
  int cuts_done = 0;
  bool spacious = true;    // no checkpoint is put off for want of space
  bool io_failed = false;  // an answer spoke of a broken disk
  bool undone = false;     // an append was refused, and the log went on
  std::string wrong = {};  // an answer that must not be
};

using LogPointer = std::shared_ptr<storage::PartitionLog>;
using RoundPointer = std::shared_ptr<Round>;

runtime::Task<> append_batch(RoundPointer round, LogPointer log, std::uint64_t id,
                             record::Origin origin);
enum class FlushBy : std::uint8_t { commit, segments };
runtime::Task<> flush_log(RoundPointer round, LogPointer log, FlushBy by = FlushBy::commit);
runtime::Task<> roll_log(RoundPointer round, LogPointer log);
runtime::Task<> truncate_log(RoundPointer round, LogPointer log, Offset to);
runtime::Task<> advance_start(RoundPointer round, LogPointer log, Offset to,
                              storage::LogDirectories* directories);
runtime::Task<> retain(RoundPointer round, LogPointer log);
/// The dirtiest log that is due, whichever that is.
runtime::Task<> clean(RoundPointer round, storage::LogDirectories* directories);
/// Begins a move. It goes on when the round has ended.
runtime::Task<> move_log(RoundPointer round, storage::LogDirectories* directories,
                         storage::LogKey key, std::string path);
runtime::Task<> spill(RoundPointer round, LogPointer log);
runtime::Task<> read_some(RoundPointer round, LogPointer log, Offset from);

/// Reads all of a log in pieces of about `piece` bytes.
runtime::Task<Result<Content>> read_all_of(LogPointer log, std::size_t piece);
/// I24: producers, epochs and indexes say what a scan of the batches says; L30. What is wrong.
/// `batches` stay until it returns. `deleted`: below it a log start that fell back after a death
/// may have left no epochs.
runtime::Task<std::string> probe(LogPointer log, const std::vector<Found>& batches, Offset at,
                                 std::int64_t timestamp, Offset deleted);

}  // namespace cairn::simulation
