// SPDX-License-Identifier: Apache-2.0
// Decisions of a recovery that need no scan state: whether the log has lost records, and whether a
// batch with a valid checksum has a corrupt base offset or leader epoch.
#pragma once

#include <set>

#include <cairn/log/epoch_cache.hpp>
#include <cairn/storage/log_files.hpp>
#include <cairn/storage/log_operations.hpp>

#include "log/segment.hpp"

namespace cairn::storage {

bool is_or_was_compacted(const OpenLog& request);

/// Takes over a loss that an earlier process has marked.
void read_loss_marker(const std::set<std::string, std::less<>>& names, LogDamage& damage);
/// Does nothing for the metadata log or an only copy, which no other replica can replace.
runtime::Task<Result<>> mark_loss(runtime::Disk& disk, const OpenLog& request, LogFiles& files);

/// The checkpointed log start offset, as far as the leader epoch checkpoint `saved`, or without
/// that the saved start, confirms it. A corrupt digit would delete records, on all replicas once
/// this one leads. A start that is too low only shows deleted records again, until the leader
/// corrects it.
runtime::Task<Result<Offset>> confirmed_start(Environment& environment, const OpenLog& request,
                                              const LogFiles& files,
                                              const std::optional<log::EpochCache>& saved);

struct CleanEnd {
  Offset end;
  Epoch epoch = no_epoch;        // of the last batch
  bool is_consistent = false;    // with a clean shutdown; otherwise the log must be scanned
  bool has_wrong_epoch = false;  // the last batch and the epoch checkpoint disagree
};

/// Reads the last segment from its last index entry on. All below `known_end` was flushed.
runtime::Task<Result<CleanEnd>> read_clean_end(Environment& environment, const OpenLog& request,
                                               LogFiles& files, const log::EpochCache& epochs,
                                               Offset known_end);

/// Whether the valid batches from `position` on were written over a longer time than one flush can
/// cover. That holds only for a log that this node alone writes, and flushes at once.
runtime::Task<Result<bool>> spans_several_flushes(Environment& environment,
                                                  std::shared_ptr<runtime::File> file,
                                                  const Segment& segment, std::uint64_t position);

/// A batch that a scan has read, with what came before it.
struct ScannedBatch {
  record::BatchView batch;
  std::uint64_t end = 0;  // its end position in the segment
  Offset expected;        // the end of its predecessor
  Epoch previous_epoch;
  Offset next_segment = no_offset;  // the base offset of the segment after its own
};

/// Whether the batch raises the epoch or follows a gap, as a flipped bit would make it do.
bool needs_placement_check(const OpenLog& request, const ScannedBatch& scanned);
/// Whether the next batch, or what the checkpoints say, shows that the offset or epoch is corrupt.
/// Such a batch would make the log look more complete than the other replicas.
runtime::Task<Result<bool>> is_misplaced(const OpenLog& request, const log::EpochCache& saved,
                                         runtime::File& file, ScannedBatch scanned);

}  // namespace cairn::storage
