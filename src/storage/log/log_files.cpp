// SPDX-License-Identifier: Apache-2.0
// The segments of a log's directory. Producer state is in log_producers.cpp.
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/storage/log_files.hpp>

#include "lost_segment.hpp"
#include "recovery/set_aside.hpp"
#include "segment.hpp"
#include "segment_walk.hpp"

namespace cairn::storage {

using log::FileKind;
using log::FileState;

namespace {

constexpr FileKind segment_files[] = {FileKind::segment, FileKind::offset_index,
                                      FileKind::time_index, FileKind::transaction_index};

}  // namespace

std::int64_t LogFiles::first_segment_timestamp() const {
  return segments_.empty() ? no_timestamp : segments_.front()->max_timestamp.timestamp;
}

Offset LogFiles::first_base() const { return segments_.front()->base_offset; }

std::size_t LogFiles::index_of(Offset offset) const {
  const auto after = std::ranges::upper_bound(
      segments_, offset, {}, [](const auto& segment) { return segment->base_offset; });
  return after == segments_.begin() ? 0 : static_cast<std::size_t>(after - segments_.begin()) - 1;
}

std::shared_ptr<Segment> LogFiles::fresh_segment(Offset base) const {
  auto fresh = std::make_shared<Segment>(environment_, base, 0);
  fresh->created_ms = environment_.now_ms();
  fresh->jitter_ms = log::roll_jitter(options_->roll, environment_.random());
  fresh->set_indexes(std::make_shared<SegmentIndexes>(base));
  return fresh;
}

void LogFiles::add(std::shared_ptr<Segment> segment) {
  const auto before = std::ranges::upper_bound(segments_, segment->base_offset, {},
                                               [](const auto& one) { return one->base_offset; });
  segments_.insert(before, std::move(segment));
}

LogFiles::Segments LogFiles::begin_with(std::shared_ptr<Segment> first) {
  positions_.forget();
  damage_.forget_from(no_offset);
  removal_bound_ = first->base_offset;
  return std::exchange(segments_, {std::move(first)});
}

std::shared_ptr<Segment> LogFiles::take_last() {
  std::shared_ptr<Segment> last = std::move(segments_.back());
  segments_.pop_back();
  return last;
}

std::vector<Offset> LogFiles::bases() const {
  std::vector<Offset> bases;
  bases.reserve(segments_.size());
  for (const auto& segment : segments_) bases.push_back(segment->base_offset);
  return bases;
}

std::uint64_t LogFiles::size() const {
  std::uint64_t bytes = 0;
  for (const auto& segment : segments_) bytes += segment->size;
  return bytes;
}

LogFiles::Segments LogFiles::take_first(std::size_t count) {
  const auto end = segments_.begin() + static_cast<std::ptrdiff_t>(count);
  Segments first(segments_.begin(), end);
  segments_.erase(segments_.begin(), end);
  return first;
}

runtime::Task<Result<Offset>> LogFiles::cut_from(Offset offset) {
  positions_.forget();
  while (segments_.back()->base_offset > offset) {
    CO_TRY(co_await discard(take_last()));
  }
  Segment& segment = active();
  segment.rolled = false;
  CO_TRY(co_await remove_missing_marker(environment_.disk, *this, segment));
  CO_TRY(co_await segment.indexes(directory_));  // for Segment::truncate()
  CO_TRY(std::uint64_t begin, co_await segment.position_for_offset(directory_, offset));
  CO_TRY(auto file, co_await segment.file(directory_));
  std::uint64_t cut = segment.size;
  Offset end = offset;
  bool more = true;
  // A walk cannot pass corrupt bytes, and a truncation inside them removes them all.
  for (const CorruptRange& range : damage_.ranges()) {
    if (range.segment != segment.base_offset || range.first > offset) continue;
    begin = std::max(begin, range.to);
    if (range.next <= offset) continue;
    cut = range.from;
    end = range.first;
    more = false;
  }
  SegmentWalk walk(environment_, std::move(file), segment.base_offset, begin, segment.size);
  std::optional<Offset> kept_end;
  if (begin == 0) kept_end = segment.base_offset;
  while (more && cut == segment.size) {
    while (const auto batch = walk.next()) {
      if (batch->next_offset() <= offset) {
        kept_end = batch->next_offset();
        continue;
      }
      cut = walk.batch_position();
      end = std::min(end, batch->base_offset());
      // Compaction leaves no gap above the clean point, so this base offset may be corrupt. The
      // log must not end behind the offsets that the batch really had.
      if (kept_end >= clean_point_.value_or(segment.base_offset))
        end = std::min(end, kept_end.value_or(end));
      break;
    }
    if (cut == segment.size) {
      CO_TRY(more, co_await walk.fill());
    }
  }
  if (cut == segment.size && !walk.is_complete()) {  // at corrupt bytes that no read has found
    cut = walk.position();
    end = std::min(end, kept_end.value_or(end));
  }
  CO_TRY(co_await segment.truncate(directory_, cut, end));
  positions_.forget();  // some cached positions were truncated
  damage_.forget_from(end);
  if (clean_point_ && *clean_point_ > end) clean_point_ = end;
  removal_bound_ = std::min(removal_bound_, end);
  co_return end;
}

runtime::Task<Result<>> LogFiles::discard(std::shared_ptr<Segment> segment) {
  segment->deleted = true;
  if (segment->damage.kept_as != nullptr && segment->size > 0) {
    const std::string name = segment->path(directory_, FileKind::segment);
    CO_TRY(const std::string kept,
           co_await free_name(environment_.disk, name + segment->damage.kept_as));
    const Result<> renamed = co_await environment_.disk.rename(name, kept);
    if (!renamed && !runtime::is_not_found(renamed.error())) co_return renamed;
  }
  for (const FileKind kind : segment_files) {
    std::string name = segment->path(directory_, kind);
    const Result<> removed = co_await environment_.disk.remove(std::move(name));
    if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
  }
  CO_TRY(co_await remove_missing_marker(environment_.disk, *this, *segment));
  segment->close_file();
  co_return co_await settle_names();
}

runtime::Task<Result<>> LogFiles::retire(Segments oldest) {
  for (const auto& segment : oldest) {
    CO_TRY(co_await rename_to_deleted(segment));
  }
  CO_TRY(co_await environment_.disk.sync_directory(directory_));
  for (const auto& segment : oldest) {
    CO_TRY(co_await remove_missing_marker(environment_.disk, *this, *segment));
    for (const FileKind kind : segment_files) {
      environment_.deletes.add(segment->path(directory_, kind, FileState::deleted),
                               options_->file_delete_delay);
    }
  }
  co_return Result<>();
}

/// Renames a segment's files to *.deleted. Only for the oldest segments: recovery treats a segment
/// that ends where a .deleted one begins as deleted too, along with all earlier ones.
runtime::Task<Result<>> LogFiles::rename_to_deleted(std::shared_ptr<Segment> segment) {
  segment->deleted = true;
  for (const FileKind kind : segment_files) {
    std::string from = segment->path(directory_, kind);
    std::string to = segment->path(directory_, kind, FileState::deleted);
    const Result<> renamed = co_await environment_.disk.rename(std::move(from), std::move(to));
    if (!renamed && (kind == FileKind::segment || !runtime::is_not_found(renamed.error()))) {
      co_return renamed;
    }
  }
  segment->close_file();
  co_return co_await settle_names();
}

/// Syncs the directory between two segment removals, because a power loss may keep any subset of
/// the unsynced changes. Recovery does not truncate a compacted log at a gap, so none may arise.
runtime::Task<Result<>> LogFiles::settle_names() {
  if (!is_compacted()) co_return Result<>();
  co_return co_await environment_.disk.sync_directory(directory_);
}

runtime::Task<Result<>> LogFiles::clear(Segments gone) {
  CO_TRY(co_await remove_segment_list(environment_.disk, *this));
  for (std::size_t i = gone.size(); i > 0; --i) {
    CO_TRY(co_await discard(gone[i - 1]));
  }
  clean_point_.reset();  // not earlier: settle_names() reads it
  CO_TRY(co_await remove_retired_files());
  co_await drop_snapshots(Offset(0), Offset(INT64_MAX));
  co_return Result<>();
}

runtime::Task<Result<>> LogFiles::create_first() {
  CO_TRY(auto file, co_await active().file(directory_, runtime::OpenMode::create));
  co_return co_await file->truncate(0);
}

/// Called before the log restarts, possibly below the offsets that retention deleted. Delayed
/// deletions and the cleaner remove the same files without the writer's turn.
runtime::Task<Result<>> LogFiles::remove_retired_files() {
  CO_TRY(const auto entries, co_await environment_.disk.list(directory_));
  for (const runtime::DirectoryEntry& entry : entries) {
    const auto file = log::parse_file_name(entry.name);
    if (!file || file->state != FileState::deleted) continue;
    std::string name = path(entry.name);
    const Result<> removed = co_await environment_.disk.remove(std::move(name));
    if (!removed && (!runtime::is_not_found(removed.error()) || MUTANT("F1"))) co_return removed;
  }
  co_return co_await environment_.disk.sync_directory(directory_);
}

runtime::Task<> LogFiles::replace(Segments group, std::shared_ptr<Segment> cleaned) {
  const auto first = std::ranges::find(segments_, group.front());
  damage_.forget(group.front()->base_offset,
                 first[static_cast<std::ptrdiff_t>(group.size())]->base_offset);
  *first = std::move(cleaned);
  segments_.erase(first + 1, first + static_cast<std::ptrdiff_t>(group.size()));
  positions_.forget();
  for (const auto& segment : group) {
    segment->close_file();
    if (segment == group.front()) continue;
    co_await drop_snapshots(segment->base_offset, segment->base_offset + 1);
  }
}

/// Readers that hold an old segment see that it is deleted, and retry.
void LogFiles::adopt(LogFiles& copy, std::string directory) {
  for (const auto& segment : segments_) segment->deleted = true;
  for (const auto& segment : copy.segments_) {
    segment->damage.was_only_copy = segments_.front()->damage.was_only_copy;
  }
  close();
  std::swap(segments_, copy.segments_);
  snapshots_.adopt(copy.snapshots_);
  directory_ = std::move(directory);
  positions_.forget();
  damage_.forget_from(no_offset);
  if (clean_point_) damage_.note_compacted();
  clean_point_.reset();
}

void LogFiles::close() const {
  for (const auto& segment : segments_) segment->close_file();
}

}  // namespace cairn::storage
