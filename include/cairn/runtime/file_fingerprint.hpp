// SPDX-License-Identifier: Apache-2.0
// What tells a file from its copies, as far as the operating system knows. Implemented by
// runtime/asio, and not simulated. A value.
#pragma once

#include <cstdint>
#include <string>

namespace cairn::runtime {

/// Each text is empty if it is unknown.
struct FileFingerprint {
  std::string birth = {};  // its creation time, which no copy of the file preserves
  std::string place = {};  // the machine's boot, the device and the inode
  std::string mount = {};  // the mount point of its file system
};

namespace asio {
/// Blocks the thread.
FileFingerprint file_fingerprint(const std::string& path);
/// Identifies the file system among those of all machines; 0 if that fails. Blocks the thread.
std::uint64_t volume_of(const std::string& path);
}  // namespace asio

}  // namespace cairn::runtime
