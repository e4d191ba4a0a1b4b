// SPDX-License-Identifier: Apache-2.0
#include "metadata_recovery.hpp"

#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::controller {
namespace {

constexpr std::string_view recovering_marker = "cairn-recovering";
constexpr std::string_view corrupt_marker = "cairn-corrupt";

}  // namespace

runtime::Task<Result<>> MetadataRecovery::load() {
  CO_TRY(const auto recovering, co_await environment_.disk.stat(path(recovering_marker)));
  CO_TRY(const auto corrupt, co_await environment_.disk.stat(path(corrupt_marker)));
  recovering_ = recovering.exists;
  corrupt_ = corrupt.exists;
  co_return Result<>{};
}

runtime::Task<Result<>> MetadataRecovery::begin() {
  CO_TRY(co_await create_marker(recovering_marker));
  recovering_ = true;
  co_return Result<>{};
}

runtime::Task<Result<>> MetadataRecovery::end() {
  CO_TRY(co_await remove_marker(recovering_marker));
  recovering_ = false;
  logging::info("metadata recovery is complete: this controller votes again");
  co_return Result<>{};
}

runtime::Task<Result<>> MetadataRecovery::mark_corruption() {
  CO_TRY(co_await create_marker(corrupt_marker));
  corrupt_ = true;
  co_return Result<>{};
}

runtime::Task<Result<>> MetadataRecovery::clear_corruption() {
  if (!std::exchange(corrupt_, false)) co_return Result<>{};
  co_return co_await remove_marker(corrupt_marker);
}

runtime::Task<Result<>> MetadataRecovery::move_aside(std::string name) {
  if (name == recovering_marker || name == corrupt_marker) co_return Result<>{};
  runtime::Disk& disk = environment_.disk;
  CO_TRY(const runtime::FileStatus status, co_await disk.stat(path(name)));
  if (!status.exists) co_return Result<>{};
  if (stray_.empty()) {
    const std::string parent = runtime::parent_directory(directory_);
    const TopicPartition partition{std::string(log::metadata_topic_name), PartitionIndex(0)};
    const Uuid unique = Uuid::random(environment_.random);
    stray_ = parent + "/" + log::directory_name(partition, log::DirectoryState::stray, unique);
    CO_TRY(co_await disk.create_directory(stray_));
    CO_TRY(co_await disk.sync_directory(parent));
  }
  CO_TRY(co_await disk.rename(path(name), stray_ + "/" + name));
  // The caller may reuse the name, and that must not become durable before the move.
  co_return co_await disk.sync_directory(stray_);
}

runtime::Task<Result<>> MetadataRecovery::finish_moving(std::string cause) {
  if (stray_.empty()) co_return Result<>{};
  CO_TRY(co_await environment_.disk.sync_directory(directory_));
  logging::error(
      "{}; moved the files to {}, and this node fetches the metadata from the quorum leader", cause,
      stray_);
  co_return Result<>{};
}

runtime::Task<Result<>> MetadataRecovery::create_marker(std::string_view name) {
  runtime::Disk& disk = environment_.disk;
  CO_TRY(co_await runtime::write_file(disk, path(name), {}, runtime::Durability::synced));
  co_return co_await disk.sync_directory(directory_);
}

runtime::Task<Result<>> MetadataRecovery::remove_marker(std::string_view name) {
  CO_TRY(co_await environment_.disk.remove(path(name)));
  co_return co_await environment_.disk.sync_directory(directory_);
}

}  // namespace cairn::controller
