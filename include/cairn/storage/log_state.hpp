// SPDX-License-Identifier: Apache-2.0
// The initial state of a PartitionLog: what recovery found in its directory, or nothing for a log
// without one. A value that is moved once, into the log.
#pragma once

#include <cstdint>
#include <optional>

#include <cairn/storage/epoch_checkpoint.hpp>
#include <cairn/storage/log_files.hpp>
#include <cairn/storage/recovery_point.hpp>

namespace cairn::storage {

/// The state of the files that a start after a clean stop expects: indexes that reach the log end,
/// and a producer snapshot at the log end.
enum class Settlement : std::uint8_t { durable, written, behind };

/// Directory entries that the first flush of a log must make durable.
struct DurableNames {
  bool directory = false;
  bool partition_metadata = false;
};

/// A log's end before its file system is flushed.
struct FlushMark {
  Position end;
  bool needs_only_batches = false;
};

struct LogState {
  LogFiles files;
  std::optional<TopicId> topic_id;
  log::ProducerState producers;
  RecoveryPoint recovery_point;
  EpochCheckpoint epochs = {};
  Offset start{0};  // above `end` if all records were deleted: the log restarts there
  Offset end{0};
  Settlement settlement = Settlement::durable;
  DurableNames durable = {};
};

}  // namespace cairn::storage
