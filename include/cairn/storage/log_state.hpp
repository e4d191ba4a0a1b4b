// SPDX-License-Identifier: Apache-2.0
// All that a PartitionLog is made from: what recovery found in its directory, or nothing for a log
// without one. A value that is moved once, from its maker into the log.
#pragma once

#include <cstdint>
#include <optional>

#include <cairn/storage/epoch_checkpoint.hpp>
#include <cairn/storage/log_files.hpp>
#include <cairn/storage/recovery_point.hpp>

namespace cairn::storage {

/// How far the files beside the batches are from what a start after a clean stop looks for: indexes
/// that end with the log, and a producer snapshot at its end.
enum class Settlement : std::uint8_t { durable, written, behind };

/// Names that the first flush of a log has to make survive a crash.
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
  Offset start{0};  // above `end` where all records are gone: the log begins anew there
  Offset end{0};
  Settlement settlement = Settlement::durable;
  DurableNames durable = {};
};

}  // namespace cairn::storage
