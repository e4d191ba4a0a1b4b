// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <fcntl.h>
#include <unistd.h>

#include <cairn/runtime/file_location.hpp>

namespace cairn::runtime::asio {
namespace {

struct ResolvedPath {
  std::filesystem::path existing, missing;
};

/// Unlike std::filesystem::weakly_canonical, it follows a link whose target does not exist.
std::optional<ResolvedPath> resolve_links(const std::string& path) {
  constexpr int most_links = 40;  // as in Linux
  std::error_code error;
  ResolvedPath resolved{std::filesystem::absolute(path, error), {}};
  for (int links = 0; links <= most_links && resolved.existing.is_absolute();) {
    const std::filesystem::path at = resolved.existing;
    resolved.existing = std::filesystem::canonical(at, error);
    if (!error) return resolved;
    const std::filesystem::path target = std::filesystem::read_symlink(at, error);
    if (!error) {
      ++links;
      resolved.existing = at.parent_path() / target;
    } else if (at.has_relative_path()) {
      resolved.existing = at.parent_path();
      resolved.missing =
          resolved.missing.empty() ? at.filename() : at.filename() / resolved.missing;
    }
  }
  return std::nullopt;
}

/// The mount points alone do not tell which mount has a path, because one can hide another.
std::optional<std::string> mount_id_of(const std::filesystem::path& path) {
  const int descriptor = ::open(path.c_str(), O_PATH | O_CLOEXEC);
  if (descriptor < 0) return std::nullopt;
  std::ifstream fields("/proc/self/fdinfo/" + std::to_string(descriptor));
  std::optional<std::string> id;
  for (std::string name, value; !id && fields >> name >> value;) {
    if (name == "mnt_id:") id = value;
  }
  ::close(descriptor);
  return id;
}

std::optional<std::string> root_of_mount(const std::string& wanted) {
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    std::string id, parent, device, root;
    std::istringstream(line) >> id >> parent >> device >> root;
    if (id == wanted) return root;
  }
  return std::nullopt;
}

}  // namespace

std::optional<FileLocation> locate_file(const std::string& path) {
  const std::optional<ResolvedPath> resolved = resolve_links(path);
  if (!resolved) return std::nullopt;
  std::optional<std::string> root = mount_id_of(resolved->existing).and_then(root_of_mount);
  if (!root) return std::nullopt;
  const auto& [existing, missing] = *resolved;
  const char* const command = std::getenv("SYSTEMD_EXEC_PID");
  return FileLocation{
      .path = (missing.empty() ? existing : existing / missing).string(),
      .mount_root = *std::move(root),
      .is_service_command = command != nullptr && command == std::to_string(::getpid())};
}

}  // namespace cairn::runtime::asio
