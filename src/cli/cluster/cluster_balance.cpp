// SPDX-License-Identifier: Apache-2.0
// cairn cluster balance: shows the balancer's state and plan, and runs the plan.
#include <algorithm>

#include <cairn/base/text.hpp>

#include "balance_job.hpp"
#include "balance_text.hpp"
#include "cluster_commands.hpp"
#include "core/output.hpp"

namespace cairn::cli {
namespace {

using runtime::Task;

struct BalanceArguments {
  bool run = false;
  bool dry_run = false;
  std::int64_t bytes_per_second = 0;
};

void print_balance(const Globals& globals, const diagnosis::BalanceReport& report,
                   std::string_view result) {
  if (globals.json) return print_balance_json(report, result);
  say("{}\n{}{}{}", mode_text(report), brokers_text(report), moves_text(report),
      obstacles_text(report));
  const balance::Status& status = report.facts.status;
  const bool is_automatic =
      status.mode == balance::Mode::on &&
      (status.state.has_round() ||
       (!report.plan->moves.empty() && is_urgent(report.plan->moves.back().reason)));
  if (report.plan->empty() && report.copies.empty()) {
    say("\nnothing to move{}\n", report.plan->is_waiting() ? " yet" : "");
  } else if (!report.plan->empty() && !is_automatic) {
    say("\n`cairn cluster balance --run` runs this plan\n");
  }
}

/// The value must differ from the last one, and sort after it.
Task<Result<std::string>> request_round(Session& session, client::Admin& admin,
                                        const balance::Status& status) {
  const std::int64_t last = text::number<std::int64_t>(status.settings.requested).value_or(0);
  std::string request = fmt::to_string(
      std::max(to_timestamp(session.shard.clock().wall()), std::min(last, INT64_MAX - 1) + 1));
  client::Configs change = {{std::string(balance::requested_key), request}};
  CO_TRY(const auto result,
         co_await admin.alter_configs(client::ResourceKind::broker, "", std::move(change)));
  if (result.error != ErrorCode::none)
    co_return fail(result.error, "the request was rejected", result.message);
  co_return request;
}

Task<int> balance_cluster(Session& session, Globals globals, BalanceArguments arguments,
                          survey::Surveyor& surveyor, client::Admin& admin) {
  auto facts = co_await surveyor.survey_balance();
  if (!facts) co_return report(globals, "describe the cluster", facts.error());
  const balance::Status& status = balance_facts(*facts).status;
  BalanceJob job{.by_controller = status.mode == balance::Mode::on,
                 .bytes_per_second = arguments.bytes_per_second};
  if (!arguments.run || arguments.dry_run) {
    print_balance(
        globals,
        arguments.run || arguments.dry_run ? job.plan(*facts) : diagnosis::BalanceReport(*facts),
        "planned");
    co_return 0;
  }
  if (const int code = co_await check_balance_job(globals, admin, *facts, job); code != 0)
    co_return code;
  if (!globals.json) {
    const diagnosis::BalanceReport first = job.plan(*facts);
    if (!first.plan->empty()) say("{}{}\n", brokers_text(first), moves_text(first));
  }
  if (job.by_controller) {
    auto request = co_await request_round(session, admin, status);
    if (!request) co_return report(globals, "start the balancer", request.error());
    job.request = *std::move(request);
  }
  auto last = co_await run_balance_job(session, globals, surveyor, admin, job);
  if (!last) co_return last.error();
  const diagnosis::BalanceReport result = job.plan(*last);
  const bool is_blocked = std::ranges::any_of(
      result.plan->obstacles,
      [](const balance::Obstacle& one) { return one.goal != balance::Reason::racks; });
  print_balance(globals, result, is_blocked ? "blocked" : "done");
  co_return is_blocked ? 1 : 0;
}

}  // namespace

void add_cluster_balance(CLI::App& cluster, Program& program) {
  auto arguments = std::make_shared<BalanceArguments>();
  auto* command = add_command(cluster, "balance",
                              "Show how replicas, bytes and leaders are distributed, and the moves "
                              "that would even them out",
                              "cairn cluster balance\n  cairn cluster balance --run");
  command->add_flag("--run", arguments->run, "Run the plan now, and wait until it is complete");
  command->add_flag("-n,--dry-run", arguments->dry_run,
                    "Print what --run would move, and change nothing");
  add_throttle_option(*command, arguments->bytes_per_second);
  add_json(*command, program);
  choose(*command, program, arguments, balance_cluster, [](const BalanceArguments& given) {
    if (given.bytes_per_second > 0 && !given.run)
      throw CLI::ValidationError("--throttle", "requires --run");
  });
}

}  // namespace cairn::cli
