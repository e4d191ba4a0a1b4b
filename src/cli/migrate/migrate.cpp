// SPDX-License-Identifier: Apache-2.0
// cairn migrate check, cairn migrate status (docs/MIGRATION.md)
#include <cairn/base/required.hpp>

#include "core/output.hpp"
#include "migration_report.hpp"
#include "take_survey.hpp"

namespace cairn::cli::migration {
namespace {

constexpr int exit_blocked = 3, exit_complete = 4;

struct MigrateArguments {
  std::string config_file;
  std::string target = "cairn";
  bool accepts_downtime = false;
  double wait_seconds = 0;
};

runtime::Task<int> check_migration(Session& session, Globals globals, MigrateArguments arguments) {
  const MigrationGoal goal{
      arguments.target == "kafka" ? Implementation::kafka : Implementation::cairn,
      arguments.accepts_downtime};
  runtime::Clock& clock = session.shard.clock();
  const Instant deadline = clock.now() + duration_of(arguments.wait_seconds);
  Progress progress(globals.errors_go_to_terminal);
  while (true) {
    const auto survey = co_await take_survey(session, globals, arguments.config_file);
    const Assessment assessment = survey ? assess(*survey, goal) : Assessment();
    if ((!survey || assessment.is_blocked()) && clock.now() < deadline) {
      progress.show(clock.now(), fmt::format("waiting: {}", survey ? assessment.findings[0].code
                                                                   : survey.error().message()));
      co_await session.stop.wait_until(clock, clock.now() + std::chrono::seconds(1));
      if (session.stop.is_set()) co_return report_stopped("the check had a result");
      continue;
    }
    progress.clear();
    if (!survey) co_return report(globals, "check the cluster", survey.error());
    const auto format = globals.json ? assessment_as_json : assessment_as_text;
    const Printer out(format(*survey, assessment, goal.target));
    if (assessment.is_blocked()) co_return exit_blocked;
    co_return assessment.remaining.empty() ? exit_complete : 0;
  }
}

runtime::Task<int> show_migration(Session& session, Globals globals, MigrateArguments arguments) {
  const auto survey = co_await take_survey(session, globals, arguments.config_file);
  if (!survey) co_return report(globals, "describe the cluster", survey.error());
  if (survey->file && !required(survey->file).problems.empty())
    co_return refuse(required(survey->file).problems.front());
  const Printer out(globals.json ? migration_status_as_json(*survey)
                                 : migration_status_as_text(*survey));
  co_return 0;
}

}  // namespace
}  // namespace cairn::cli::migration

namespace cairn::cli {

void add_migrate(CLI::App& app, Program& program) {
  using namespace migration;
  auto* migrate = add_command(app, "migrate",
                              "Replace the nodes of a running Kafka cluster with Cairn, or back",
                              "cairn migrate check --config server.properties");
  migrate->require_subcommand(1);
  auto arguments = std::make_shared<MigrateArguments>();
  auto* check =
      add_command(*migrate, "check",
                  "Name the node to replace next, and what prevents it; changes nothing. Exit "
                  "code 0: safe, 3: blocked, 4: no node is left to replace",
                  "cairn migrate check --config server.properties --wait 120");
  check->add_option("--to", arguments->target, "The implementation to migrate to")
      ->check(CLI::IsMember({"cairn", "kafka"}))
      ->capture_default_str();
  check
      ->add_option("--wait", arguments->wait_seconds,
                   "Wait up to this many seconds until there is no blocker; default: check once")
      ->check(not_negative);
  check->add_flag("--accept-downtime", arguments->accepts_downtime,
                  "Do not block on topics or a quorum that cannot spare a node");
  auto* status =
      add_command(*migrate, "status",
                  "Show what each node runs, and the cluster's durability and failover time",
                  "cairn migrate status");
  for (CLI::App* command : {check, status}) {
    command
        ->add_option(
            "--config", arguments->config_file,
            "Configuration file of a node on this host; its credentials are used for controllers")
        ->type_name("FILE");
    add_json(*command, program);
  }
  choose(*check, program, arguments, check_migration, [&program](const MigrateArguments& given) {
    program.explains_itself = true;
    program.awaits_cluster = given.wait_seconds > 0;
  });
  choose(*status, program, arguments, show_migration);
}

}  // namespace cairn::cli
