// SPDX-License-Identifier: Apache-2.0
// cairn consume: from the command line to a plan. consume.cpp and consume_share.cpp carry it out.
#include <algorithm>

#include "consume.hpp"
#include "core/name_hints.hpp"
#include "core/output.hpp"
#include "kafka/clients.hpp"
#include "record_decoding.hpp"
#include "with_schemas.hpp"

namespace cairn::cli {

using runtime::Task;

namespace {

Result<> add_decoding(Session& session, const Globals& globals, const ConsumeArguments& arguments,
                      ConsumePlan& plan) {
  std::unique_ptr<registry::Registry> registry;
  if (!arguments.registry_url.empty()) {
    TRY(registry, open_registry(session, globals, arguments.registry_url));
  }
  std::string unused;
  std::optional<RecordFormat> format;
  if (!globals.json) format = *RecordFormat::parse(arguments.format, unused);
  const auto decoding = std::make_shared<RecordDecoding>(std::move(registry), arguments.forms,
                                                         std::move(format), plan.filters);
  plan.prepare = [decoding](const auto& records) { return decoding->prepare(records); };
  plan.print = [decoding](std::string& to, const client::PolledRecords& among,
                          const record::RecordView& record) {
    decoding->append(to, among.partition, record);
  };
  if (plan.filters.empty()) return {};
  plan.matches = [decoding](const client::PolledRecords& among, const record::RecordView& record) {
    return decoding->matches(among.partition, record);
  };
  return {};
}

/// A new group is normal here, so only one that resembles another is mentioned.
Task<> warn_of_mistyped_group(Session& session, const Globals& globals, std::string group) {
  client::Cluster cluster(session.shard, session.network, globals.client_options());
  const auto hint = co_await hint_at_missing_group(cluster, group);
  co_await cluster.stop();
  if (hint && !hint->empty())
    fmt::print(stderr, "cairn: creating group {}{}\n", printable(group), *hint);
}

Task<int> start_consuming(Session& session, Globals globals, ConsumeArguments arguments) {
  auto planned = arguments.plan(session.shard.clock().wall());
  if (!planned) co_return refuse(planned.error());
  ConsumePlan plan = *std::move(planned);
  plan.checks_completeness = session.judges_signals = true;
  if (plan.until) arguments.exit_at_end = true;
  if (globals.json) {
    plan.print = [](std::string& to, const client::PolledRecords& among,
                    const record::RecordView& record) { append_json(to, among.partition, record); };
  }
  auto options = kafka::consumer_options(globals.properties, plan.options);
  if (!options) co_return refuse(options.error().message());
  plan.options = *std::move(options);
  if (!arguments.registry_url.empty() || is_converted(arguments.forms.key) ||
      is_converted(arguments.forms.value)) {
    const Result<> added = add_decoding(session, globals, arguments, plan);
    if (!added) co_return refuse(added.error().message());
  }
  if (!globals.properties.contains("heartbeat.interval.ms")) {
    plan.options.heartbeat_interval =
        std::min(plan.options.heartbeat_interval, plan.options.session_timeout / 3);
  }
  globals.properties.try_emplace("metadata.max.age.ms", "10000");  // new partitions appear soon
  const std::string group = arguments.share.empty() ? arguments.group : arguments.share;
  if (!group.empty()) co_await warn_of_mistyped_group(session, globals, group);
  const auto run = arguments.share.empty() ? consume : consume_share;
  co_return co_await run(session, globals, std::move(arguments), std::move(plan),
                         globals.client_options());
}

/// Each of these has a meaning, but seldom the intended one.
void warn_of_surprises(const CLI::App& command, const Globals& globals,
                       const ConsumeArguments& arguments) {
  const auto warn = [](std::string_view text) { fmt::print(stderr, "cairn: warning: {}\n", text); };
  if (globals.json && command.count("--format") > 0) warn("--format has no effect with --json");
  if (command.count("--group") > 0 && arguments.group.empty())
    warn("--group is empty, so no group is used and nothing is committed");
  const bool has_group = !arguments.group.empty() || !arguments.share.empty();
  if (arguments.format.empty() && has_group && !globals.json)
    warn("--format is empty, so the group consumes records that are not printed");
  if (arguments.acknowledge == "release" && !arguments.count) {
    warn(
        "released records return to this consumer at once, and the group discards them at its "
        "delivery limit; add --count to end the read sooner");
  }
  if (resembles_time_of_day(arguments.start) && parse_position_range(arguments.start, {})) {
    warn(fmt::format("{0} is a range of offsets; a time needs a date, as in '@2026-01-31 {0}'",
                     arguments.start));
  }
}

}  // namespace

void add_consume(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ConsumeArguments>();
  auto* command = add_command(app, "consume",
                              "Consume records and print them, standalone or as a member of a "
                              "consumer group or share group",
                              "cairn consume orders --exit -f '%t/%p@%o %k: %s\\n'");
  arguments->declare(*command);
  add_json(*command, program);
  command->callback([&program, arguments, command] {
    warn_of_surprises(*command, program.globals, *arguments);
    const auto plan = arguments->plan();
    if (!plan) {
      program.refusal = plan.error();
      return;
    }
    program.chosen = [&program, arguments](Session& session) {
      return start_consuming(session, program.globals, *arguments);
    };
  });
}

}  // namespace cairn::cli
