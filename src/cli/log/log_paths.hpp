// SPDX-License-Identifier: Apache-2.0
// Resolves the path arguments of `cairn log`, checks their ownership and locks them against a
// running node. Owner: the command.
#pragma once

#include <memory>
#include <string>

#include "core/cli.hpp"

namespace cairn::cli {

/// A log directory contains meta.properties; a partition directory contains segments.
enum class PathKind : std::uint8_t { partition, log_directory };

/// Returns the canonical path. A partition directory that is a symbolic link in a log directory is
/// not resolved, because the node serves it as part of that log directory.
runtime::Task<std::string> place_of(Session& session, std::string given);

/// Whether the current user owns the path. The node could not write to files that another user
/// creates there.
bool is_own(Session& session, PathKind kind, std::string path);

/// Takes the log directory's lock, which a running node holds. Keep it while reading or changing
/// files. Returns null for a copy of a partition outside a log directory.
runtime::Task<Result<std::unique_ptr<runtime::DirectoryLock>>> lock_for(runtime::Disk& disk,
                                                                        PathKind kind,
                                                                        std::string path);
/// Reports that the directory is locked, and returns 2.
int in_use(const std::string& path, const Error& error);

}  // namespace cairn::cli
