// SPDX-License-Identifier: Apache-2.0
// A FileRegion of the operating system, and the test for pages in the page cache. The regions of
// one file share a duplicate of its descriptor, so they outlive the File and may end on any thread.
// Invariant: the number of these duplicates is bounded. Owner: shared.
#pragma once

#include <memory>
#include <string>

#include <cairn/runtime/file_region.hpp>

#include "pool.hpp"

namespace cairn::runtime::asio {

/// Starts no read. A read with RWF_NOWAIT would, for the pages that it does not find.
bool is_in_page_cache(int descriptor, std::uint64_t offset, std::size_t size);

class RegionDescriptor {
 public:
  /// Null if too many exist, or the process has no descriptor left.
  static std::shared_ptr<RegionDescriptor> duplicate(int descriptor, Pool::State& pool,
                                                     const std::string& path);

  RegionDescriptor(int descriptor, Pool::State& pool, std::string path)
      : number(descriptor), pool(pool), path(std::move(path)) {}
  ~RegionDescriptor();
  RegionDescriptor(const RegionDescriptor&) = delete;
  RegionDescriptor& operator=(const RegionDescriptor&) = delete;

  const int number;
  Pool::State& pool;
  const std::string path;
};

class SystemRegion : public FileRegion {
 public:
  SystemRegion(std::shared_ptr<RegionDescriptor> file, std::uint64_t offset, std::size_t size)
      : FileRegion(size), file_(std::move(file)), offset_(offset) {}

  Task<Result<Bytes>> read(Context& context) const override;

  int descriptor() const { return file_->number; }
  std::uint64_t offset() const { return offset_; }

 private:
  std::shared_ptr<RegionDescriptor> file_;
  std::uint64_t offset_;
};

}  // namespace cairn::runtime::asio
