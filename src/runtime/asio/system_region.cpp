// SPDX-License-Identifier: Apache-2.0
#include "system_region.hpp"

#include <algorithm>
#include <array>
#include <atomic>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "file.hpp"

namespace cairn::runtime::asio {
namespace {

std::atomic<std::size_t> region_descriptors = 0;  // of the process, as its limit is

/// They come out of the descriptors that a node reserves for files in use.
std::size_t most_region_descriptors() {
  static const std::size_t most = [] {
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    return static_cast<std::size_t>(std::min<rlim_t>(128, limit.rlim_cur / 16));
  }();
  return most;
}

/// The bytes must not enter the page cache: their segment still takes cached bytes to be valid.
Done read_past_cache(int descriptor, std::uint64_t offset, MutableBytes into) {
  constexpr std::size_t piece = std::size_t{512} << 10;
  DirectFile direct(descriptor, piece);
  std::size_t done = 0;
  for (std::size_t got = 1; got > 0 && done < into.size(); done += got) {
    const std::size_t most = piece - (offset + done) % page;
    got = direct.read(offset + done, into.subspan(done, std::min(into.size() - done, most)));
  }
  if (done == into.size()) return {.bytes = done};
  Done rest = read_fully(descriptor, offset + done, into.subspan(done), 0);
  ::posix_fadvise(descriptor, static_cast<off_t>(offset), 0, POSIX_FADV_DONTNEED);
  rest.bytes += done;
  return rest;
}

}  // namespace

bool is_in_page_cache(int descriptor, std::uint64_t offset, std::size_t size) {
  static const auto page_size = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  const std::size_t length = size + offset % page_size;
  const auto start = static_cast<off_t>(offset - offset % page_size);
  void* const mapped = ::mmap(nullptr, length, PROT_READ, MAP_SHARED, descriptor, start);
  if (mapped == MAP_FAILED) return false;
  std::array<unsigned char, 512> pages{};
  bool cached = true;
  for (std::size_t done = 0; cached && done < length; done += pages.size() * page_size) {
    const std::size_t part = std::min(length - done, pages.size() * page_size);
    const auto residency = std::span(pages).first((part + page_size - 1) / page_size);
    cached = ::mincore(static_cast<char*>(mapped) + done, part, pages.data()) == 0 &&
             std::ranges::all_of(residency, [](unsigned char one) { return (one & 1) != 0; });
  }
  ::munmap(mapped, length);
  return cached;
}

std::shared_ptr<RegionDescriptor> RegionDescriptor::duplicate(int descriptor, Pool::State& pool,
                                                              const std::string& path) {
  const bool has_room = ++region_descriptors <= most_region_descriptors();
  const int copy = has_room ? ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0) : -1;
  if (copy >= 0) return std::make_shared<RegionDescriptor>(copy, pool, path);
  --region_descriptors;
  return nullptr;
}

RegionDescriptor::~RegionDescriptor() {
  close_descriptor(number, pool);
  --region_descriptors;
}

Task<Result<Bytes>> SystemRegion::read(Context& context) const {
  Bytes bytes(size());
  auto call = [&] { return read_past_cache(descriptor(), offset_, bytes); };
  const Done done = co_await run_on_pool(context, file_->pool, JobKind::bulk, call);
  if (done.error != 0) co_return disk_fault("read", file_->path, done.error);
  bytes.resize(done.bytes);
  co_return bytes;
}

}  // namespace cairn::runtime::asio
