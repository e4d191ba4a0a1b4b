// SPDX-License-Identifier: Apache-2.0
// What a log reports about its retention and compaction. It reads nothing from the disk.
#include <cairn/storage/log_files.hpp>

#include "segment.hpp"

namespace cairn::storage {

status::LastCleanups& LogFiles::last_cleanups() const {
  if (last_cleanups_ == nullptr) last_cleanups_ = std::make_unique<status::LastCleanups>();
  return *last_cleanups_;
}

status::Cleanup LogFiles::describe_cleanup() const {
  const LogOptions& options = *options_;
  const bool is_tiered = options.tiering.copies();
  status::Cleanup cleanup{
      .last = last_cleanups_ == nullptr ? status::LastCleanups() : *last_cleanups_,
      .deletes = options.deletes_by_policy,
      .compacts = options.cleaning.compact,
      .is_tiered = is_tiered,
      .retention_ms =
          is_tiered ? options.tiering.local_retention_ms : options.retention.retention_ms,
      .retention_bytes =
          is_tiered ? options.tiering.local_retention_bytes : options.retention.retention_bytes,
      .segment_ms = options.roll.segment_ms,
      .segment_bytes = options.roll.segment_bytes,
      .min_compaction_lag_ms = options.cleaning.min_lag_ms,
      .min_dirty_ratio = options.cleaning.min_dirty_ratio,
      .segments = std::ssize(segments_)};
  if (segments_.empty()) return cleanup;
  cleanup.oldest_size = static_cast<std::int64_t>(segments_.front()->size);
  cleanup.oldest_first_timestamp = segments_.front()->first_timestamp.value_or(no_timestamp);
  cleanup.oldest_largest_timestamp = first_segment_timestamp();
  cleanup.active_size = static_cast<std::int64_t>(active().size);
  cleanup.active_first_timestamp = active().first_timestamp.value_or(no_timestamp);
  for (std::size_t i = 0; i + 1 < segments_.size(); ++i) {
    const bool is_clean = clean_point_ >= segments_[i + 1]->base_offset;
    (is_clean ? cleanup.clean_bytes : cleanup.dirty_bytes) +=
        static_cast<std::int64_t>(segments_[i]->size);
  }
  cleanup.has_backlog = has_dirty_backlog() && cleanup.dirty_bytes > 0;
  cleanup.size = cleanup.clean_bytes + cleanup.dirty_bytes + cleanup.active_size;
  return cleanup;
}

}  // namespace cairn::storage
