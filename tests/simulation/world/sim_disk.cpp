// SPDX-License-Identifier: Apache-2.0
#include "sim_disk.hpp"

#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/runtime/event.hpp>

namespace cairn::world {

using runtime::Cancellation;
using runtime::DirectoryEntry;
using runtime::FileStatus;
using runtime::OpenMode;
using runtime::Space;
using runtime::Task;

namespace {

std::unexpected<Error> fault() {
  return fail(ErrorCode::kafka_storage_error, "the simulated disk failed");
}
Result<> result_of(CallFault chosen) {
  if (chosen == CallFault::none) return {};
  if (chosen == CallFault::io_error) return fault();
  return fail(ErrorCode::kafka_storage_error, Cause::no_space);
}
std::unexpected<Error> not_found() {
  return fail(ErrorCode::kafka_storage_error, Cause::not_found);
}

std::string without_slash(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

/// Like a real operation, it is not cut short by cancellation.
Task<> wait_for(runtime::Clock& clock, Duration time) {
  runtime::Waiter waiter;
  const runtime::Timer timer(clock, waiter, clock.now() + time);
  co_await waiter.suspend(Cancellation::ignored);
}

/// As long as an operation takes.
Task<> pass_time(runtime::Clock& clock, Random& random, Duration longest) {
  if (longest <= Duration::zero()) co_return;
  const auto span = static_cast<std::uint64_t>(longest.count());
  co_await wait_for(clock, Duration(static_cast<std::int64_t>(random.below(span))));
}

/// A durable write, while it is in flight. A device may apply two of them in either order.
class WriteInFlight {
 public:
  WriteInFlight(const Inode& inode, std::uint64_t from, std::uint64_t to)
      : inode_(inode), from_(from), to_(to) {
    for (const WriteInFlight* other : all()) {
      ASSERT(&other->inode_ != &inode_ || other->to_ <= from_ || to_ <= other->from_,
             "two writes in flight have the same place");
    }
    all().push_back(this);
  }
  WriteInFlight(const WriteInFlight&) = delete;
  WriteInFlight& operator=(const WriteInFlight&) = delete;
  ~WriteInFlight() { std::erase(all(), this); }

 private:
  static std::vector<const WriteInFlight*>& all() {
    thread_local std::vector<const WriteInFlight*> writes;
    return writes;
  }

  const Inode& inode_;
  std::uint64_t from_, to_;
};

/// Like a socket, it sees later changes to the file.
class SimRegion : public runtime::FileRegion {
 public:
  SimRegion(std::shared_ptr<Inode> inode, std::uint64_t offset, std::size_t size)
      : FileRegion(size), inode_(std::move(inode)), offset_(offset) {}

  Task<Result<Bytes>> read(runtime::Context&) const override {
    const BytesView all = inode_->cached;
    const BytesView rest = all.subspan(std::min<std::uint64_t>(offset_, all.size()));
    co_return to_bytes(rest.first(std::min(size(), rest.size())));
  }

 private:
  std::shared_ptr<Inode> inode_;
  std::uint64_t offset_;
};

}  // namespace

class SimFile : public runtime::File {
 public:
  SimFile(SimMachine& machine, runtime::Clock& clock, Random& random, std::string path,
          std::shared_ptr<Inode> inode)
      : machine_(machine),
        clock_(clock),
        random_(random),
        path_(std::move(path)),
        inode_(std::move(inode)) {
    ++machine_.open_files_;
  }
  ~SimFile() override { --machine_.open_files_; }

  Task<Result<std::size_t>> read_at(std::uint64_t offset, MutableBytes into) override {
    if (machine_.hangs(path_)) co_await machine_.outlast_hang();
    // Mostly a hit in the page cache.
    if (random_.chance(0.1)) co_await pass_time(clock_, random_, machine_.slowest_);
    CO_TRY(result_of(machine_.fault_of("read", path_)));
    const Bytes& bytes = inode_->cached;
    if (offset >= bytes.size()) co_return std::size_t{0};
    const std::size_t count = std::min<std::uint64_t>(into.size(), bytes.size() - offset);
    if (!inode_->is_readable(offset, count)) co_return fault();
    std::copy_n(bytes.begin() + static_cast<std::ptrdiff_t>(offset), count, into.begin());
    co_return count;
  }

  Task<Result<>> write_at(std::uint64_t offset, std::span<const BytesView> parts) override {
    if (machine_.hangs(path_)) co_await machine_.outlast_hang();
    if (syncing_ > 0) co_await pass_time(clock_, random_, machine_.slowest_);
    std::uint64_t size = 0;
    for (const BytesView part : parts) size += part.size();
    if (const CallFault chosen = machine_.fault_of("write", path_); chosen != CallFault::none) {
      if (chosen == CallFault::io_error) write_parts(offset, parts, random_.below(size + 1));
      if (chosen == CallFault::short_write) write_parts(offset, parts, size / 2);
      co_return result_of(chosen);
    }
    if (!has_room(offset + size)) {
      const std::uint64_t most = size - std::min(size, excess(offset + size));
      if (!machine_.faults_.reserves) write_parts(offset, parts, most);
      co_return fail(ErrorCode::kafka_storage_error, Cause::no_space);
    }
    write_parts(offset, parts, size);
    co_return Result<>{};
  }

  Task<Result<>> sync() override {
    return flush([this] { inode_->sync(); });
  }

  /// As with direct I/O, other writes to the file do not become durable with it.
  Task<Result<>> write_durably(std::uint64_t offset, BytesView bytes) override {
    const WriteInFlight in_flight(*inode_, offset, offset + bytes.size());
    if (machine_.faults_.late_writes > 0 && random_.chance(machine_.faults_.late_writes)) {
      co_await pass_time(clock_, random_, machine_.slowest_ * (random_.chance(0.7) ? 10 : 1000));
    }
    CO_TRY(co_await write_at(offset, {&bytes, 1}));
    const std::function<void()> keep = [&] { inode_->sync_write(offset, bytes); };
    co_return co_await flush(keep);
  }

  Task<Result<>> write_back(std::uint64_t /*offset*/, std::uint64_t /*size*/) override {
    if (machine_.delays_flush(path_)) co_await machine_.delay_flush(clock_);
    co_await pass_time(clock_, random_, machine_.slowest_ / 2);
    const Result<> result = result_of(machine_.fault_of("write_back", path_));
    if (result) co_return result;
    inode_->fail_sync(random_);
    machine_.has_dropped_ = true;
    co_return result;
  }

  Task<Result<>> truncate(std::uint64_t size) override {
    if (machine_.hangs(path_)) co_await machine_.outlast_hang();
    CO_TRY(result_of(machine_.fault_of("truncate", path_)));
    inode_->truncate(size);
    inode_->modified = clock_.wall();
    co_return Result<>{};
  }

  Task<Result<std::uint64_t>> size() override {
    if (machine_.hangs(path_)) co_await machine_.outlast_hang();
    CO_TRY(result_of(machine_.intercept("size", path_)));
    co_return static_cast<std::uint64_t>(inode_->cached.size());
  }

  Task<Result<>> allocate(std::uint64_t from, std::uint64_t length) override {
    if (machine_.hangs(path_)) co_await machine_.outlast_hang();
    CO_TRY(result_of(machine_.fault_of("allocate", path_)));
    if (!machine_.faults_.reserves) co_return Result<>{};
    if (!has_room(from + length)) {
      co_return fail(ErrorCode::kafka_storage_error, Cause::no_space);
    }
    inode_->allocated = std::max(inode_->allocated, from + length);
    co_return Result<>{};
  }

  bool is_cached(std::uint64_t offset, std::size_t size) override {
    const auto flipped = inode_->flipped.lower_bound(offset);
    if (flipped != inode_->flipped.end() && *flipped < offset + size) return false;
    return !machine_.fails("cached", path_);
  }
  WallTime modified() override { return inode_->modified; }
  std::shared_ptr<const runtime::FileRegion> region(std::uint64_t offset,
                                                    std::size_t size) override {
    return std::make_shared<SimRegion>(inode_, offset, size);
  }

 private:
  Task<Result<>> flush(std::function<void()> make_durable) {
    // Writes do not wait for a flush that the device has not begun.
    if (machine_.delays_flush(path_)) co_await machine_.delay_flush(clock_);
    ++syncing_;
    co_await pass_time(clock_, random_, machine_.slowest_ / 2);
    const Result<> result = result_of(machine_.fault_of("sync", path_));
    if (!result) {
      inode_->fail_sync(random_);
      machine_.has_dropped_ = true;
    } else {
      make_durable();
    }
    co_await pass_time(clock_, random_, machine_.slowest_ / 2);
    --syncing_;
    co_return result;
  }

  /// Bytes that the disk lacks for this file to reach to `end`.
  std::uint64_t excess(std::uint64_t end) const {
    const std::uint64_t held = std::max<std::uint64_t>(inode_->cached.size(), inode_->allocated);
    if (end <= held) return 0;
    if (machine_.is_full(path_)) return end - held;
    if (!machine_.faults_.space) return 0;
    const std::uint64_t wanted = machine_.used() + (end - held);
    return wanted - std::min(wanted, *machine_.faults_.space);
  }
  bool has_room(std::uint64_t end) const { return excess(end) == 0; }

  /// The first `count` bytes of the parts.
  void write_parts(std::uint64_t offset, std::span<const BytesView> parts, std::uint64_t count) {
    for (const BytesView part : parts) {
      const BytesView now = part.first(std::min<std::uint64_t>(part.size(), count));
      inode_->write(offset, now);
      offset += now.size();
      count -= now.size();
    }
    inode_->modified = clock_.wall();
  }

  SimMachine& machine_;
  runtime::Clock& clock_;
  Random& random_;
  std::string path_;
  std::shared_ptr<Inode> inode_;
  int syncing_ = 0;
};

class SimLock : public runtime::DirectoryLock {
 public:
  SimLock(SimMachine& machine, runtime::Clock& clock, Random& random, std::string path)
      : machine_(machine), clock_(clock), random_(random), path_(std::move(path)) {}
  ~SimLock() override { machine_.locks_.erase(path_); }

  Task<Result<>> sync_all() override {
    if (machine_.delays_flush(path_)) co_await machine_.delay_flush(clock_);
    co_await pass_time(clock_, random_, machine_.slowest_);
    CO_TRY(result_of(machine_.fault_of("sync", path_)));
    machine_.sync_below(runtime::parent_directory(path_));
    co_return Result<>{};
  }
  bool can_sync_all() const override { return !machine_.fails("can_sync_all", path_); }

 private:
  SimMachine& machine_;
  runtime::Clock& clock_;
  Random& random_;
  std::string path_;
};

class SimDisk : public runtime::Disk {
 public:
  SimDisk(SimMachine& machine, runtime::Clock& clock, Random random)
      : machine_(machine), clock_(clock), random_(random) {}

  Task<Result<std::unique_ptr<runtime::File>>> open(std::string path, OpenMode mode) override {
    if (machine_.hangs(path)) co_await machine_.outlast_hang();
    const bool may_create = mode != OpenMode::read && mode != OpenMode::write;
    const bool creates = may_create && !machine_.names_.contains(path);
    CO_TRY(result_of(machine_.intercept(creates ? "create" : "open", path)));
    if (machine_.fails("open", path)) co_return fault();
    if (!machine_.faults_.opens) {
      co_return fail(ErrorCode::kafka_storage_error, Cause::no_descriptor);
    }
    const auto found = machine_.names_.find(path);
    const bool exists = found != machine_.names_.end();
    if (exists && !found->second.inode) co_return fault();  // a directory
    if (exists && mode == OpenMode::create_new) {
      co_return fail(ErrorCode::kafka_storage_error, Cause::exists);
    }
    if (exists) co_return file(std::move(path), found->second.inode);
    if (!may_create) co_return not_found();
    if (!is_directory(runtime::parent_directory(path))) co_return not_found();
    if (refuses_new_file(path)) co_return fail(ErrorCode::kafka_storage_error, Cause::no_space);
    auto inode = std::make_shared<Inode>();
    inode->modified = clock_.wall();
    machine_.change({.path = path, .now = SimMachine::Node{inode}, .moved_from = {}});
    co_return file(std::move(path), std::move(inode));
  }

  Task<Result<std::vector<DirectoryEntry>>> list(std::string directory) override {
    if (machine_.hangs(directory)) co_await machine_.outlast_hang();
    directory = without_slash(std::move(directory));
    CO_TRY(result_of(machine_.fault_of("list", directory)));
    if (!is_directory(directory)) co_return not_found();
    std::vector<DirectoryEntry> entries;
    const std::string below = directory + "/";
    for (auto at = machine_.names_.lower_bound(below);
         at != machine_.names_.end() && at->first.starts_with(below); ++at) {
      std::string name = at->first.substr(below.size());
      if (name.find('/') == std::string::npos) {
        entries.push_back({std::move(name), at->second.inode == nullptr});
      }
    }
    co_return entries;
  }

  Task<Result<>> rename(std::string from, std::string to) override {
    if (machine_.hangs(from)) co_await machine_.outlast_hang();
    CO_TRY(result_of(machine_.fault_of("rename", from)));
    const auto found = machine_.names_.find(from);
    if (found == machine_.names_.end()) co_return not_found();
    machine_.change({.path = to, .now = found->second, .moved_from = from});
    co_return Result<>{};
  }

  Task<Result<>> remove(std::string path) override {
    if (machine_.hangs(path)) co_await machine_.outlast_hang();
    CO_TRY(result_of(machine_.fault_of("remove", path)));
    if (!machine_.names_.contains(path)) co_return not_found();
    machine_.change({.path = path, .now = std::nullopt, .moved_from = {}});
    co_return Result<>{};
  }

  Task<Result<>> remove_all(std::string path) override {
    if (machine_.hangs(path)) co_await machine_.outlast_hang();
    path = without_slash(std::move(path));
    CO_TRY(result_of(machine_.fault_of("remove", path)));
    std::vector<std::string> doomed;
    for (const auto& [name, node] : machine_.names_) {
      if (name == path || name.starts_with(path + "/")) doomed.push_back(name);
    }
    std::ranges::reverse(doomed);
    for (std::string& name : doomed) {
      machine_.change({.path = std::move(name), .now = std::nullopt, .moved_from = {}});
    }
    co_return Result<>{};
  }

  Task<Result<>> create_directory(std::string path) override {
    if (machine_.hangs(path)) co_await machine_.outlast_hang();
    path = without_slash(std::move(path));
    CO_TRY(result_of(machine_.fault_of("mkdir", path)));
    std::vector<std::string> missing;
    for (std::string at = path; !is_directory(at); at = runtime::parent_directory(at)) {
      if (machine_.names_.contains(at)) {
        co_return fail(ErrorCode::kafka_storage_error, Cause::exists);
      }
      missing.push_back(at);
    }
    std::ranges::reverse(missing);
    for (std::string& at : missing) {
      machine_.change({.path = std::move(at), .now = SimMachine::Node{}, .moved_from = {}});
    }
    co_return Result<>{};
  }

  Task<Result<>> sync_directory(std::string path) override {
    path = without_slash(std::move(path));
    if (machine_.delays_flush(path)) co_await machine_.delay_flush(clock_);
    co_await pass_time(clock_, random_, machine_.slowest_);
    CO_TRY(result_of(machine_.fault_of("sync", path)));
    machine_.sync_names(path);
    co_return Result<>{};
  }

  Task<Result<FileStatus>> stat(std::string path) override {
    if (machine_.hangs(path)) co_await machine_.outlast_hang();
    path = without_slash(std::move(path));
    CO_TRY(result_of(machine_.intercept("stat", path)));
    const auto found = machine_.names_.find(path);
    if (found == machine_.names_.end()) {
      const bool root = is_directory(path);
      co_return FileStatus{.exists = root, .is_directory = root, .size = 0, .modified = {}};
    }
    const auto& inode = found->second.inode;
    co_return FileStatus{.exists = true,
                         .is_directory = inode == nullptr,
                         .size = inode ? inode->cached.size() : 0,
                         .modified = inode ? inode->modified : WallTime{}};
  }

  Task<Result<>> set_modified(std::string path, WallTime time) override {
    if (machine_.hangs(path)) co_await machine_.outlast_hang();
    CO_TRY(result_of(machine_.intercept("set_modified", path)));
    const auto found = machine_.names_.find(path);
    if (found == machine_.names_.end()) co_return not_found();
    if (found->second.inode) found->second.inode->modified = time;
    co_return Result<>{};
  }

  Task<Result<std::unique_ptr<runtime::DirectoryLock>>> lock(std::string path) override {
    {
      CO_TRY(const auto made, co_await open(path, OpenMode::create));
    }
    if (!machine_.locks_.insert(path).second) {
      co_return fail(ErrorCode::kafka_storage_error, Cause::locked);
    }
    co_return std::make_unique<SimLock>(machine_, clock_, random_, std::move(path));
  }

  Task<> compute_for(runtime::Work work, std::function<void()> function) override {
    const auto kind = static_cast<std::size_t>(work);
    const auto turn = co_await work_threads_.at(kind).begin();
    const Duration delay = machine_.faults_.work_delays.at(kind);
    if (delay > Duration::zero()) co_await wait_for(clock_, delay);
    co_await pass_time(clock_, random_, machine_.slowest_);
    function();
  }

  Task<Result<Space>> free_space(std::string path) override {
    if (machine_.hangs(path)) co_await machine_.outlast_hang();
    CO_TRY(result_of(machine_.intercept("free_space", path)));
    const std::uint64_t total = machine_.faults_.space.value_or(std::uint64_t{1} << 40);
    const std::uint64_t used = machine_.is_full(path) ? total : machine_.used();
    co_return Space{.free = total > used ? total - used : 0,
                    .total = total,
                    .volume = crc32c(as_bytes(machine_.host()))};
  }

 private:
  bool refuses_new_file(const std::string& path) const {
    const DiskFaults& faults = machine_.faults_;
    if (!faults.new_files_need_space) return false;
    return machine_.is_full(path) || (faults.space && machine_.used() >= *faults.space);
  }
  bool is_directory(const std::string& path) const {
    if (path == "/" || path == ".") return true;
    const auto found = machine_.names_.find(path);
    return found != machine_.names_.end() && !found->second.inode;
  }
  std::unique_ptr<runtime::File> file(std::string path, std::shared_ptr<Inode> inode) {
    return std::make_unique<SimFile>(machine_, clock_, random_, std::move(path), std::move(inode));
  }

  SimMachine& machine_;
  runtime::Clock& clock_;
  Random random_;
  std::array<runtime::Turn, runtime::kinds_of_work> work_threads_;
};

std::unique_ptr<runtime::Disk> SimMachine::make_disk(runtime::Clock& clock, Random random) {
  return std::make_unique<SimDisk>(*this, clock, random);
}

}  // namespace cairn::world
