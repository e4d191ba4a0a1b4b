// SPDX-License-Identifier: Apache-2.0
#include "balance_job.hpp"

#include <algorithm>

#include "balance_text.hpp"
#include "core/output.hpp"
#include "plan_runner.hpp"
#include "reassign_wait.hpp"
#include "time_left.hpp"

namespace cairn::cli {
namespace {

using diagnosis::BalanceReport;
using diagnosis::Facts;
using runtime::Task;

constexpr Duration least_survey_pause = std::chrono::milliseconds(250);
/// Long enough for an election of the controller, or the restart of a broker.
constexpr Duration longest_interruption = std::chrono::seconds(60);

/// A bar on a terminal, and elsewhere a line every ten seconds.
class BalanceProgress {
 public:
  BalanceProgress(const Globals& globals, Instant now)
      : progress_(globals.errors_go_to_terminal), next_line_(now + line_interval) {}

  void show(const BalanceReport& report, Instant now) {
    const std::int64_t moves = std::ssize(report.copies) + std::ssize(report.plan->moves) +
                               std::ssize(report.plan->directory_moves);
    // Each move counts a little, so that empty partitions advance the bar too.
    const double left = static_cast<double>(report.bytes_left() + moves * (64 << 10));
    most_ = std::max({most_, left, 1.0});
    time_left_.note(now, left);
    // Moves between directories report no progress.
    const bool has_directory_move =
        std::ranges::any_of(report.copies, [](const auto& copy) { return copy.from == copy.to; });
    const std::int64_t bytes = report.bytes_left();
    if (std::exchange(bytes_left_, bytes) != bytes || report.copies.empty() || has_directory_move)
      changed_ = now;
    std::string text =
        fmt::format("{}, {} and {} left", progress_bar(1 - left / most_), counted(moves, "move"),
                    human_bytes(static_cast<double>(report.bytes_left())));
    if (const auto time = time_left_.guess()) text += ", about " + rough_time(*time);
    for (const balance::Obstacle& obstacle : report.plan->obstacles) {
      if (!report.copies.empty() && obstacle.is_temporary()) continue;
      text += "; " + describe(obstacle);
      break;
    }
    progress_.show(now, text);
    if (progress_.is_on() || now < next_line_) return;
    next_line_ = now + line_interval;
    fmt::print(stderr, "{}\n", printable(text));
  }
  bool is_stalled(Instant now) const { return now - changed_ >= longest_stall; }

 private:
  static constexpr Duration line_interval = std::chrono::seconds(10);

  Progress progress_;
  TimeLeft time_left_;
  double most_ = 0;
  std::int64_t bytes_left_ = -1;
  Instant next_line_, changed_{};
};

bool is_job_done(const BalanceJob& job, const Facts& facts, const BalanceReport& report,
                 const PlanRunner& runner) {
  const balance::State& state = report.facts.status.state;
  if (job.drain) return job.remaining_replicas(facts) == 0 && runner.is_idle();
  if (job.by_controller) {
    const bool is_served =
        state.served == report.facts.status.settings.requested && state.served >= job.request;
    return is_served && !state.has_round();
  }
  const auto changes_directory = [](const diagnosis::Copy& copy) { return copy.from == copy.to; };
  return runner.is_idle() && report.plan->empty() &&
         std::ranges::none_of(report.copies, changes_directory);
}

/// Fails if the job cannot go on now; that may pass.
Result<> check_job(const BalanceJob& job, const BalanceReport& report) {
  const balance::Status& status = report.facts.status;
  if (job.by_controller && status.mode != balance::Mode::on) {
    return fail(
        ErrorCode::invalid_config, "the balancer is no longer on",
        job.drain ? "the balancer was paused, and the drain with it; the cordon stays. Run this "
                    "command again to make the moves from here, or add --cancel"
                  : "the balancer was paused; run this command again to make the moves from here");
  }
  const auto lacks_target = [&report](const diagnosis::Copy& copy) {
    return report.state_of(copy.to) == "down" || report.state_of(copy.to) == "lost";
  };
  if (!report.copies.empty() && std::ranges::all_of(report.copies, lacks_target)) {
    return fail(ErrorCode::broker_not_available, "a broker is down",
                fmt::format("the moves wait for broker {}, which is down; run this command again "
                            "when it is back",
                            report.copies.front().to));
  }
  if (!job.drain || !report.plan->empty()) return {};
  for (const balance::Obstacle& obstacle : report.plan->obstacles) {
    const bool is_idle = report.copies.empty() || obstacle.cause == balance::Cause::corrupt;
    if (is_idle && (!obstacle.is_temporary() || obstacle.cause == balance::Cause::broker_down))
      return fail(ErrorCode::invalid_replica_assignment, "the drain is stalled",
                  describe(obstacle));
  }
  return {};
}

/// Returns the facts once the job is done, and nothing before.
Task<Result<std::optional<Facts>>> advance_job(survey::Surveyor& surveyor, const BalanceJob& job,
                                               PlanRunner& runner, BalanceProgress& progress,
                                               runtime::Clock& clock) {
  CO_TRY(Facts facts, co_await surveyor.survey_balance());
  const bool was_cancelled = job.by_controller && job.drain &&
                             !balance_facts(facts).status.settings.drains.contains(*job.drain);
  if (was_cancelled) co_return fail(ErrorCode::invalid_config, "the decommission was cancelled");
  runner.hold_moved(balance_facts(facts).cluster);
  const BalanceReport report = job.plan(facts);
  progress.show(report, clock.now());
  if (!job.by_controller) {
    CO_TRY(co_await runner.advance(facts, report));
  }
  if (is_job_done(job, facts, report, runner)) co_return std::optional(std::move(facts));
  CO_TRY(check_job(job, report));
  if (progress.is_stalled(clock.now())) co_return stalled_moves(longest_stall);
  co_return std::optional<Facts>();
}

Task<Result<std::optional<Facts>>> follow_job(Session& session, const Globals& globals,
                                              survey::Surveyor& surveyor, const BalanceJob& job,
                                              PlanRunner& runner) {
  runtime::Clock& clock = session.shard.clock();
  BalanceProgress progress(globals, clock.now());
  Instant last_success = clock.now();
  while (!session.stop.is_set()) {
    const Instant began = clock.now();
    auto advanced = co_await advance_job(surveyor, job, runner, progress, clock);
    if (advanced && *advanced) co_return advanced;
    if (advanced) last_success = clock.now();
    const ErrorCode code = code_of(advanced);
    // A broker's metadata may show a changed setting a moment late.
    const Duration limit =
        code == ErrorCode::invalid_config ? std::chrono::seconds(3) : longest_interruption;
    if (code == ErrorCode::cluster_authorization_failed || clock.now() > last_success + limit)
      co_return advanced;
    // Surveys take at most a third of the time.
    co_await session.stop.wait_until(
        clock, clock.now() + std::max(least_survey_pause, 2 * (clock.now() - began)));
  }
  co_return std::optional<Facts>();
}

}  // namespace

diagnosis::BalanceFacts& balance_facts(Facts& facts) {
  ASSERT(facts.balance.has_value(), "survey_balance() fails without these facts");
  return *facts.balance;
}

BalanceReport BalanceJob::plan(Facts& facts) const {
  diagnosis::BalanceFacts& known = balance_facts(facts);
  const auto report = [&facts](balance::Plan made) {
    return BalanceReport(facts, std::make_shared<const balance::Plan>(std::move(made)));
  };
  if (!drain) return report(balance::plan(known.cluster, known.status.requested_goals()));
  auto& brokers = known.cluster.brokers;
  if (std::ranges::count(brokers, drain->broker, &balance::Broker::id) == 0) {
    brokers.push_back({.id = drain->broker, .state = balance::BrokerState::down, .accepts = false});
  }
  balance::Broker& broker = *std::ranges::find(brokers, drain->broker, &balance::Broker::id);
  const auto directory =
      std::ranges::find(broker.directories, drain->directory, &balance::Directory::path);
  if (drain->directory.empty()) {
    broker.is_drained = true;
  } else if (directory == broker.directories.end()) {
    broker.has_lost_directory = true;
  } else {
    directory->is_drained = true;
  }
  balance::Plan made =
      balance::plan(known.cluster, {.max_disk_percent = known.status.settings.max_disk_percent});
  const auto leaves = [this](const balance::Transfer& one) {
    return one.from == drain->broker && one.reason <= balance::Reason::loss;
  };
  std::erase_if(made.moves, [&](const balance::Move& move) {
    return std::ranges::none_of(move.transfers, leaves);
  });
  std::erase_if(made.directory_moves, [this](const balance::DirectoryMove& move) {
    return move.broker != drain->broker || move.from != drain->directory;
  });
  std::erase_if(made.obstacles, [this](const balance::Obstacle& obstacle) {
    return obstacle.broker != drain->broker || obstacle.goal > balance::Reason::loss;
  });
  return report(std::move(made));
}

std::size_t BalanceJob::remaining_replicas(const Facts& facts) const {
  if (!drain) return 0;
  std::size_t remaining = 0;
  const diagnosis::BrokerFacts* broker = facts.broker(drain->broker);
  const bool knows_directories = broker != nullptr && !broker->directories.empty();
  bool is_offline = false;
  for (std::size_t i = 0; knows_directories && i < broker->directories.size(); ++i) {
    const diagnosis::DirectoryFacts& directory = broker->directories[i];
    if (directory.path != drain->directory) continue;
    if (directory.is_online) return directory.logs;
    is_offline = true;
  }
  for (const client::TopicMetadata& topic : facts.status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      remaining += static_cast<std::size_t>(
          std::ranges::count(is_offline ? partition.offline : partition.replicas, drain->broker));
    }
  }
  return remaining;
}

Task<std::expected<Facts, int>> run_balance_job(Session& session, const Globals& globals,
                                                survey::Surveyor& surveyor, client::Admin& admin,
                                                BalanceJob job) {
  // After a signal, the moves and their throttle must be removed, however long that takes.
  if (!job.by_controller) session.takes_its_time = true;
  PlanRunner runner(admin, job.bytes_per_second);
  auto followed = co_await follow_job(session, globals, surveyor, job, runner);
  const Result<> finished = co_await runner.finish();
  if (!followed) co_return std::unexpected(report(globals, "move the replicas", followed.error()));
  if (!finished)
    co_return std::unexpected(
        report(globals, "end the moves and their throttle", finished.error()));
  if (std::optional<Facts>& facts = *followed) co_return *std::move(facts);
  fmt::print(stderr, "cairn: stopped; {}\n",
             job.by_controller
                 ? "the controller goes on moving replicas, and the same command waits for it again"
                 : "the unfinished reassignments were cancelled, and the same command resumes");
  co_return std::unexpected(1);
}

void add_throttle_option(CLI::App& command, std::int64_t& bytes_per_second) {
  command
      .add_option("--throttle", bytes_per_second,
                  "Where the balancer is not on, limit the moves to this many bytes per second per "
                  "broker, such as 50MB; default: no limit")
      ->transform(CLI::AsSizeValue(true))
      ->check(positive);
}

Task<int> check_balance_job(const Globals& globals, client::Admin& admin, const Facts& facts,
                            const BalanceJob& job) {
  if (job.by_controller && job.bytes_per_second > 0) {
    co_return refuse(
        "--throttle: the balancer is on and adapts its own rate; limit it with `cairn config set "
        "broker default cairn.balancer.max.bytes.per.second=N`");
  }
  // A broker that does not respond hides nothing that its partitions' other replicas would not
  // show.
  diagnosis::ClusterStatus responding = facts.status;
  std::erase_if(responding.cluster.brokers, [&](const client::BrokerNode& one) {
    return facts.broker(one.id)->directories.empty();
  });
  const auto hidden = co_await survey::query_hidden_topics(admin, responding);
  if (!hidden) co_return report(globals, "list the brokers' replicas", hidden.error());
  if (hidden->empty()) co_return 0;
  co_return report(
      "plan the moves", ErrorCode::topic_authorization_failed,
      fmt::format(
          "this user may not describe {}; the command needs the Describe permission on all topics",
          counted(std::ssize(*hidden), "topic")));
}

void print_balance_json(const BalanceReport& report, std::string_view result) {
  Json json;
  report.write(json.begin_object().field("result", result), SIZE_MAX);
  Printer().line(json.end_object().text());
}

}  // namespace cairn::cli
