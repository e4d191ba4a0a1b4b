// SPDX-License-Identifier: Apache-2.0
// Frees the blocks of large removed files in pieces. A file system may discard all blocks of a file
// at once, and flushes wait behind that: about 250 ms per GiB on a virtual disk.
// Invariant: a file is shortened only if it has no name and no other descriptor, in any process.
// Every function blocks, and runs on the pool.
#pragma once

#include <string>
#include <vector>

#include "pool.hpp"

namespace cairn::runtime::asio {

/// Whether closing the descriptor may free more than one piece.
bool is_large_and_removed(int descriptor);
/// The files of more than one piece at or below `path`. Symbolic links are not followed.
std::vector<std::string> large_files_below(const std::string& path);

/// Closes the descriptor. Runs as JobKind::release.
void close_in_pieces(int descriptor, Pool::State& pool);
/// Runs as JobKind::release. If it fails, the file stays, and an ordinary removal reports why.
void remove_in_pieces(const std::string& path, Pool::State& pool);

}  // namespace cairn::runtime::asio
