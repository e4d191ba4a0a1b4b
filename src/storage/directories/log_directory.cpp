// SPDX-License-Identifier: Apache-2.0
#include "log_directory.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>

namespace cairn::storage {

runtime::Task<bool> LogDirectory::read() {
  if (std::exchange(reading_, true)) co_return co_await read_.wait();
  for (const log::Checkpoint kind : log::checkpoints) co_await read_checkpoint(kind);
  co_await read_listed();
  read_.set();
  co_return true;
}

runtime::Task<bool> LogDirectory::check_in_place() {
  if (!health.online() || !id) co_return health.online();
  const auto status = co_await environment_.disk.stat(file(log::file_names::meta_properties));
  if (!status || status->exists) co_return true;
  const auto entries = co_await environment_.disk.list(path);
  const auto is_partition = [](const runtime::DirectoryEntry& entry) {
    return entry.is_directory && log::parse_directory_name(entry.name);
  };
  if (entries && std::ranges::any_of(*entries, is_partition)) co_return true;
  health.fail({ErrorCode::kafka_storage_error, "what was in it is gone"},
              "removed or unmounted while in use");
  co_return false;
}

runtime::Task<> LogDirectory::read_listed() {
  constexpr std::size_t in_a_turn = 100;
  auto entries = co_await environment_.disk.list(path);
  if (!entries) {
    health.fail(entries.error(), "cannot be listed");
    co_return;
  }
  for (runtime::DirectoryEntry& entry : *entries) {
    if (!entry.is_directory) continue;
    const auto name = log::parse_directory_name(entry.name);
    if (name ? !share_.owns(name->partition) : !share_.is_first()) continue;
    Result<Bytes> content = Bytes();
    // Nobody asks whose it was that is being deleted, nor whose what is none: lost+found is root's.
    if (name && name->state != log::DirectoryState::deleted) {
      content =
          co_await runtime::read_file(environment_.disk, file(entry.name) + "/partition.metadata");
    }
    listed.push_back({std::move(entry.name), std::move(content)});
    if (listed.size() % in_a_turn == 0) co_await runtime::let_others();
  }
}

runtime::Task<> LogDirectory::read_checkpoint(log::Checkpoint kind) {
  std::string name = file(log::file_name(kind));
  const auto content = co_await runtime::read_file(environment_.disk, name);
  if (!content) {
    if (!runtime::is_not_found(content.error())) health.fail(content.error(), "checkpoint");
    co_return;
  }
  const auto entries = log::decode_offset_checkpoint(*content);
  if (!entries) {
    logging::warn("{} is void: {}", name, entries.error().why);
    co_return;
  }
  for (const auto& entry : *entries) {
    if (share_.owns(entry.partition)) offsets(kind)[entry.partition] = entry.offset;
  }
}

std::optional<Offset> LogDirectory::checkpointed(log::Checkpoint kind,
                                                 const TopicPartition& partition) const {
  const Offsets& all = offsets_[static_cast<std::size_t>(kind)];
  const auto at = all.find(partition);
  return at == all.end() ? std::nullopt : std::optional(at->second);
}

}  // namespace cairn::storage
