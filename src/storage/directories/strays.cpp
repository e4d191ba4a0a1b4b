// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/strays.hpp>

namespace cairn::storage {

runtime::Task<Result<Stray>> read_stray(runtime::Disk& disk, std::string path) {
  const auto file = [&path](std::string_view name) { return fmt::format("{}/{}", path, name); };
  CO_TRY(const auto entries, co_await disk.list(path));
  CO_TRY(const Bytes identity,
         co_await runtime::read_file(disk, file(log::file_names::partition_metadata)));
  CO_TRY(const TopicId topic, log::decode_partition_metadata(identity));
  Stray stray{topic, {}};
  for (const runtime::DirectoryEntry& entry : entries) {
    const auto name = log::parse_file_name(entry.name);
    if (!name || name->kind != log::FileKind::segment || name->state != log::FileState::live)
      continue;
    CO_TRY(const runtime::FileStatus status, co_await disk.stat(file(entry.name)));
    stray.log.has_records |= status.size > 0;
    stray.log.last_segment = std::max(stray.log.last_segment, name->offset);
  }
  if (!stray.log.has_records) co_return stray;
  CO_TRY(const Bytes checkpoint,
         co_await runtime::read_file(disk, file(log::file_names::leader_epochs)));
  CO_TRY(const auto epochs, log::decode_epoch_checkpoint(checkpoint));
  if (!epochs.empty()) stray.log.last_epoch = epochs.back();
  const Result<Bytes> saved =
      co_await runtime::read_file(disk, file(log::stray_high_watermark_file));
  if (!saved && !runtime::is_not_found(saved.error())) co_return std::unexpected(saved.error());
  if (saved)
    stray.log.high_watermark = Offset(text::number<std::int64_t>(as_text(*saved)).value_or(-1));
  co_return stray;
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
