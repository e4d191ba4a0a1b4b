// SPDX-License-Identifier: Apache-2.0
// An ObjectStore in a folder: a key is a path below it. The folder itself is never created, because
// its absence usually means that a mount is missing.
#include <algorithm>
#include <set>

#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>

#include "stores.hpp"

namespace cairn::remote {
namespace {

class FolderStore final : public ObjectStore {
 public:
  FolderStore(std::string root, const RemoteSeams& seams)
      : root_(std::move(root)),
        url_setting_(seams.setting_names.url),
        disk_(seams.disk),
        shard_(seams.shard) {
    while (root_.size() > 1 && root_.ends_with('/')) root_.pop_back();
  }

  runtime::Task<Result<Bytes>> get(std::string key, std::optional<ObjectRange> range) override {
    CO_TRY(std::string path, path_of(key));
    const auto file = co_await disk_.open(std::move(path), runtime::OpenMode::read);
    if (!file && runtime::is_not_found(file.error())) {
      CO_TRY(co_await check_root());
      co_return missing_object();
    }
    if (!file) co_return failure(file.error());
    const Result<std::uint64_t> size = co_await (*file)->size();
    if (!size) co_return failure(size.error());
    if (range ? *size != range->object_bytes : *size > small_object_bytes)
      co_return wrong_object_size();
    Bytes bytes(range ? range->range.size : *size);
    const auto read = co_await (*file)->read_once(range ? range->range.position : 0, bytes);
    if (!read) co_return failure(read.error());
    if (*read != bytes.size()) co_return wrong_object_size();
    co_return bytes;
  }

  runtime::Task<Result<>> put(std::string key, std::uint64_t size, Source source) override {
    CO_TRY(const std::string path, path_of(key));
    CO_TRY(co_await check_root());
    CO_TRY(checked(co_await disk_.create_directory(runtime::parent_directory(path))));
    CO_TRY(co_await write(partial(path), size, std::move(source)));
    CO_TRY(checked(co_await disk_.rename(partial(path), path)));
    co_return co_await sync_parents(path);
  }

  /// Each call has a partial file of its own, so a suspended process delays no other.
  runtime::Task<Result<>> create(std::string key, BytesView content) override {
    constexpr int attempts = 3;
    CO_TRY(const std::string path, path_of(key));
    CO_TRY(co_await check_root());
    const std::string folder = runtime::parent_directory(path);
    CO_TRY(checked(co_await disk_.create_directory(folder)));
    // A process that is killed again and again must not fill the disk. An upload needs no success.
    if (cleaned_folders_.insert(folder).second && !MUTANT("FLD4"))
      (void)co_await remove_uploads(folder);
    const auto status = co_await disk_.stat(path);
    if (!status) co_return failure(status.error());
    Result<> uploaded = existing_object();
    for (int attempt = 0; attempt < attempts && !status->exists; ++attempt) {
      uploaded = co_await upload(path, content);
      // Another process may have taken the partial file for a leftover.
      if (uploaded || !runtime::is_not_found(uploaded.error()) || MUTANT("FLD5")) break;
    }
    if (code_of(uploaded) == ErrorCode::request_timed_out) co_return uploaded;  // cancelled
    if (!uploaded && !runtime::is_already_there(uploaded.error())) co_return checked(uploaded);
    // The call that has created an existing object may have failed before this flush.
    CO_TRY(co_await sync_parents(path));
    if (!uploaded) co_return existing_object();
    co_return uploaded;
  }

  runtime::Task<Result<>> remove_unfinished(std::string folder) override {
    if (folder.ends_with('/')) folder.pop_back();
    CO_TRY(std::string path, path_of(folder));
    CO_TRY(co_await check_root());
    co_return checked(co_await remove_uploads(std::move(path)));
  }

  /// Writers that shared a partial file would mix their bytes. The check follows the write, so a
  /// folder that is emptied after the check has no file to rename.
  runtime::Task<Result<>> put_shared(std::string key, Bytes content, BrokerId writer,
                                     IfMissing if_missing) override {
    CO_TRY(const std::string path, path_of(key));
    const std::string own = fmt::format(".{}{}", writer, partial_suffix);
    CO_TRY(co_await put_bytes(key + own, std::move(content)));
    const auto status = co_await disk_.stat(path);
    if (!status) co_return failure(status.error());
    if (!status->exists && if_missing == IfMissing::fail) {
      CO_TRY(co_await remove(key + own, 0));
      co_return missing_object();
    }
    CO_TRY(checked(co_await disk_.rename(path + own, path)));
    co_return checked(co_await disk_.sync_directory(runtime::parent_directory(path)));
  }

  runtime::Task<Result<>> remove(std::string key, std::uint64_t) override {
    CO_TRY(const std::string path, path_of(key));
    CO_TRY(co_await check_root());
    const std::array names{path, partial(path)};
    for (const std::string& name : names) {
      const Result<> removed = co_await disk_.remove(name);
      if (!removed && !runtime::is_not_found(removed.error())) co_return checked(removed);
    }
    const Result<> synced = co_await disk_.sync_directory(runtime::parent_directory(path));
    if (!synced && !runtime::is_not_found(synced.error())) co_return checked(synced);
    co_return Result<>();
  }

  runtime::Task<Result<std::vector<ListedObject>>> list_after(std::string folder,
                                                              std::string key) override {
    CO_TRY(const std::string path, path_of(folder));
    std::vector<ListedObject> objects;
    const auto entries = co_await disk_.list(path);
    if (!entries && runtime::is_not_found(entries.error())) {
      CO_TRY(co_await check_root());
      co_return objects;
    }
    if (!entries) co_return failure(entries.error());
    for (const runtime::DirectoryEntry& entry : *entries) {
      if (entry.is_directory || entry.name.ends_with(partial_suffix)) continue;
      if (folder + entry.name <= key) continue;
      const auto status = co_await disk_.stat(path + entry.name);
      if (!status) co_return failure(status.error());
      if (status->exists) objects.push_back({folder + entry.name, status->size, status->modified});
    }
    co_return objects;
  }

  runtime::Task<Result<std::vector<ListedObject>>> list_as_of(std::string, WallTime) override {
    co_return invalid("a folder keeps no earlier versions of its files");
  }

 private:
  /// Files are flushed in small steps, because the folder may share a device with the logs.
  static constexpr std::uint64_t step = std::uint64_t{1} << 20;
  static constexpr const char* partial_suffix = ".partial";
  /// Cairn 0.4.0 writes every object to upload.partial, which has this prefix too.
  static constexpr const char* upload_prefix = "upload.";
  static std::string partial(const std::string& path) { return path + partial_suffix; }

  /// Custom metadata can name any key.
  Result<std::string> path_of(const std::string& key) const {
    if (std::ranges::count(text::split(key, '/'), "..") > 0 || key.contains('\0'))
      return fail(ErrorCode::corrupt_message, "the object's key leads out of the folder");
    return fmt::format("{}/{}", root_, key);
  }

  std::unexpected<Error> failure(const Error& error) const {
    return store_failure(
        fmt::format("the folder {} cannot be used: {}; check the mount, its free space and its "
                    "permissions",
                    root_, error.why));
  }
  Result<> checked(const Result<>& done) const {
    if (done) return done;
    return failure(done.error());
  }

  runtime::Task<Result<>> check_root() {
    const auto status = co_await disk_.stat(root_);
    if (!status) co_return failure(status.error());
    if (status->is_directory) co_return Result<>();
    co_return store_failure(
        fmt::format("the folder {} does not exist; mount or create it, or "
                    "correct {}",
                    root_, url_setting_));
  }

  runtime::Task<Result<>> write(std::string path, std::uint64_t size, Source source) {
    const auto file = co_await disk_.open(std::move(path), runtime::OpenMode::create);
    if (!file) co_return failure(file.error());
    CO_TRY(checked(co_await (*file)->truncate(0)));
    for (std::uint64_t at = 0; at < size; at += step) {
      CO_TRY(const Bytes piece, co_await source(std::min(step, size - at)));
      const BytesView parts[] = {piece};
      CO_TRY(checked(co_await (*file)->write_at(at, parts)));
      CO_TRY(checked(co_await (*file)->write_back(at, piece.size())));
    }
    co_return checked(co_await (*file)->sync_behind());
  }

  runtime::Task<Result<>> write_private(std::string path, BytesView content) {
    CO_TRY(const auto file,
           co_await disk_.open(std::move(path), runtime::OpenMode::create_private));
    for (std::uint64_t at = 0; at < content.size(); at += step) {
      const BytesView parts[] = {content.subspan(at, std::min(step, content.size() - at))};
      CO_TRY(co_await file->write_at(at, parts));
      CO_TRY(co_await file->write_back(at, parts[0].size()));
    }
    co_return co_await file->sync_behind();
  }

  runtime::Task<Result<>> upload(std::string path, BytesView content) {
    const std::string name = partial(fmt::format("{}{:016x}", upload_prefix, shard_.random()()));
    const std::string unfinished = fmt::format("{}/{}", runtime::parent_directory(path), name);
    own_uploads_.insert(name);
    Result<> done = co_await write_private(unfinished, content);
    if (done) done = co_await publish(unfinished, path);
    if (!done) (void)co_await disk_.remove(unfinished);  // a full disk needs the space for `prune`
    own_uploads_.erase(name);
    co_return done;
  }

  /// Cairn 0.4.0 holds the lock from its check of a name until it has replaced that file.
  runtime::Task<Result<>> publish(std::string unfinished, std::string path) {
    runtime::Clock& clock = shard_.clock();
    const std::string lock = partial(runtime::parent_directory(path) + "/lock");
    for (const Instant deadline = clock.now() + std::chrono::seconds(30);;) {
      Result<> renamed = co_await disk_.rename_if_absent(unfinished, path, lock);
      if (renamed || !runtime::is_locked(renamed.error()) || clock.now() >= deadline)
        co_return renamed;
      const std::chrono::milliseconds pause(shard_.random().between(1, 20));
      if (!co_await clock.sleep_for(pause)) co_return was_cancelled();
    }
  }

  runtime::Task<Result<>> sync_parents(std::string path) {
    while (path.size() > root_.size()) {
      path = runtime::parent_directory(path);
      CO_TRY(checked(co_await disk_.sync_directory(path)));
    }
    co_return Result<>();
  }

  /// Neither a file's age nor a lock tells a suspended process from a killed one on every mount.
  runtime::Task<Result<>> remove_uploads(std::string folder) {
    const auto entries = co_await disk_.list(folder);
    if (!entries && runtime::is_not_found(entries.error())) co_return Result<>();
    CO_TRY(entries);
    for (const runtime::DirectoryEntry& entry : *entries) {
      const std::string& name = entry.name;
      if (!name.starts_with(upload_prefix) || !name.ends_with(partial_suffix)) continue;
      if (own_uploads_.contains(name)) continue;
      const Result<> removed = co_await disk_.remove(fmt::format("{}/{}", folder, name));
      if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
    }
    co_return co_await disk_.sync_directory(folder);
  }

  std::string root_;
  std::string_view url_setting_;
  runtime::Disk& disk_;
  runtime::Shard& shard_;
  std::set<std::string> cleaned_folders_;  // of the leftovers of earlier processes
  std::set<std::string> own_uploads_;      // the names of the partial files being written
};

}  // namespace

std::unique_ptr<ObjectStore> open_folder_store(std::string root, const RemoteSeams& seams) {
  return std::make_unique<FolderStore>(std::move(root), seams);
}

}  // namespace cairn::remote
