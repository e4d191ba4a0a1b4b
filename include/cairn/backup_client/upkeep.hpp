// SPDX-License-Identifier: Apache-2.0
// `cairn backup verify` and `prune`. Both may run beside a writer and a restore, and may be killed
// at any moment. REQUIRES for both: the repository's history is open.
#pragma once

#include <set>

#include <cairn/backup/pruning.hpp>
#include <cairn/backup_client/repository.hpp>

namespace cairn::backup_client {

using OnProgress = std::function<void(std::uint64_t done, std::uint64_t total)>;

enum class VerifyDepth : std::uint8_t {
  newest_points,  // only the chains of the newest point, and of the newest whole and exact ones
  contents,
  every_byte,
};

struct Verification {
  std::size_t points = 0, damaged_points = 0, packs = 0;
  std::uint64_t pack_bytes = 0;
  /// The newest point that restores whole, and the newest exact one. 0: there is none.
  backup::LastSeen last_good = {}, last_good_exact = {};
  bool is_newest_good = false;
  std::set<TopicPartition> incomplete = {};  // copies and renewals of the newest intact point
  std::vector<std::string> problems = {};
  std::vector<std::string> notes = {};
};

/// Fails only if the store does.
runtime::Task<Result<Verification>> verify(Repository& repository, VerifyDepth depth,
                                           OnProgress on_progress = {});

/// Pack numbers, from `first` up to but excluding `end`.
struct PackRange {
  std::uint64_t first = 0, end = 0;
};

/// With the depth newest_points, but it reads every byte of the packs in the range.
runtime::Task<Result<Verification>> verify_newest(Repository& repository, PackRange read_whole);

struct PruneOptions {
  Duration window = std::chrono::days(7);
  backup::Erasure erasure = backup::Erasure::when_half_unused;
  bool is_dry_run = false;
  std::uint64_t pack_bytes = std::uint64_t{32} << 20;  // the limit of a merged pack
  OnProgress on_progress = {};
};

struct Pruned {
  std::size_t points = 0, packs = 0, rewritten_packs = 0, merged_packs = 0, kept_points = 0;
  std::uint64_t bytes = 0;  // a dry run does not count those of rewrites
  backup::LastSeen oldest = {};
  std::vector<std::string> problems = {};  // packs that are kept because they are damaged
};

/// Deletes nothing while the newest points lack a pack, or need a corrupt one that a point to be
/// deleted does without.
runtime::Task<Result<Pruned>> prune(Repository& repository, PruneOptions options);

}  // namespace cairn::backup_client
