// SPDX-License-Identifier: Apache-2.0
// Reads the resource limits of a container or service from its control group, in version 1 or 2
// (cgroups(7)). Owner: machine.cpp, which reads the files.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::runtime::asio {

/// Returns a file's content; empty if the file does not exist.
using ReadText = std::function<std::optional<std::string>(const std::string& path)>;

/// The lowest memory limit, in bytes, of the process's group and its ancestors; empty if none has
/// one. `membership` is the content of /proc/self/cgroup. A container may have its own group
/// mounted at the root while `membership` names a host path, so missing directories are skipped.
std::optional<std::uint64_t> memory_limit(std::string_view membership, const ReadText& read);
/// The same for CPU time, in thousandths of a CPU.
std::optional<std::uint64_t> processor_limit(std::string_view membership, const ReadText& read);

}  // namespace cairn::runtime::asio
