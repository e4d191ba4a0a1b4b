// SPDX-License-Identifier: Apache-2.0
// `cairn backup run`: copies a cluster into a Repository, and writes a restore point at each
// interval (ADR 0021). Its progress is the newest point, so it may be killed at any moment. One
// shard.
#pragma once

#include <cairn/backup/selection.hpp>
#include <cairn/backup_client/clients.hpp>
#include <cairn/backup_client/repository.hpp>

namespace cairn::backup_client {

struct WriterOptions {
  backup::Selection selection = {};
  bool runs_once = false;
  bool copies_all_anew = false;
  bool may_drop_topics = false;  // that are no longer selected, or lost with the whole cluster
  Duration interval = std::chrono::seconds(10);
  /// The age at which a compacted partition is copied anew, so that `prune` can drop old values.
  Duration compacted_age = std::chrono::days(7);
  std::size_t pack_bytes = std::size_t{32} << 20;

  std::function<void(const backup::Point&)> on_point = {};
  std::function<void(std::size_t bytes)> on_copied = {};
  /// Told when a problem begins, and not again while it lasts.
  std::function<void(const std::string&)> on_problem = {};
};

/// Returns after one point, or when `stop` is set. Fails if it cannot write its first point; later
/// failures are reported and retried.
runtime::Task<Result<>> write_backup(Repository& repository, Clients& source, WriterOptions options,
                                     runtime::Latch& stop);

}  // namespace cairn::backup_client
