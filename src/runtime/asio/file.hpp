// SPDX-License-Identifier: Apache-2.0
// A file of the operating system. What the page cache answers is done inline on the shard; reads
// that miss it, flushes, and writes while a flush runs go to the pool. So does everything else that
// may block, if the Placement requires it. Owner: the caller of open(), which keeps it until its
// operations end.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include <cairn/runtime/disk.hpp>

#include "far_behind.hpp"
#include "file_system.hpp"
#include "pool.hpp"
#include "system_region.hpp"

namespace cairn::runtime::asio {

/// Logs the fault with errno and makes the Error that travels.
std::unexpected<Error> disk_fault(const char* operation, const std::string& path, int error);

/// The process is to end: from now on nothing waits for a descriptor without end.
void note_stop();

/// Who closes a removed file last frees its blocks, which takes milliseconds for a large one: on
/// the pool, then.
void close_descriptor(int descriptor, Pool::State& pool);

/// What a system call, or several, did.
struct Done {
  std::size_t bytes = 0;
  int error = 0;
};

/// Reads until `into` is full, the file ends, or (RWF_NOWAIT) the page cache has no more.
/// EOPNOTSUPP: the file system does not support the flags.
Done read_fully(int descriptor, std::uint64_t offset, MutableBytes into, int flags);

class SystemFile : public File {
 public:
  SystemFile(std::shared_ptr<const Placement> placement, std::string path, int descriptor);
  ~SystemFile() override;

  Task<Result<std::size_t>> read_at(std::uint64_t offset, MutableBytes into) override;
  Task<Result<std::size_t>> read_once(std::uint64_t offset, MutableBytes into) override;
  Task<Result<>> write_at(std::uint64_t offset, std::span<const BytesView> parts) override;
  Task<Result<>> sync() override;
  Task<Result<>> sync_behind() override;
  Task<Result<>> write_back(std::uint64_t offset, std::uint64_t size) override;
  Task<Result<>> write_durably(std::uint64_t offset, BytesView bytes) override;
  Task<Result<>> truncate(std::uint64_t size) override;
  Task<Result<std::uint64_t>> size() override;
  Task<Result<>> allocate(std::uint64_t from, std::uint64_t length) override;
  bool is_cached(std::uint64_t offset, std::size_t size) override;
  WallTime modified() override;
  std::shared_ptr<const FileRegion> region(std::uint64_t offset, std::size_t size) override;

 private:
  FileSystem file_system();
  Done read_without_waiting(std::uint64_t offset, MutableBytes into);
  bool writes_inline() const { return flushing_ == 0 && placement_->allows_inline(); }
  int flush();
  int drop_unwritten(int error);
  int write_through(std::uint64_t offset, BytesView bytes);
  Result<> checked(const char* operation, int error) const;
  Task<Done> read_cached(std::uint64_t offset, MutableBytes into);
  Done read_between_flushes(std::uint64_t offset, MutableBytes into, bool past_cache);

  std::shared_ptr<const Placement> placement_;
  Context& context_;
  Pool::State& pool_;
  std::string path_;
  int descriptor_;
  int flushing_ = 0;  // flushes that run
  enum class Direct : unsigned char { untried, on, off } direct_ = Direct::untried;
  bool writes_may_overlap_ = false;  // known once `direct_` is
  bool has_nowait_ = true;           // until RWF_NOWAIT is rejected
  std::atomic<FileSystem> file_system_ = FileSystem::unidentified;
  FarBehind behind_;
  std::weak_ptr<RegionDescriptor> of_regions_;
};

}  // namespace cairn::runtime::asio
