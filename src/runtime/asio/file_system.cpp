// SPDX-License-Identifier: Apache-2.0
#include "file_system.hpp"

#include <linux/magic.h>
#include <sys/vfs.h>

namespace cairn::runtime::asio {

FileSystem file_system_of(int descriptor) {
  constexpr std::uint32_t xfs = 0x58465342, zfs = 0x2fc12fc1;  // not in all headers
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

}  // namespace cairn::runtime::asio
