// SPDX-License-Identifier: Apache-2.0
// `cairn restore`: plans, checks that the backup has every record, and only then creates topics
// (ADR 0021). Invariant: a topic has the key cairn.import until it is complete, with its groups, so
// the restore may be killed at any moment, and the same request continues it. One shard.
#pragma once

#include <cairn/backup/restore_plan.hpp>
#include <cairn/backup_client/clients.hpp>
#include <cairn/backup_client/upkeep.hpp>

namespace cairn::backup_client {

struct Restoration {
  backup::Point point = {};
  backup::RestorePlan plan = {};
  std::map<std::string, std::uint64_t> bytes = {};  // by source topic
  bool is_resumed = false;
  bool has_incomplete_topics = false;  // in the target, after a failure
};

struct RestoreOptions {
  backup::RestoreRequest request = {};
  bool is_dry_run = false;
  std::function<void(const Restoration&)> on_planned = {};
  OnProgress on_progress = {};
  std::function<void(const std::string& why)> on_wait = {};
};

/// Fills `restoration` as far as it gets. REQUIRES: the repository's history is open.
runtime::Task<Result<>> restore(Repository& repository, Clients& target, RestoreOptions options,
                                Restoration& restoration);

}  // namespace cairn::backup_client
