// SPDX-License-Identifier: Apache-2.0
// Where a path leads in this process's mount namespace. Implemented by runtime/asio, and not
// simulated. A value.
#pragma once

#include <optional>
#include <string>

namespace cairn::runtime {

struct FileLocation {
  std::string path;                 // absolute, and without symbolic links
  std::string mount_root;           // the directory of its file system that is mounted there
  bool is_service_command = false;  // systemd itself has started this process
};

namespace asio {
/// The path need not exist, and neither need the target of a link in it. Nothing if the kernel does
/// not tell. Blocks the thread.
std::optional<FileLocation> locate_file(const std::string& path);
}  // namespace asio

}  // namespace cairn::runtime
