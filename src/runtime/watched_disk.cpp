// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <functional>

#include <cairn/runtime/link.hpp>
#include <cairn/runtime/watched_disk.hpp>

namespace cairn::runtime {

class WatchedDisk::Route {
 public:
  /// An operation, for as long as this lives.
  class Pending : public Hook<Route> {
   public:
    explicit Pending(Route& route) : route_(route), began_(route.clock_.now()) {
      if (route_.pending_.empty()) route_.slot_.set_oldest_pending(began_);
      route_.pending_.push_back(*this);
    }
    ~Pending() {
      unlink();
      if (route_.pending_.empty()) {
        route_.slot_.clear_pending();
      } else {
        route_.slot_.set_oldest_pending(route_.pending_.front().began_);
      }
    }

    Duration age() const { return route_.clock_.now() - began_; }

   private:
    Route& route_;
    Instant began_;
  };

  Route(Disk& disk, Clock& clock, DiskActivity& activity, std::size_t slot)
      : shared_(disk), clock_(clock), activity_(activity), slot_(activity.slot(slot)) {}

  void isolate(std::size_t pool, InlineOperations inline_operations) {
    const bool never = inline_operations == InlineOperations::never;
    isolated_ = shared_.isolate({pool, [this, never] { return never || is_unresponsive(); }});
  }

  Disk& disk() { return isolated_ ? *isolated_ : shared_; }
  DiskActivity& activity() { return activity_; }
  DiskActivity::Slot& slot() { return slot_; }

  template <class T>
  Task<Result<T>> watch(Task<Result<T>> operation) {
    const Pending pending(*this);
    Result<T> result = co_await std::move(operation);
    note_space(result);
    co_return result;
  }

  /// `scale` reduces the recorded time of a flush that had much to write.
  Task<Result<>> watch_flush(Task<Result<>> flush, double scale = 1) {
    const Pending pending(*this);
    Result<> result = co_await std::move(flush);
    if (result) slot_.note_flush(std::chrono::duration_cast<Duration>(pending.age() * scale));
    note_space(result);
    co_return result;
  }

  template <class T>
  void note_space(const Result<T>& result) {
    if (!result && has_cause(result.error(), Cause::no_space)) activity_.note_no_space();
  }

 private:
  /// The other shards' slots are in other processors' caches, so they are not read every time.
  bool is_unresponsive() {
    if (const Instant now = clock_.now(); now >= next_check_) {
      next_check_ = now + std::chrono::milliseconds(1);
      const std::optional<Instant> oldest = activity_.oldest_pending();
      unresponsive_ = oldest && now - *oldest >= activity_.responsive_within();
    }
    return unresponsive_;
  }

  Disk& shared_;
  Clock& clock_;
  DiskActivity& activity_;
  DiskActivity::Slot& slot_;
  std::unique_ptr<Disk> isolated_;
  List<Pending, Hook<Route>> pending_;  // oldest first
  Instant next_check_;
  bool unresponsive_ = false;
};

namespace {

using Route = WatchedDisk::Route;

/// A larger flush measures throughput and not latency, so its time is scaled down to this size.
constexpr std::uint64_t largest_plain_flush = std::uint64_t{16} << 20;

class WatchedFile : public File {
 public:
  WatchedFile(Route& route, std::unique_ptr<File> file) : route_(route), file_(std::move(file)) {}
  ~WatchedFile() override {
    const Route::Pending closing(route_);
    file_.reset();
  }

  Task<Result<std::size_t>> read_at(std::uint64_t offset, MutableBytes into) override {
    return route_.watch(file_->read_at(offset, into));
  }
  /// It yields to flushes and queues behind sync_behind(), so its duration says nothing.
  Task<Result<std::size_t>> read_once(std::uint64_t offset, MutableBytes into) override {
    return file_->read_once(offset, into);
  }
  Task<Result<>> write_at(std::uint64_t offset, std::span<const BytesView> parts) override {
    std::uint64_t size = 0;
    for (const BytesView part : parts) size += part.size();
    const Route::Pending pending(route_);
    Result<> result = co_await file_->write_at(offset, parts);
    route_.note_space(result);
    if (!result) co_return result;
    written_ += size;
    route_.slot().note_written(size);
    co_return result;
  }
  Task<Result<>> sync() override {
    const std::uint64_t covered = written_;
    const std::uint64_t size = std::max(covered - flushed_, largest_plain_flush);
    const double scale = static_cast<double>(largest_plain_flush) / static_cast<double>(size);
    Result<> result = co_await route_.watch_flush(file_->sync(), scale);
    note_flushed(covered);
    co_return result;
  }
  Task<Result<>> sync_behind() override {
    const std::uint64_t covered = written_;
    Result<> result = co_await file_->sync_behind();
    note_flushed(covered);
    co_return result;
  }
  Task<Result<>> write_back(std::uint64_t offset, std::uint64_t size) override {
    return route_.watch(file_->write_back(offset, size));
  }
  Task<Result<>> write_durably(std::uint64_t offset, BytesView bytes) override {
    return route_.watch_flush(file_->write_durably(offset, bytes));
  }
  Task<Result<>> truncate(std::uint64_t size) override {
    return route_.watch(file_->truncate(size));
  }
  Task<Result<std::uint64_t>> size() override { return route_.watch(file_->size()); }
  /// A large allocation may fail on a disk that still has space for writes.
  Task<Result<>> allocate(std::uint64_t from, std::uint64_t length) override {
    const Route::Pending pending(route_);
    co_return co_await file_->allocate(from, length);
  }

  bool is_cached(std::uint64_t offset, std::size_t size) override {
    return file_->is_cached(offset, size);
  }
  WallTime modified() override {
    const Route::Pending pending(route_);
    return file_->modified();
  }
  std::shared_ptr<const FileRegion> region(std::uint64_t offset, std::size_t size) override {
    return file_->region(offset, size);
  }

 private:
  void note_flushed(std::uint64_t covered) {
    if (covered <= flushed_) return;
    route_.slot().note_flushed(covered - flushed_);
    flushed_ = covered;
  }

  Route& route_;
  std::unique_ptr<File> file_;
  std::uint64_t written_ = 0, flushed_ = 0;  // bytes since it was opened
};

class WatchedLock : public DirectoryLock {
 public:
  WatchedLock(DiskActivity& activity, std::unique_ptr<DirectoryLock> lock)
      : activity_(activity), lock_(std::move(lock)) {}

  Task<Result<>> sync_all() override {
    const std::uint64_t covered = activity_.written_bytes();
    Result<> result = co_await lock_->sync_all();
    if (result) activity_.note_all_flushed(covered);
    co_return result;
  }
  bool can_sync_all() const override { return lock_->can_sync_all(); }

 private:
  DiskActivity& activity_;
  std::unique_ptr<DirectoryLock> lock_;
};

}  // namespace

WatchedDisk::WatchedDisk(Disk& disk, Clock& clock,
                         std::span<const std::unique_ptr<DiskActivity>> directories,
                         std::size_t slot, InlineOperations inline_operations) {
  for (const auto& directory : directories) {
    routes_.push_back(std::make_unique<Route>(disk, clock, *directory, slot));
    routes_.back()->isolate(directories.size() == 1 ? 0 : routes_.size(), inline_operations);
  }
  // One directory may lie inside another.
  std::ranges::sort(routes_, std::greater(),
                    [](const auto& route) { return route->activity().path().size(); });
  routes_.push_back(std::make_unique<Route>(disk, clock, elsewhere_, 0));
  routes_.back()->isolate(0, inline_operations);
}

WatchedDisk::~WatchedDisk() = default;

Route& WatchedDisk::route_of(std::string_view path) {
  for (const auto& route : routes_) {
    if (route->activity().contains(path)) return *route;
  }
  return *routes_.back();
}

Task<Result<std::unique_ptr<File>>> WatchedDisk::open(std::string path, OpenMode mode) {
  Route& route = route_of(path);
  CO_TRY(auto file, co_await route.watch(route.disk().open(std::move(path), mode)));
  co_return std::make_unique<WatchedFile>(route, std::move(file));
}

Task<Result<std::vector<DirectoryEntry>>> WatchedDisk::list(std::string directory) {
  Route& route = route_of(directory);
  return route.watch(route.disk().list(std::move(directory)));
}

Task<Result<>> WatchedDisk::rename(std::string from, std::string to) {
  Route& route = route_of(from);
  return route.watch(route.disk().rename(std::move(from), std::move(to)));
}

Task<Result<>> WatchedDisk::remove(std::string path) {
  Route& route = route_of(path);
  return route.watch(route.disk().remove(std::move(path)));
}

Task<Result<>> WatchedDisk::remove_all(std::string path) {
  Route& route = route_of(path);
  return route.disk().remove_all(std::move(path));
}

Task<Result<>> WatchedDisk::create_directory(std::string path) {
  Route& route = route_of(path);
  return route.watch(route.disk().create_directory(std::move(path)));
}

Task<Result<>> WatchedDisk::sync_directory(std::string path) {
  Route& route = route_of(path);
  return route.watch_flush(route.disk().sync_directory(std::move(path)));
}

Task<Result<FileStatus>> WatchedDisk::stat(std::string path) {
  Route& route = route_of(path);
  return route.watch(route.disk().stat(std::move(path)));
}

Task<Result<>> WatchedDisk::set_modified(std::string path, WallTime time) {
  Route& route = route_of(path);
  return route.watch(route.disk().set_modified(std::move(path), time));
}

Task<Result<std::unique_ptr<DirectoryLock>>> WatchedDisk::lock(std::string path) {
  Route& route = route_of(path);
  CO_TRY(auto held, co_await route.watch(route.disk().lock(std::move(path))));
  co_return std::make_unique<WatchedLock>(route.activity(), std::move(held));
}

Task<Result<Space>> WatchedDisk::free_space(std::string path) {
  Route& route = route_of(path);
  return route.watch(route.disk().free_space(std::move(path)));
}

Task<> WatchedDisk::compute_for(Work work, std::function<void()> function) {
  return routes_.back()->disk().compute_for(work, std::move(function));
}

Task<> WatchedDisk::prefetch(std::vector<std::string> paths, bool (*wanted)(std::string_view)) {
  Route& route = paths.empty() ? *routes_.back() : route_of(paths.front());
  return route.disk().prefetch(std::move(paths), wanted);
}

}  // namespace cairn::runtime
