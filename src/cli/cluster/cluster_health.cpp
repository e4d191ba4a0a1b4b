// SPDX-License-Identifier: Apache-2.0
// cairn cluster health: exit code 0 if the cluster is healthy, 1 if a problem needs action.
#include <fmt/format.h>

#include "cluster_commands.hpp"
#include "core/diagnosis.hpp"
#include "core/output.hpp"
#include "health_report.hpp"
#include "records/copying.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

/// The progress line: the worst problem and the number of others.
std::string awaited(const std::vector<Problem>& problems) {
  const Problem& worst = problems.front();
  return fmt::format("waiting: {}{}{}{}", worst.subject, worst.subject.empty() ? "" : " ",
                     worst.what,
                     problems.size() > 1 ? fmt::format(" (and {} more)", problems.size() - 1) : "");
}

/// Replicas that catch up.
std::vector<Copying> catching_up(const std::vector<Problem>& problems) {
  std::vector<Copying> out;
  for (const Problem& problem : problems) {
    if (problem.kind < Problem::Kind::under_min_isr || problem.open) continue;
    out.push_back({problem.partition, problem.metadata.isr, problem.missing});
  }
  return out;
}

void add_disabled_features(const std::vector<client::Feature>& features, ClusterStatus& status) {
  for (const auto& one : features) {
    const bool is_group_type =
        one.name == "group.version" || one.name == "share.version" || one.name == "streams.version";
    if (!is_group_type || one.level > 0 || one.max_supported == 0) continue;
    status.disabled_group_features.push_back(fmt::format("{}={}", one.name, one.max_supported));
  }
}

/// Adds nothing if the brokers are too old to report them.
Task<> add_open_transactions(client::Admin& admin, ClusterStatus& status) {
  if (status.is_as_last_known()) co_return;
  auto found = co_await find_open_transactions(admin, by_leader(status.topics));
  if (code_of(found) == ErrorCode::unsupported_version) co_return;
  const Result<> complete = found ? found->completeness : std::unexpected(found.error());
  if (found) status.open = std::move(found->all);
  if (complete) co_return;
  status.unexamined.emplace(no_broker,
                            fmt::format("hanging transactions: {}", complete.error().message()));
}

/// Collects the cluster status. Checks open transactions only if there is no other problem.
Task<Result<ClusterStatus>> look(survey::Surveyor& surveyor) {
  const survey::Selection selection{.reports = true, .certificates = true, .hidden_topics = true};
  CO_TRY(auto seen, co_await surveyor.survey_status(selection));
  if (code_of(seen.status.quorum) == ErrorCode::cluster_authorization_failed) {
    co_return fail(ErrorCode::cluster_authorization_failed,
                   "the command needs the Describe permission on the cluster");
  }
  if (judge(seen.status).empty()) co_await add_open_transactions(surveyor.admin(), seen.status);
  if (judge(seen.status).empty()) add_disabled_features(seen.features, seen.status);
  co_return std::move(seen.status);
}

struct HealthArguments {
  double wait_seconds = 0;
  bool all = false;
};

Task<int> check_health(Session& session, Globals globals, HealthArguments arguments,
                       survey::Surveyor& surveyor) {
  client::Admin& admin = surveyor.admin();
  auto& clock = session.shard.clock();
  const Instant deadline = clock.now() + duration_of(arguments.wait_seconds);
  auto seen = co_await look(surveyor);
  CopyProgress progress(globals.errors_go_to_terminal, admin, clock);
  while (!session.stop.is_set() && clock.now() < deadline && (!seen || !judge(*seen).empty())) {
    const auto waits_for = seen ? judge(*seen) : std::vector<Problem>();
    const std::string line = seen ? awaited(waits_for) : "waiting: no response from any broker";
    co_await progress.show(line, catching_up(waits_for));
    if (!co_await clock.sleep_for(std::chrono::milliseconds(200))) break;
    seen = co_await look(surveyor);
  }
  progress.end();
  if (seen && seen->open.empty() && !judge(*seen).empty()) {
    co_await add_open_transactions(admin, *seen);
  }
  if (!seen) co_return report(globals, "check the cluster's health", seen.error());
  if (seen->is_as_last_known()) {
    seen->silent = co_await find_silent(session, globals, seen->cluster.brokers);
  }
  const auto problems = judge(*seen);
  Printer out;
  out.buffer() = globals.json
                     ? health_as_json(*seen, problems) + '\n'
                     : health_as_text(*seen, problems, arguments.all ? Detail::all : Detail::ten);
  co_return problems.empty() ? 0 : 1;
}

/// With --wait, a broker that does not respond is tried again, so each attempt stays short.
Task<int> health(Session& session, Globals globals, HealthArguments arguments,
                 survey::Surveyor& quick) {
  if (!globals.has_timeout || arguments.wait_seconds > 0)
    co_return co_await check_health(session, std::move(globals), arguments, quick);
  survey::Surveyor surveyor(session.shard, session.network, globals.client_options(), {});
  const int code = co_await check_health(session, std::move(globals), arguments, surveyor);
  co_await surveyor.stop();
  co_return code;
}

}  // namespace

void add_cluster_health(CLI::App& cluster, Program& program) {
  auto arguments = std::make_shared<HealthArguments>();
  auto* command = add_command(
      cluster, "health",
      "List problems that need action; exit code 0 if the cluster is healthy, 1 if it is not",
      "cairn cluster health --wait 30");
  command
      ->add_option(
          "--wait", arguments->wait_seconds,
          "Wait up to this many seconds for the cluster to become healthy; default: check once")
      ->check(not_negative);
  command->add_flag("--all", arguments->all, "List all partition problems, not only the first ten");
  add_json(*command, program);
  choose(*command, program, arguments, health, [&program](const HealthArguments& given) {
    program.explains_itself = true;
    program.awaits_cluster = given.wait_seconds > 0;
  });
}

}  // namespace cairn::cli
