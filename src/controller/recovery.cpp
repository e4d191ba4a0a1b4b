// SPDX-License-Identifier: Apache-2.0
// A controller whose metadata was rolled back or corrupt. raft/recovery.hpp has the rule by
// which it votes again.
#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/features.hpp>

#include "core.hpp"

namespace cairn::controller {
namespace {

constexpr Duration recovery_poll_interval = std::chrono::milliseconds(200);
constexpr Duration recovery_report_interval = std::chrono::seconds(10);

}  // namespace

/// The files of a restored voter are valid, so they stay in place for `cairn log rescue`.
runtime::Task<Result<>> Controller::Core::check_rollback(const raft::Startup& startup) {
  const raft::ReplicaKey self{config.node_id, identity.directory};
  const raft::VoterSet& voters = startup.voters.back().second;
  if (!config.controller_role) {
    // The controller role was removed during a recovery, which only protects votes.
    if (log.recovery().is_recovering()) co_return co_await log.recovery().end();
    co_return Result<>{};
  }
  if (log.recovery().is_recovering() || !voters.contains(self)) co_return Result<>{};
  // A new directory is subject to check_new_cluster() and to the rules of formation.
  const bool is_new =
      startup.log_end == Offset(0) && (voters.is_only(self) || startup.election.epoch == Epoch(0));
  if (is_new) co_return Result<>{};
  const CommitMark::Evidence evidence = co_await commit_mark.read();
  if (evidence.end <= startup.log_end) co_return Result<>{};
  const std::string finding = fmt::format(
      "{}/{} was restored from an older copy, or has lost its end: it ends at offset {}, but {} "
      "shows that offset {} was committed",
      identity.metadata_directory, log::metadata_log_directory, startup.log_end, evidence.file,
      evidence.end - 1);
  if (voters.is_only(self)) {
    co_return formation.refuse(fmt::format(
        "{}. Starting would reuse producer IDs and leader epochs, which loses acknowledged "
        "records. To advance them and recreate newer topics, run: {}",
        finding, rescue_command()));
  }
  logging::error("{}; this node fetches the rest from the quorum leader", finding);
  co_return co_await log.recovery().begin();
}

/// The recovery needs one new commit. An idle leader may write none, so this node registers again.
runtime::Task<> Controller::Core::drive_recovery() {
  Instant report_at = now() + config.quorum.fetch_timeout;
  while (co_await shard.clock().sleep_for(recovery_poll_interval)) {
    if (!log.recovery().is_recovering() || stopping || failed.is_set()) co_return;
    if (now() >= report_at) {
      report_at = now() + recovery_report_interval;
      logging::warn(
          "this controller lost metadata and does not vote until it has caught up with a quorum "
          "leader, which needs a majority of the voters without it. Start the other controllers. "
          "If too many have lost their metadata, stop all of them and run `cairn log rescue` on "
          "the one with the most complete copy (--from reads a stray directory)");
    }
    if (required(node).caught_up() &&
        metadata::supports_controller_registration(committed()->metadata_version())) {
      auto request = own_controller_registration();
      (void)co_await call_active(Lane::heartbeats, std::move(request),
                                 config.quorum.request_timeout);
    }
  }
}

}  // namespace cairn::controller
