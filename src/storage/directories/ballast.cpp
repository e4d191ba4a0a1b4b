// SPDX-License-Identifier: Apache-2.0
#include "ballast.hpp"

#include <cairn/base/log.hpp>

namespace cairn::storage {
namespace {

std::string ballast_path(const DirectoryHealth& health) {
  return health.path() + "/" + std::string(ballast_file);
}

/// 3 MiB of the default reserve. On a full disk the metadata log takes 2 MiB of that as headroom.
std::uint64_t ballast_size(const EnvironmentLimits& limits, const runtime::Space& space) {
  return reserved_space(limits, space.total) / 32 * 3;
}

}  // namespace

runtime::Task<> allocate_ballast(Environment& environment, DirectoryHealth& health) {
  if (!health.online()) co_return;
  runtime::Disk& disk = environment.disk;
  const auto space = co_await disk.free_space(health.path());
  if (!space) co_return;
  const std::uint64_t size = ballast_size(environment.limits, *space);
  if (size == 0 || space->free < reserved_space(environment.limits, space->total) + size) co_return;
  const std::string path = ballast_path(health);
  const auto file = co_await disk.open(path, runtime::OpenMode::create);
  if (!file) co_return;
  const Result<> allocated = co_await (*file)->allocate(0, size);
  if (!allocated) (void)co_await disk.remove(path);
}

runtime::Task<> restore_ballast(Environment& environment, DirectoryHealth& health) {
  const std::string path = ballast_path(health);
  const auto status = co_await environment.disk.stat(path);
  if (status && !status->exists) co_await allocate_ballast(environment, health);
}

runtime::Task<bool> release_ballast(Environment& environment, const DirectoryHealth& health) {
  const std::string path = ballast_path(health);
  const Result<> removed = co_await environment.disk.remove(path);
  if (!removed) co_return false;
  // ext4 reuses the blocks only after the removal is committed.
  (void)co_await environment.disk.sync_directory(health.path());
  logging::warn("the disk is full: deleted the ballast file to free its space: file={}", path);
  co_return true;
}

runtime::Task<bool> release_ballast_if_short(Environment& environment,
                                             const DirectoryHealth& health) {
  const auto space = co_await environment.disk.free_space(health.path());
  if (!space || space->free >= ballast_size(environment.limits, *space)) co_return false;
  co_return co_await release_ballast(environment, health);
}

}  // namespace cairn::storage
