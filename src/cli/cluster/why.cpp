// SPDX-License-Identifier: Apache-2.0
// cairn why and cairn doctor: exit code 1 if there is a finding above info, or if a failure, a
// limit or a missing permission kept the command from examining everything.
#include <fmt/format.h>

#include <cairn/diagnosis/tier_sizes.hpp>
#include <cairn/survey/surveyor.hpp>

#include "core/output.hpp"
#include "core/program.hpp"

namespace cairn::cli {
namespace why {
namespace {

using diagnosis::Facts;
using diagnosis::Finding;
using diagnosis::Subject;
using runtime::Task;

constexpr Duration time_for_ages = std::chrono::seconds(5);
constexpr std::size_t most_listed = 20;

struct Arguments {
  std::string kind = "cluster";
  std::string name;
  double stalled_after_seconds = 60;
  double sample_seconds = 6;  // longer than the default auto.commit.interval.ms
  bool all = false;
};

bool exists(const Facts& facts, const Subject& subject) {
  const auto has_id = [&](const client::BrokerNode& one) {
    return fmt::format("{}", one.id) == subject.name;
  };
  const client::ClusterDescription& cluster = facts.status.cluster;
  const client::TopicMetadata* const topic = facts.topic(subject.topic());
  switch (subject.kind) {
    case Subject::Kind::broker:
      return std::ranges::any_of(cluster.brokers, has_id) ||
             std::ranges::any_of(cluster.fenced, has_id);
    case Subject::Kind::topic:
      return topic != nullptr;
    case Subject::Kind::partition:
      return topic != nullptr && std::ranges::any_of(topic->partitions, [&](const auto& one) {
               return fmt::format("{}-{}", topic->name, one.index) == subject.name;
             });
    case Subject::Kind::group:
      return facts.group(subject.name) != nullptr;
    default:
      return true;
  }
}

/// Names and reasons come from clients, so no control character reaches the terminal.
void print_finding(Printer& out, const Finding& finding) {
  out.line(fmt::format("{} {}: {}", to_string(severity_of(finding.code)), to_string(finding.code),
                       printable(finding.summary)));
  out.line("  cause:    " + printable(finding.cause));
  for (const std::string& line : finding.evidence) out.line("  evidence: " + printable(line));
  if (finding.since) out.line("  since:    " + utc_text(to_timestamp(*finding.since)));
  out.line("  next:     " + printable(finding.next_command));
  for (const diagnosis::LaterStep& step : finding.later) {
    out.line(fmt::format("  to {}:", step.purpose));
    out.line("            " + printable(step.command));
  }
}

std::string all_clear(const Facts& facts, const Subject& subject) {
  const std::string name =
      subject.kind == Subject::Kind::cluster
          ? "cluster " + printable(facts.status.cluster.cluster_id)
          : fmt::format("{} {}", to_string(subject.kind), printable(subject.name));
  if (!facts.is_conclusive()) return fmt::format("{} could not be examined completely", name);
  const char* const scope = facts.unavailable.empty() ? "" : ", as far as it was examined";
  if (subject.kind != Subject::Kind::cluster)
    return fmt::format("no findings for {}{}", name, scope);
  return fmt::format("no findings in {}{}: {}, {}, {}", name, scope,
                     counted(std::ssize(facts.brokers), "broker"),
                     counted(std::ssize(facts.status.topics), "topic"),
                     counted(std::ssize(facts.groups), "group"));
}

std::string backup_line(const backup::Heartbeat& beat, WallTime now) {
  const auto age = std::max(now - from_timestamp(beat.exact_time), std::chrono::milliseconds(0));
  std::string line = fmt::format("backup{}: {} has ", beat.interval_ms > 0 ? "" : " with --once",
                                 printable(beat.url));
  if (beat.exact_time == 0) return line + "no exact restore point";
  line += fmt::format("an exact restore point from {} ago", human_duration(age));
  const std::int64_t silent_ms = to_timestamp(now) - beat.point_time;
  if (beat.interval_ms == 0 || silent_ms > 3 * beat.interval_ms + 10'000)
    line += ", not checked since the writer's last report";
  return beat.problems.empty() ? line : line + "; the writer reports problems";
}

void print(const std::vector<Finding>& findings, const Facts& facts,
           const diagnosis::Question& question, std::size_t most) {
  const Subject& subject = question.subject;
  Printer out;
  for (const Finding& finding : std::span(findings).first(std::min(most, findings.size()))) {
    print_finding(out, finding);
    out.line("");
  }
  if (findings.size() > most)
    out.line(fmt::format("and {} more: use --all to list them", findings.size() - most));
  if (findings.empty()) out.line(all_clear(facts, subject));
  for (const std::string& note : notes_on(facts, question)) out.line("note: " + printable(note));
  if (const auto tiers = tier_sizes(facts); tiers && subject.kind == Subject::Kind::cluster) {
    out.line(fmt::format("tiered storage: {} local, {} in {}, {} with {} to upload",
                         human_bytes(static_cast<double>(tiers->local_bytes)),
                         human_bytes(static_cast<double>(tiers->remote_bytes)),
                         printable(tiers->url), counted(tiers->backlog_segments, "closed segment"),
                         human_bytes(static_cast<double>(tiers->backlog_bytes))));
  }
  for (const diagnosis::GroupFacts& group : facts.groups) {
    if (group.backup && subject.kind == Subject::Kind::cluster)
      out.line(backup_line(*group.backup, facts.taken));
  }
  for (const std::string& line : facts.unavailable) out.line("not examined: " + printable(line));
  if (!facts.is_complete) out.line("if the brokers are overloaded, raise --timeout");
  if (facts.exceeds_limits) out.line("to raise the limits, use a longer --timeout, such as 60");
}

Task<Result<Facts>> collect(Session& session, const Globals& globals, survey::Surveyor& surveyor,
                            diagnosis::Question question, Duration sample) {
  CO_TRY(Facts first, co_await surveyor.survey(question));
  if (sample == Duration::zero() || !needs_rates(first, question)) co_return first;
  runtime::Clock& clock = session.shard.clock();
  Progress progress(globals.errors_go_to_terminal);
  progress.show(clock.now(), "measuring rates for " + human_duration(sample));
  if (co_await session.stop.wait_until(clock, clock.now() + sample)) co_return first;
  CO_TRY(Facts second, co_await surveyor.survey(question));
  second.earlier = std::make_shared<const Facts>(std::move(first));
  co_return second;
}

Task<int> run(Session& session, Globals globals, Arguments arguments) {
  const auto subject = Subject::parse(arguments.kind, arguments.name);
  if (!subject) co_return refuse(subject.error().message());
  const diagnosis::Question question{*subject, duration_of(arguments.stalled_after_seconds)};
  client::ClientOptions options = globals.client_options();
  if (!globals.has_timeout) options = survey::with_short_timeouts(std::move(options));
  const Duration time_limit = std::max<Duration>(time_for_ages, options.api_timeout);
  survey::Surveyor surveyor(session.shard, session.network, std::move(options), time_limit);
  const auto facts =
      co_await collect(session, globals, surveyor, question, duration_of(arguments.sample_seconds));
  co_await surveyor.stop();
  if (!facts) co_return report(globals, "examine the cluster", facts.error());
  const std::vector<Finding> findings = diagnose(*facts, question);
  if (findings.empty() && facts->is_complete && !exists(*facts, *subject)) {
    fmt::print(stderr, "cairn: {} {} does not exist, or you may not describe it\n", arguments.kind,
               printable(arguments.name));
    co_return 1;
  }
  if (globals.json) {
    Json json;
    write_diagnosis(json, findings, *facts, findings.size(), notes_on(*facts, question));
    say("{}\n", json.text());
  } else {
    print(findings, *facts, question, arguments.all ? findings.size() : most_listed);
  }
  const bool needs_action =
      !findings.empty() && severity_of(findings.front().code) != diagnosis::Severity::info;
  co_return needs_action || !facts->is_conclusive() ? 1 : 0;
}

void add_options(CLI::App& command, Program& program, const std::shared_ptr<Arguments>& arguments) {
  command
      .add_option(
          "--stalled-after", arguments->stalled_after_seconds,
          "Seconds without progress after which a group, rebalance or transaction is a finding")
      ->check(not_negative)
      ->capture_default_str();
  command
      .add_option("--sample", arguments->sample_seconds,
                  "Seconds between two surveys, if the answer depends on rates of which the "
                  "brokers keep no history; 0 takes only one")
      ->check(not_negative)
      ->capture_default_str();
  command.add_flag("--all", arguments->all, "List all findings, not only the first twenty");
  add_json(command, program);
  choose(command, program, arguments, run,
         [&program](const Arguments&) { program.explains_itself = true; });
}

}  // namespace
}  // namespace why

void add_why(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<why::Arguments>();
  auto* explain = add_command(
      app, "why", "Explain what is wrong with one topic, partition, group, client or broker",
      "cairn why group billing\n  cairn why partition orders-2");
  explain->add_option("KIND", arguments->kind, "topic, partition, group, client or broker")
      ->required()
      ->check(CLI::IsMember({"topic", "partition", "group", "client", "broker"}));
  explain
      ->add_option("NAME", arguments->name,
                   "Its name or ID; a partition is TOPIC-INDEX, and a client is its client.id, "
                   "user or IP address")
      ->required();
  why::add_options(*explain, program, arguments);
  auto* doctor = add_command(
      app, "doctor",
      "Examine the whole cluster, including latent risks; exit code 1 if a finding needs action",
      "cairn doctor");
  why::add_options(*doctor, program, std::make_shared<why::Arguments>());
}

}  // namespace cairn::cli
