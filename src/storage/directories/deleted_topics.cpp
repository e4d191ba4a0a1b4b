// SPDX-License-Identifier: Apache-2.0
#include "deleted_topics.hpp"

#include <cairn/log/names.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/metadata/replay.hpp>
#include <cairn/metadata/snapshot_file.hpp>

#include "log/segment_walk.hpp"

namespace cairn::storage {
namespace {

void add_removed_topics(const record::BatchView& batch, std::set<TopicId>& removed) {
  if (!batch.crc_matches()) return;
  const auto decoded = metadata::decode_batch(batch);
  if (!decoded) return;
  for (const metadata::Record& record : decoded->records) {
    const auto* removal = std::get_if<protocol::RemoveTopicRecord>(&record.body);
    if (removal != nullptr) removed.insert(removal->topic_id);
  }
}

}  // namespace

runtime::Task<bool> DeletedTopics::contains(TopicId id) {
  if (!committed_.image || committed_.image->topic(id) != nullptr) co_return false;
  const auto turn = co_await reading_.begin();
  if (!std::exchange(is_read_, true)) co_await read_log();
  co_return removed_.contains(id);
}

/// The controller appends to the log and deletes its old segments meanwhile. What cannot be read
/// proves nothing, so errors are ignored.
runtime::Task<> DeletedTopics::read_log() {
  const auto entries = co_await environment_.disk.list(committed_.log_directory);
  if (!entries) co_return;
  for (const runtime::DirectoryEntry& entry : *entries) {
    const auto file = log::parse_file_name(entry.name);
    if (!file || file->kind != log::FileKind::segment || file->state != log::FileState::live) {
      continue;
    }
    std::string path = committed_.log_directory + "/" + entry.name;
    (void)co_await read_segment(std::move(path), file->offset);
  }
}

runtime::Task<Result<>> DeletedTopics::read_segment(std::string path, Offset base) {
  CO_TRY(auto file, co_await environment_.disk.open(std::move(path), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  SegmentWalk walk(environment_, std::move(file), base, 0, size);
  bool more = true;
  while (more) {
    while (const auto batch = walk.next()) {
      if (batch->next_offset() > committed_.image->offset + 1) co_return Result<>();
      add_removed_topics(*batch, removed_);
    }
    co_await runtime::let_others();
    CO_TRY(more, co_await walk.fill());
  }
  co_return Result<>();
}

}  // namespace cairn::storage
