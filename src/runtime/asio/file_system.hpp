// SPDX-License-Identifier: Apache-2.0
// The kinds of file system that differ in whether a read may block the shard, and in whether a
// write with RWF_DSYNC is durable. Invariant: an unknown kind gets the slow and safe treatment for
// both. A value.
#pragma once

#include <cstdint>

namespace cairn::runtime::asio {

enum class FileSystem : std::uint8_t {
  unidentified,
  memory,    // a read never waits
  overlay,   // mincore tells whether a read would wait
  standard,  // it flushes a write with RWF_DSYNC, as do the two above
  other,     // FUSE with direct_io, for one, ignores RWF_DSYNC
};

/// Never `unidentified`. It may block: FUSE and NFS send a request to their server.
FileSystem file_system_of(int descriptor);
/// Whether it is ext4, XFS or Btrfs. It may block too.
bool is_common_local_file_system(int descriptor);
/// Btrfs can lose the checksum of a durable direct write that overlaps with another, and the block
/// is then unreadable after a power loss. So this disables copy-on-write and checksums there, which
/// works only for an empty file. Returns whether writes to the file may overlap. It may block too.
bool prepare_for_overlapping_writes(int descriptor);

}  // namespace cairn::runtime::asio
