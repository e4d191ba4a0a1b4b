// SPDX-License-Identifier: Apache-2.0
#include "file_system.hpp"

#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>

namespace cairn::runtime::asio {
namespace {

constexpr std::uint32_t xfs = 0x58465342, zfs = 0x2fc12fc1;  // not in all headers

}  // namespace

FileSystem file_system_of(int descriptor) {
  struct statfs system{};
  if (::fstatfs(descriptor, &system) != 0) return FileSystem::other;
  switch (static_cast<std::uint32_t>(system.f_type)) {
    case TMPFS_MAGIC:
    case RAMFS_MAGIC:
      return FileSystem::memory;
    case OVERLAYFS_SUPER_MAGIC:
      return FileSystem::overlay;
    case EXT4_SUPER_MAGIC:
    case BTRFS_SUPER_MAGIC:
    case F2FS_SUPER_MAGIC:
    case NFS_SUPER_MAGIC:
    case xfs:
    case zfs:
      return FileSystem::standard;
    default:
      return FileSystem::other;
  }
}

bool is_common_local_file_system(int descriptor) {
  struct statfs system{};
  if (::fstatfs(descriptor, &system) != 0) return false;
  const auto type = static_cast<std::uint32_t>(system.f_type);
  return type == EXT4_SUPER_MAGIC || type == xfs || type == BTRFS_SUPER_MAGIC;
}

bool prepare_for_overlapping_writes(int descriptor) {
  struct statfs system{};
  if (::fstatfs(descriptor, &system) != 0) return false;
  if (static_cast<std::uint32_t>(system.f_type) != BTRFS_SUPER_MAGIC) return true;
  int flags = 0;
  if (::ioctl(descriptor, FS_IOC_GETFLAGS, &flags) != 0) return false;
  if ((flags & FS_NOCOW_FL) != 0) return true;
  // The file may have inherited a compression flag, which must be cleared in a separate call.
  flags &= ~(FS_COMPR_FL | FS_NOCOMP_FL);
  ::ioctl(descriptor, FS_IOC_SETFLAGS, &flags);
  flags |= FS_NOCOW_FL;
  ::ioctl(descriptor, FS_IOC_SETFLAGS, &flags);
  return ::ioctl(descriptor, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_NOCOW_FL) != 0;
}

}  // namespace cairn::runtime::asio
