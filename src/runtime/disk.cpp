// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/mutant.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::runtime {
namespace {

Task<Result<>> write_whole(File& file, const Bytes& content, Durability durability) {
  const BytesView parts[] = {content};
  CO_TRY(co_await file.write_at(0, parts));
  CO_TRY(co_await file.truncate(content.size()));
  if (durability == Durability::written) co_return Result<>{};
  co_return co_await file.sync();
}

/// A file that is renamed unflushed must not be one that an interrupted replacement has left. A
/// power loss could keep the rename and the earlier content, which looks valid.
Task<Result<std::unique_ptr<File>>> open_temporary(Disk& disk, std::string path,
                                                   Durability durability) {
  if (durability == Durability::synced) co_return co_await disk.open(path, OpenMode::create);
  auto created = co_await disk.open(path, OpenMode::create_new);
  if (created || !is_already_there(created.error())) co_return created;
  CO_TRY(co_await disk.remove(path));
  co_return co_await disk.open(path, OpenMode::create_new);
}

}  // namespace

std::string parent_directory(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  if (slash == std::string_view::npos) return ".";
  return std::string(path.substr(0, slash == 0 ? 1 : slash));
}

Task<Result<>> Disk::rename_if_absent(std::string from, std::string to, std::string lock_path) {
  CO_TRY(const auto held, co_await lock(std::move(lock_path)));
  CO_TRY(const FileStatus status, co_await stat(to));
  if (status.exists && !MUTANT("FLD3"))
    co_return fail(ErrorCode::kafka_storage_error, Cause::exists);
  co_return co_await rename(std::move(from), std::move(to));
}

Task<> Disk::compute_for(Work /*work*/, std::function<void()> function) {
  function();
  co_return;
}

Task<> Disk::compute(std::function<void()> function) {
  return compute_for(Work::background, std::move(function));
}

Task<Result<>> File::write_durably(std::uint64_t offset, BytesView bytes) {
  CO_TRY(co_await write_at(offset, {&bytes, 1}));
  co_return co_await sync();
}

Task<Result<Bytes>> read_file(Disk& disk, std::string path) {
  CO_TRY(auto file, co_await disk.open(std::move(path), OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  Bytes content(size);
  CO_TRY(const std::size_t read, co_await file->read_at(0, content));
  content.resize(read);
  co_return content;
}

Task<Result<>> write_file(Disk& disk, std::string path, Bytes content, Durability durability) {
  CO_TRY(auto file, co_await disk.open(std::move(path), OpenMode::create));
  co_return co_await write_whole(*file, content, durability);
}

Task<Result<>> replace_file(Disk& disk, std::string path, Bytes content, Durability durability) {
  const std::string temporary = path + ".tmp";
  const Durability first = MUTANT("L28-rename") ? Durability::written : durability;
  CO_TRY(auto file, co_await open_temporary(disk, temporary, durability));
  CO_TRY(co_await write_whole(*file, content, first));
  file.reset();
  CO_TRY(co_await disk.rename(temporary, path));
  if (durability == Durability::written) co_return Result<>{};
  co_return co_await disk.sync_directory(parent_directory(path));
}

}  // namespace cairn::runtime
