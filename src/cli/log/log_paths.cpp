// SPDX-License-Identifier: Apache-2.0
#include "log_paths.hpp"

#include <fmt/format.h>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>

namespace cairn::cli {

using runtime::Task;

Task<std::string> place_of(Session& session, std::string given) {
  while (given.size() > 1 && (given.ends_with('/') || given.ends_with("/."))) given.pop_back();
  const std::string name = given.substr(given.rfind('/') + 1);
  const std::string parent = session.processes.canonical(runtime::parent_directory(given));
  const auto formatted =
      co_await session.disk.stat(parent + "/" + std::string(log::file_names::meta_properties));
  const bool is_part = formatted && formatted->exists && log::parse_directory_name(name);
  co_return is_part ? parent + "/" + name : session.processes.canonical(given);
}

bool is_own(Session& session, PathKind kind, std::string path) {
  if (kind == PathKind::log_directory) path += "/" + std::string(log::file_names::meta_properties);
  return session.processes.owns(path);
}

Task<Result<std::unique_ptr<runtime::DirectoryLock>>> lock_for(runtime::Disk& disk, PathKind kind,
                                                               std::string path) {
  if (kind == PathKind::partition) path = runtime::parent_directory(path);
  std::string meta = path + "/" + std::string(log::file_names::meta_properties);
  CO_TRY(const runtime::FileStatus formatted, co_await disk.stat(std::move(meta)));
  if (!formatted.exists) co_return nullptr;
  co_return co_await disk.lock(path + "/" + std::string(log::file_names::lock));
}

int in_use(const std::string& path, const Error& error) {
  fmt::print(stderr, "cairn: {} is in use ({}): stop the node first\n", path, error.why);
  return 2;
}

}  // namespace cairn::cli
