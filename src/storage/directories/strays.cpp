// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/strays.hpp>

#include "log/segment_walk.hpp"
#include "recovery/loss_marker.hpp"

namespace cairn::storage {
namespace {

struct StraySegment {
  std::optional<log::EpochEnd> end;  // of its last batch
  std::int64_t max_timestamp = 0;
  bool lacks_timestamp = false;
};

std::set<Offset, std::greater<>> segments_newest_first(
    const std::vector<runtime::DirectoryEntry>& entries) {
  std::set<Offset, std::greater<>> bases;
  for (const runtime::DirectoryEntry& entry : entries) {
    const auto name = log::parse_file_name(entry.name);
    if (name && name->kind == log::FileKind::segment && name->state == log::FileState::live)
      bases.insert(name->offset);
  }
  return bases;
}

/// Only zeros may follow the last batch.
runtime::Task<Result<StraySegment>> read_stray_segment(Environment& environment,
                                                       std::string directory, Offset base) {
  const std::string path = directory + "/" + log::file_name(base, log::FileKind::segment);
  CO_TRY(const std::shared_ptr<runtime::File> file,
         co_await environment.disk.open(path, runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  log::SegmentScan scan(base, base, no_epoch);
  SegmentWalk walk(environment, file, base, 0, size);
  walk.check_with(scan);
  walk.read_behind();
  StraySegment segment;
  for (bool more = true; more;) {
    while (const auto batch = walk.next()) {
      segment.end = {batch->leader_epoch(), batch->next_offset()};
      segment.max_timestamp = std::max(segment.max_timestamp, batch->max_timestamp());
      segment.lacks_timestamp |= batch->max_timestamp() < 0;
    }
    co_await runtime::let_others();
    CO_TRY(more, co_await walk.fill());
  }
  constexpr std::uint64_t piece = std::uint64_t{256} << 10;
  for (std::uint64_t at = walk.position(); at < size; at += piece) {
    Bytes rest(std::min(piece, size - at));
    CO_TRY(const std::size_t got, co_await file->read_at(at, rest));
    if (!std::cmp_equal(std::ranges::count(rest, std::byte{0}), got) || got < rest.size()) {
      co_return fail(ErrorCode::corrupt_message, "a segment is corrupt",
                     fmt::format("{} has no valid batch at byte {}", path, walk.position()));
    }
  }
  co_return segment;
}

}  // namespace

runtime::Task<Result<TopicId>> read_topic_id(runtime::Disk& disk, std::string path) {
  std::string name = fmt::format("{}/{}", path, log::file_names::partition_metadata);
  CO_TRY(const Bytes identity, co_await runtime::read_file(disk, std::move(name)));
  co_return log::decode_partition_metadata(identity);
}

runtime::Task<Result<Stray>> read_stray(Environment& environment, std::string path) {
  CO_TRY(const auto entries, co_await environment.disk.list(path));
  CO_TRY(const TopicId topic, co_await read_topic_id(environment.disk, path));
  if (std::ranges::any_of(entries, is_saved_segment, &runtime::DirectoryEntry::name))
    co_return Stray{topic, {log::StrayContent::saved_files}};
  const auto bases = segments_newest_first(entries);
  for (const Offset base : bases) {
    CO_TRY(const StraySegment segment, co_await read_stray_segment(environment, path, base));
    if (!segment.end) continue;
    const Offset log_end = std::max(segment.end->end_offset, *bases.begin());
    co_return Stray{topic, {log::StrayContent::records, {segment.end->epoch, log_end}}};
  }
  co_return Stray{topic, {log::StrayContent::nothing}};
}

runtime::Task<Result<std::optional<std::int64_t>>> read_stray_timestamp(Environment& environment,
                                                                        std::string path) {
  CO_TRY(const auto entries, co_await environment.disk.list(path));
  const auto bases = segments_newest_first(entries);
  std::int64_t largest = 0;
  for (const Offset base : bases) {
    CO_TRY(const StraySegment segment, co_await read_stray_segment(environment, path, base));
    if (segment.lacks_timestamp) co_return std::optional<std::int64_t>();
    largest = std::max(largest, segment.max_timestamp);
  }
  co_return std::optional(largest);
}

bool is_saved_segment(std::string_view name) {
  return name.contains(std::string(".log") + saved_suffix) ||
         name.contains(std::string(".log") + discarded_suffix);
}

runtime::Task<> save_stray_high_watermark(runtime::Disk& disk, std::string path, Offset offset) {
  if (offset <= Offset(0)) co_return;
  std::string name = fmt::format("{}/{}", path, log::stray_high_watermark_file);
  Bytes content = to_bytes(fmt::to_string(offset.value()));
  (void)co_await runtime::replace_file(disk, std::move(name), std::move(content));
}

/// Under its own name, the rest of an interrupted removal could never be identified again.
runtime::Task<Result<>> delete_stray(Environment& environment, std::string path,
                                     TopicPartition partition) {
  const std::string parent = runtime::parent_directory(path);
  const std::string doomed = parent + "/" +
                             log::directory_name(partition, log::DirectoryState::deleted,
                                                 Uuid::random(environment.random));
  const Result<> renamed = co_await environment.disk.rename(path, doomed);
  if (!renamed && !has_cause(renamed.error(), Cause::no_space)) co_return renamed;
  CO_TRY(co_await environment.disk.sync_directory(parent));
  const std::string& present = renamed ? doomed : path;
  CO_TRY(co_await environment.disk.remove_all(present));
  environment.strays.erase(path);
  co_return Result<>();
}

}  // namespace cairn::storage
