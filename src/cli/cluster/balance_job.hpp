// SPDX-License-Identifier: Apache-2.0
// What `cairn cluster balance --run` and `decommission` share: they survey the cluster, plan, and
// show the progress until nothing is left to move. Either the controller makes the moves, or a
// PlanRunner does. Owner: the command.
#pragma once

#include <cairn/diagnosis/balance_report.hpp>
#include <cairn/survey/surveyor.hpp>

#include "core/program.hpp"

namespace cairn::cli {

struct BalanceJob {
  std::optional<balance::Drain> drain = {};  // nothing: even out the cluster
  bool by_controller = false;
  std::string request = {};           // the value of cairn.balancer.requested that it waits for
  std::int64_t bytes_per_second = 0;  // without the controller; 0: no limit

  /// Marks the drain in the facts, which the report refers to. A drain's plan has no other moves.
  diagnosis::BalanceReport plan(diagnosis::Facts& facts) const;
  /// The partitions that still have a replica in what is drained.
  std::size_t remaining_replicas(const diagnosis::Facts& facts) const;
};

/// REQUIRES: the facts come from Surveyor::survey_balance().
diagnosis::BalanceFacts& balance_facts(diagnosis::Facts& facts);

/// Returns the facts at the end, or the exit code once it has printed why the job did not end.
runtime::Task<std::expected<diagnosis::Facts, int>> run_balance_job(Session& session,
                                                                    const Globals& globals,
                                                                    survey::Surveyor& surveyor,
                                                                    client::Admin& admin,
                                                                    BalanceJob job);

/// The options that both commands have.
void add_throttle_option(CLI::App& command, std::int64_t& bytes_per_second);
/// The exit code, once it has printed why the job cannot start; 0 if it can.
runtime::Task<int> check_balance_job(const Globals& globals, client::Admin& admin,
                                     const diagnosis::Facts& facts, const BalanceJob& job);
/// With the state as the member "result".
void print_balance_json(const diagnosis::BalanceReport& report, std::string_view result);

}  // namespace cairn::cli
