// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>
#include <cairn/log/producer_snapshot.hpp>
#include <cairn/storage/producer_snapshots.hpp>

namespace cairn::storage {
namespace {

std::string path_of(const std::string& directory, Offset at) {
  return directory + "/" + log::file_name(at, log::FileKind::producer_snapshot);
}

}  // namespace

bool ProducerSnapshots::has(Offset at) const { return std::ranges::binary_search(offsets_, at); }

void ProducerSnapshots::note(Offset at) {
  if (!has(at)) offsets_.insert(std::ranges::upper_bound(offsets_, at), at);
}

void ProducerSnapshots::adopt(ProducerSnapshots& others) {
  offsets_ = std::exchange(others.offsets_, {});
  ++removals_;
}

runtime::Task<Result<std::optional<ProducerSnapshots::Entries>>> ProducerSnapshots::read(
    std::string directory, Offset at) {
  const std::string name = path_of(directory, at);
  const std::uint64_t removals = removals_;
  const auto content = co_await runtime::read_file(environment_.disk, name);
  if (content) {
    auto entries = log::decode_producer_snapshot(*content);
    if (entries) co_return std::move(*entries);
  } else if (!runtime::is_not_found(content.error())) {
    co_return std::unexpected(content.error());
  }
  // Uploads and the cleaner read without the writer's turn. The name may be a new file's by now.
  if (removals != removals_ || !has(at)) co_return std::nullopt;
  logging::warn("ignoring an invalid producer snapshot: file={}", name);
  co_await drop(std::move(directory), at, at + 1);
  co_return std::nullopt;
}

runtime::Task<Result<>> ProducerSnapshots::write(std::string directory, Entries entries,
                                                 Offset at) {
  if (has(at)) co_return Result<>();
  const std::string name = path_of(directory, at);
  Bytes content = log::encode_producer_snapshot(entries);
  const Result<> written = co_await runtime::write_file(environment_.disk, name, std::move(content),
                                                        runtime::Durability::written);
  if (!written) {  // `cairn log verify` would report a partial snapshot as corrupt
    co_await environment_.disk.remove(name);
    co_return written;
  }
  note(at);
  co_return Result<>();
}

runtime::Task<Result<>> ProducerSnapshots::write_durably(std::string directory, Entries entries,
                                                         Offset at) {
  CO_TRY(co_await write(directory, entries, at));
  if (MUTANT("L33-snapshot-sync")) co_return Result<>();
  const Result<> synced = co_await sync(directory, at);
  if (synced || !runtime::is_not_found(synced.error())) co_return synced;
  // A reader was still removing an invalid snapshot of the same name.
  removals_ += std::erase(offsets_, at);  // so that the reader does not remove the new one too
  CO_TRY(co_await write(directory, std::move(entries), at));
  co_return co_await sync(std::move(directory), at);
}

runtime::Task<Result<>> ProducerSnapshots::sync(std::string directory, Offset at) {
  CO_TRY(auto file,
         co_await environment_.disk.open(path_of(directory, at), runtime::OpenMode::write));
  CO_TRY(co_await file->sync());
  co_return co_await environment_.disk.sync_directory(std::move(directory));
}

runtime::Task<> ProducerSnapshots::drop(std::string directory, Offset from, Offset to) {
  std::vector<Offset> gone;
  std::erase_if(offsets_, [&](Offset at) {
    if (at < from || at >= to) return false;
    gone.push_back(at);
    return true;
  });
  removals_ += gone.size();
  for (const Offset at : gone) {
    const std::string name = path_of(directory, at);
    const Result<> removed = co_await environment_.disk.remove(name);
    if (!removed && !runtime::is_not_found(removed.error()))
      logging::warn("cannot remove {}: {}", name, removed.error().why);
  }
}

}  // namespace cairn::storage
