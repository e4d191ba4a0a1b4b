// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <cairn/runtime/file_fingerprint.hpp>

namespace cairn::runtime::asio {

namespace {

constexpr std::uint64_t mount_root_attribute =
    0x2000;  // STATX_ATTR_MOUNT_ROOT, which old headers lack

/// Kernels before 5.8 do not report mount roots, so a change of the device counts too.
std::string mount_point_of(const std::string& path) {
  std::error_code error;
  std::filesystem::path at = std::filesystem::canonical(path, error);
  for (; !error && at.has_relative_path(); at = at.parent_path()) {
    struct statx own{}, parent{};
    if (::statx(AT_FDCWD, at.c_str(), 0, 0, &own) != 0 ||
        ::statx(AT_FDCWD, at.parent_path().c_str(), 0, 0, &parent) != 0)
      return {};
    const bool is_other_device =
        own.stx_dev_major != parent.stx_dev_major || own.stx_dev_minor != parent.stx_dev_minor;
    if (is_other_device || (own.stx_attributes & mount_root_attribute) != 0) break;
  }
  return at.string();
}

/// Containers have that of their machine. Empty if it is unknown.
const std::string& boot_id() {
  static const std::string id = [] {
    std::string boot;
    std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
    return boot;
  }();
  return id;
}

}  // namespace

std::uint64_t volume_of(const std::string& path) {
  struct stat status{};
  if (boot_id().empty() || ::stat(path.c_str(), &status) != 0) return 0;
  return std::hash<std::string>()(boot_id()) ^ status.st_dev;
}

FileFingerprint file_fingerprint(const std::string& path) {
  struct statx status{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &status) != 0) return {};
  FileFingerprint identity{.mount = mount_point_of(path)};
  if ((status.stx_mask & STATX_BTIME) != 0 && status.stx_btime.tv_sec != 0)
    identity.birth = fmt::format("{}.{:09}", status.stx_btime.tv_sec, status.stx_btime.tv_nsec);
  if (const std::string& boot = boot_id(); !boot.empty()) {
    identity.place = fmt::format("{}/{}:{}/{}", boot, status.stx_dev_major, status.stx_dev_minor,
                                 status.stx_ino);
  }
  return identity;
}

}  // namespace cairn::runtime::asio
