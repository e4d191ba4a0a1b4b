// SPDX-License-Identifier: Apache-2.0
// A log before its first record: the metadata knows it, the disk does not. A hundred thousand of
// them cost memory alone. Power loss needs nothing more: the metadata log holds the topic, and a
// partition without a directory is an empty one (to Kafka as well).
#include <cairn/base/log.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/partition_log.hpp>

#include "segment.hpp"

namespace cairn::storage {

namespace {

/// Nothing happens to it before make_files() puts another in its place, so all logs share it.
std::shared_ptr<Segment> unwritten_segment(Environment& environment) {
  std::shared_ptr<Segment>& shared = environment.unwritten_segment;
  if (!shared) shared = std::make_shared<Segment>(environment, Offset(0), 0);
  return shared;
}

runtime::Task<Result<>> make_partition_directory(runtime::Disk& disk, const LogFiles& files,
                                                 std::optional<TopicId> topic_id) {
  CO_TRY(co_await disk.create_directory(files.directory()));
  // Only what an attempt without space has left may stand there.
  CO_TRY(const auto entries, co_await disk.list(files.directory()));
  for (const runtime::DirectoryEntry& entry : entries) {
    CO_TRY(const runtime::FileStatus status, co_await disk.stat(files.path(entry.name)));
    if (entry.name == log::file_names::partition_metadata || status.size == 0) continue;
    logging::error("new partition directory {} already contains {}", files.directory(), entry.name);
    co_return fail(ErrorCode::kafka_storage_error, "the directory of a new partition is not empty");
  }
  if (topic_id) {
    std::string name = files.path(log::file_names::partition_metadata);
    Bytes content = log::encode_partition_metadata(*topic_id);
    CO_TRY(co_await runtime::write_file(disk, std::move(name), std::move(content),
                                        Durability::written));
  }
  co_return Result<>();
}

}  // namespace

std::shared_ptr<PartitionLog> PartitionLog::unwritten(Environment& environment,
                                                      DirectoryHealth& health, OpenLog request) {
  LogState state{.files = LogFiles(environment, "", request.options),
                 .topic_id = request.topic_id,
                 .producers = log::ProducerState(request.options->producers),
                 .recovery_point = RecoveryPoint(request.recovery_point)};
  state.files.add(unwritten_segment(environment));
  std::shared_ptr<PartitionLog> log(
      new PartitionLog(environment, health, std::move(request.partition), std::move(state)));
  log->on_disk_ = false;
  return log;
}

std::string PartitionLog::directory() const {
  return on_disk_ ? files_.directory() : health_->path() + "/" + log::directory_name(partition_);
}

/// Directory, partition.metadata and the first segment; the first flush makes them durable. Tried
/// again after want of space. REQUIRES: the writer's turn.
runtime::Task<Result<>> PartitionLog::make_files() {
  files_.set_directory(directory());
  // A log directory that was removed would be made anew, on another disk perhaps.
  if (health_->check_in_place && !co_await health_->check_in_place()) co_return usable();
  CO_TRY(co_await make_partition_directory(environment_.disk, files_, topic_id_));
  const std::shared_ptr<Segment> first = files_.fresh_segment(Offset(0));
  CO_TRY(co_await first->file(files_.directory(), runtime::OpenMode::create));
  files_.begin_with(first);
  on_disk_ = true;
  ++environment_.first_writes;
  settlement_ = Settlement::behind;
  co_return Result<>();
}

}  // namespace cairn::storage
