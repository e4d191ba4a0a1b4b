// SPDX-License-Identifier: Apache-2.0
// Paths that commands below `cairn log` are given: which directory is meant, whose it is, and that
// no node uses it meanwhile. Owner: the command.
#pragma once

#include <memory>
#include <string>

#include "core/cli.hpp"

namespace cairn::cli {

/// A log directory has an identity, a partition's directory has segments.
enum class PathKind : std::uint8_t { partition, log_directory };

/// The one path of what is given. A partition's directory that is a link in a log directory is part
/// of that, wherever it leads: the node serves it.
runtime::Task<std::string> place_of(Session& session, std::string given);

/// What is made in another user's directory, the node could not write to.
bool is_own(Session& session, PathKind kind, std::string path);

/// Held while files are looked at or changed: a node that runs on the log directory has it. Null: a
/// copy of a partition, which is nobody's.
runtime::Task<Result<std::unique_ptr<runtime::DirectoryLock>>> lock_for(runtime::Disk& disk,
                                                                        PathKind kind,
                                                                        std::string path);
/// Says so; returns 2.
int in_use(const std::string& path, const Error& error);

}  // namespace cairn::cli
