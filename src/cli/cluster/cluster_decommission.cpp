// SPDX-License-Identifier: Apache-2.0
// cairn cluster decommission ID: checks, cordons, drains, removes the voter and unregisters. Each
// step can be repeated, so running the command again resumes it.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/base/text.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>
#include <cairn/protocol/messages/unregister_controller.hpp>

#include "assignments.hpp"
#include "balance_job.hpp"
#include "balance_text.hpp"
#include "cluster_commands.hpp"
#include "core/output.hpp"
#include "remaining_strays.hpp"
#include "throttle.hpp"
#include "voter_probe.hpp"

namespace cairn::cli {
namespace {

using diagnosis::Facts;
using runtime::Task;

struct DecommissionArguments {
  std::int32_t id = 0;
  std::string directory;
  bool cancel = false;
  bool dry_run = false;
  std::int64_t bytes_per_second = 0;
};

enum class ListChange : std::int8_t { append = 2, subtract = 3 };

/// Repeats a request until the timeout, as Admin does with its own. After a retriable error, it is
/// unknown whether the request has had its effect.
template <class Attempt>
Task<Result<>> with_retries(client::Cluster& cluster, Attempt attempt) {
  const Instant deadline = cluster.api_deadline();
  for (client::Backoff backoff(cluster.options());;) {
    const Result<> done = co_await attempt();
    if (done || !is_retriable(done.error().code)) co_return done;
    if (!co_await cluster.pause(backoff, deadline)) co_return done;
  }
}

Task<Result<>> send_list_change(client::Cluster& cluster, BrokerId broker,
                                protocol::IncrementalAlterConfigsRequest request) {
  CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  Result<protocol::IncrementalAlterConfigsResponse> response;
  if (broker == no_broker) {
    response = co_await cluster.call_any(std::move(request), cluster.api_deadline());
  } else {
    response = co_await cluster.call(broker, client::Channel::control, std::move(request),
                                     cluster.api_deadline());
  }
  CO_TRY(response);
  for (const auto& result : response->responses) {
    if (result.error_code != ErrorCode::none)
      co_return fail(result.error_code, "the change was rejected",
                     result.error_message.value_or(""));
  }
  co_return Result<>{};
}

/// Other operators may change the same list meanwhile. With no_broker, the default of all brokers.
Task<Result<>> change_list(client::Admin& admin, BrokerId broker, std::string key,
                           ListChange change, std::string elements) {
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {.resource_type = static_cast<std::int8_t>(client::ResourceKind::broker),
       .resource_name = broker == no_broker ? "" : fmt::format("{}", broker),
       .configs = {{.name = std::move(key),
                    .config_operation = static_cast<std::int8_t>(change),
                    .value = std::move(elements)}}});
  const auto attempt = [&] { return send_list_change(admin.cluster(), broker, request); };
  co_return co_await with_retries(admin.cluster(), attempt);
}

Task<Result<>> send_unregistration(client::Cluster& cluster, BrokerId controller) {
  protocol::UnregisterControllerRequest request;
  request.controller_id = controller.value();
  CO_TRY(const auto response,
         co_await cluster.call_any(std::move(request), cluster.api_deadline()));
  if (response.error_code != ErrorCode::none) co_return fail(response.error_code);
  co_return Result<>{};
}

class Decommission {
 public:
  Decommission(const Globals& globals, client::Admin& admin, balance::Drain drain, Facts facts)
      : globals_(globals), admin_(admin), drain_(std::move(drain)), facts_(std::move(facts)) {}

  Facts& facts() { return facts_; }
  const balance::Status& status() { return balance_facts(facts_).status; }
  bool is_whole_broker() const { return drain_.directory.empty(); }
  std::string subject() const {
    return is_whole_broker()
               ? fmt::format("broker {}", drain_.broker)
               : fmt::format("{} on broker {}", printable(drain_.directory), drain_.broker);
  }
  /// A broker moves replicas between its directories itself, unless it is Kafka or an earlier
  /// Cairn.
  bool is_by_controller() {
    return status().mode == balance::Mode::on &&
           (is_whole_broker() || status().agents.contains(drain_.broker));
  }

  /// Empty if the cluster has it.
  std::string why_unknown(const BalanceJob& job) {
    if (is_whole_broker()) {
      const bool is_known = is_registered() || job.remaining_replicas(facts_) > 0 ||
                            status().settings.drains.contains(drain_);
      return is_known ? ""
                      : fmt::format(
                            "broker {} is not registered; see `cairn cluster info`. A node that is "
                            "only a controller needs `cairn cluster remove-controller`",
                            drain_.broker);
    }
    const std::vector<std::string> known = directories();
    if (known.empty())
      return fmt::format("broker {} is not running; start it, or decommission all of it",
                         drain_.broker);
    if (std::ranges::count(known, drain_.directory) > 0) return "";
    return fmt::format("--directory: broker {} has no log directory {}; it has {}", drain_.broker,
                       drain_.directory, fmt::join(known, ", "));
  }

  /// Empty if the quorum can do without it.
  Task<std::string> why_voter_stays() {
    if (!is_whole_broker() || voters().empty()) co_return "";
    const client::QuorumDescription& quorum = *facts_.status.quorum;
    if (quorum.voters.size() == voters().size())
      co_return "it is the only controller; add another with `cairn cluster add-controller` first";
    std::string why = co_await why_voter_is_needed(admin_, quorum, drain_.broker);
    if (!why.empty()) co_return why;
    const auto features = co_await admin_.describe_features();
    const auto is_dynamic = [](const client::Feature& one) {
      return one.name == "kraft.version" && one.level > 0;
    };
    if (!features)
      co_return fmt::format("kraft.version cannot be read: {}", features.error().message());
    if (std::ranges::any_of(*features, is_dynamic)) co_return "";
    co_return "it is a voter of a static quorum; run `cairn feature upgrade kraft.version=1` first";
  }

  /// Empty unless the directory holds a metadata log that the quorum cannot do without.
  Task<Result<std::string>> why_metadata_stays() {
    if (is_whole_broker() || voters().empty() || facts_.status.quorum->voters.size() > 2)
      co_return "";
    std::vector<std::string> keys = {"metadata.log.dir"};
    CO_TRY(const auto entries,
           co_await admin_.describe_configs(client::ResourceKind::broker,
                                            fmt::format("{}", drain_.broker), std::move(keys)));
    const std::string set = entries.empty() ? "" : entries.front().value.value_or("");
    const auto normal = [](std::string_view path) {
      std::vector<std::string_view> names = text::split(path, '/');
      std::erase_if(names, [](std::string_view name) { return name.empty() || name == "."; });
      return fmt::format("{}", fmt::join(names, "/"));
    };
    if (normal(set.empty() ? directories().front() : set) != normal(drain_.directory)) co_return "";
    co_return "it holds the metadata log, and the quorum has no majority without this node. To "
              "replace the disk, stop the node, copy the whole directory to the new disk, and name "
              "the copy in its place in log.dirs and metadata.log.dir. With tiered storage, run "
              "`cairn tiering claim` after the start. Or grow the quorum to three voters first";
  }

  /// The key of the balancer cordons the brokers that know it. Kafka's key cordons the others, if
  /// their version has it.
  Task<Result<>> change_cordon(ListChange change) {
    const bool has_key = status().mode != balance::Mode::unavailable;
    if (has_key) {
      CO_TRY(co_await change_list(admin_, no_broker, std::string(balance::drain_key), change,
                                  drain_.text()));
    }
    if (has_key && status().agents.contains(drain_.broker)) co_return Result<>{};
    co_return co_await change_kafka_cordon(change);
  }

  /// Only the controller knows which moves are the drain's, and it cancels those itself.
  Task<Result<>> cancel() {
    CO_TRY(co_await change_cordon(ListChange::subtract));
    Plan leaving;
    for (const auto& [id, move] : facts_.status.moves) {
      if (is_whole_broker() && !is_by_controller() &&
          std::ranges::count(move.removing, drain_.broker) > 0)
        leaving[id] = move.replicas;
    }
    if (leaving.empty()) co_return Result<>{};
    CO_TRY(co_await cancel_reassignments(admin_, leaving));
    std::set<std::string> topics;
    for (const auto& [id, replicas] : leaving) topics.insert(id.topic);
    std::vector<std::string> names(topics.begin(), topics.end());
    CO_TRY(co_await release_throttles(admin_, std::move(names)));
    co_return Result<>{};
  }

  /// REQUIRES: the broker has no replicas.
  Task<Result<>> remove_broker() {
    const std::vector<client::QuorumReplica> own = voters();
    for (const client::QuorumReplica& voter : own) {
      CO_TRY(const auto removed, co_await admin_.remove_voter(voter.id, voter.directory));
      CO_TRY(check(removed, ErrorCode::voter_not_found));
      announce(fmt::format("removed controller {} from the voters", voter.id));
    }
    const bool has_key = status().mode != balance::Mode::unavailable;
    if (!has_key || !status().agents.contains(drain_.broker)) {
      CO_TRY(co_await change_kafka_cordon(ListChange::subtract));
    }
    CO_TRY(const auto unregistered, co_await admin_.unregister_broker(drain_.broker));
    co_return check(unregistered, ErrorCode::broker_id_not_registered);
  }

  /// A cordon would outlast the registration, and apply to the next broker with this ID.
  Task<Result<>> clean_up() {
    if (is_controller()) {
      CO_TRY(co_await unregister_controller());
    }
    if (status().mode == balance::Mode::unavailable) co_return Result<>{};
    co_return co_await change_list(admin_, no_broker, std::string(balance::drain_key),
                                   ListChange::subtract, drain_.text());
  }

  std::vector<client::QuorumReplica> voters() const {
    std::vector<client::QuorumReplica> own =
        facts_.status.quorum.value_or(client::QuorumDescription()).voters;
    std::erase_if(own,
                  [this](const client::QuorumReplica& voter) { return voter.id != drain_.broker; });
    return own;
  }
  void announce(const std::string& line) const {
    if (!globals_.json) say("{}\n", line);
  }

 private:
  static Result<> check(const client::Answered& result, ErrorCode already_done) {
    if (result.error == ErrorCode::none || result.error == already_done) return {};
    return fail(result.error, "the controller rejected the request", result.message);
  }

  bool is_registered() const {
    const client::ClusterDescription& cluster = facts_.status.cluster;
    return std::ranges::count(cluster.brokers, drain_.broker, &client::BrokerNode::id) > 0 ||
           std::ranges::count(cluster.fenced, drain_.broker, &client::BrokerNode::id) > 0;
  }

  bool is_controller() const {
    return facts_.status.quorum &&
           std::ranges::count(facts_.status.quorum->controllers, drain_.broker) > 0;
  }

  /// Clusters before metadata.version 4.4 keep the registration, which does no harm to clients.
  Task<Result<>> unregister_controller() {
    const auto attempt = [this] { return send_unregistration(admin_.cluster(), drain_.broker); };
    const Result<> done = co_await with_retries(admin_.cluster(), attempt);
    const ErrorCode code = code_of(done);
    if (done || is_retriable(code)) co_return done;
    if (code != ErrorCode::unsupported_version && code != ErrorCode::controller_id_not_registered) {
      fmt::print(stderr, "cairn: controller {} stays registered: {}\n", drain_.broker,
                 to_string(code));
    }
    co_return Result<>{};
  }

  std::vector<std::string> directories() const {
    std::vector<std::string> paths;
    if (const diagnosis::BrokerFacts* broker = facts_.broker(drain_.broker)) {
      for (const diagnosis::DirectoryFacts& directory : broker->directories)
        paths.push_back(directory.path);
    }
    return paths;
  }

  /// Without a cordon the drain still ends, because it also moves the partitions that arrive.
  /// A cordon that may still be in force is a failure.
  Task<Result<>> change_kafka_cordon(ListChange change) {
    if (directories().empty()) co_return Result<>{};
    std::string paths =
        is_whole_broker() ? fmt::format("{}", fmt::join(directories(), ",")) : drain_.directory;
    const Result<> changed =
        co_await change_list(admin_, drain_.broker, "cordoned.log.dirs", change, std::move(paths));
    if (changed || (change == ListChange::subtract && is_retriable(changed.error().code)))
      co_return changed;
    fmt::print(stderr, "cairn: cordoned.log.dirs of broker {} is unchanged: {}\n", drain_.broker,
               printable(changed.error().message()));
    co_return Result<>{};
  }

  const Globals& globals_;
  client::Admin& admin_;
  balance::Drain drain_;
  Facts facts_;
};

Task<int> cancel_decommission(const Globals& globals, const DecommissionArguments& arguments,
                              Decommission& work, bool is_listed) {
  if (!arguments.dry_run) {
    const Result<> cancelled = co_await work.cancel();
    if (!cancelled) co_return report(globals, "cancel the decommission", cancelled.error());
  }
  if (is_listed || work.status().mode == balance::Mode::unavailable) {
    work.announce(fmt::format("{} the decommission of {}",
                              arguments.dry_run ? "would cancel" : "cancelled", work.subject()));
  } else {
    work.announce(
        fmt::format("{} is not being decommissioned; `cairn cluster balance` lists the drains, and "
                    "one of a directory needs --directory",
                    work.subject()));
  }
  if (globals.json)
    print_balance_json(diagnosis::BalanceReport(work.facts()),
                       arguments.dry_run ? "planned" : "cancelled");
  co_return 0;
}

/// Prints the plan. Returns the exit code, or 0 if the decommission can finish.
Task<int> check_decommission(const Globals& globals, const DecommissionArguments& arguments,
                             Decommission& work, const BalanceJob& job) {
  const diagnosis::BalanceReport first = job.plan(work.facts());
  std::vector<std::string> reasons;
  for (const balance::Obstacle& obstacle : first.plan->obstacles) {
    if (!obstacle.is_temporary()) reasons.push_back(printable(describe(obstacle)));
  }
  std::string voter = co_await work.why_voter_stays();
  if (!voter.empty()) reasons.push_back(std::move(voter));
  const Result<std::string> metadata = co_await work.why_metadata_stays();
  if (!metadata) co_return report(globals, "find the metadata directory", metadata.error());
  if (!metadata->empty()) reasons.push_back(*metadata);
  if (globals.json && (arguments.dry_run || !reasons.empty()))
    print_balance_json(first, reasons.empty() ? "planned" : "blocked");
  if (!reasons.empty()) {
    fmt::print(stderr, "cairn: {} cannot be decommissioned, and nothing was changed:\n  {}\n",
               work.subject(), fmt::join(reasons, "\n  "));
    co_return 1;
  }
  if (work.is_whole_broker() && !work.voters().empty() &&
      work.facts().status.quorum->voters.size() <= 3) {
    fmt::print(stderr,
               "cairn: warning: fewer than three voters will remain, so the failure of any stops "
               "the quorum; add one with `cairn cluster add-controller`\n");
  }
  work.announce(brokers_text(first) + moves_text(first));
  if (arguments.dry_run) {
    const char* voter_step = work.voters().empty() ? "" : ", remove it from the voters";
    work.announce(
        fmt::format("would cordon and drain {}{}", work.subject(),
                    work.is_whole_broker() ? fmt::format("{} and unregister it", voter_step) : ""));
  }
  co_return 0;
}

Task<int> decommission(Session& session, Globals globals, DecommissionArguments arguments,
                       survey::Surveyor& surveyor, client::Admin& admin) {
  auto facts = co_await surveyor.survey_balance();
  if (!facts) co_return report(globals, "describe the cluster", facts.error());
  const balance::Drain drain{BrokerId(arguments.id), arguments.directory};
  Decommission work(globals, admin, drain, *std::move(facts));
  const BalanceJob job{.drain = drain,
                       .by_controller = work.is_by_controller(),
                       .bytes_per_second = arguments.bytes_per_second};
  const bool is_listed = work.status().settings.drains.contains(drain);
  if (const std::string why = work.why_unknown(job);
      !why.empty() && !(arguments.cancel && is_listed))
    co_return refuse(why);
  if (arguments.cancel) co_return co_await cancel_decommission(globals, arguments, work, is_listed);
  if (const int code = co_await check_balance_job(globals, admin, work.facts(), job); code != 0)
    co_return code;
  if (const int code = co_await check_decommission(globals, arguments, work, job);
      code != 0 || arguments.dry_run)
    co_return code;
  const Result<> cordoned = co_await work.change_cordon(ListChange::append);
  if (!cordoned) co_return report(globals, "cordon " + work.subject(), cordoned.error());
  auto last = co_await run_balance_job(session, globals, surveyor, admin, job);
  if (!last) co_return last.error();
  work.facts() = *std::move(last);
  work.announce(fmt::format("drained {}", work.subject()));
  const std::string strays = co_await await_no_strays(session, surveyor, admin, drain);
  if (!strays.empty())
    co_return report("decommission " + work.subject(), ErrorCode::invalid_request, strays);
  if (work.is_whole_broker()) {
    // The quorum may have lost a voter during the drain.
    const std::string why = co_await work.why_voter_stays();
    if (!why.empty()) co_return report("remove " + work.subject(), ErrorCode::invalid_request, why);
    const Result<> removed = co_await work.remove_broker();
    if (!removed) co_return report(globals, "remove " + work.subject(), removed.error());
    work.announce(fmt::format(
        "unregistered {}; stop its process, because a restart would add it again", work.subject()));
    if (const Result<> cleaned = co_await work.clean_up(); !cleaned) {
      const int code = report(globals, "clean up after " + work.subject(), cleaned.error());
      fmt::print(stderr, "cairn: {} is unregistered; run the command again to end its cordon\n",
                 work.subject());
      co_return code;
    }
  } else {
    work.announce("it stays cordoned; remove it from log.dirs and restart the broker");
  }
  if (globals.json) print_balance_json(job.plan(work.facts()), "done");
  co_return 0;
}

}  // namespace

void add_cluster_decommission(CLI::App& cluster, Program& program) {
  auto arguments = std::make_shared<DecommissionArguments>();
  auto* command = add_command(
      cluster, "decommission",
      "Move all replicas off a broker, remove it from the voters and unregister it; running it "
      "again resumes",
      "cairn cluster decommission 4\n  cairn cluster decommission 2 --directory /data/b");
  command
      ->add_option("ID", arguments->id, "The node.id of the broker, which may be running or down")
      ->required()
      ->check(not_negative);
  command->add_option("--directory", arguments->directory,
                      "Drain only this log directory, and keep the broker");
  command->add_flag("--cancel", arguments->cancel,
                    "End the drain and the cordon; replicas that have moved stay moved until the "
                    "cluster is balanced");
  command->add_flag("-n,--dry-run", arguments->dry_run,
                    "Check that it can finish and print the moves, and change nothing");
  add_throttle_option(*command, arguments->bytes_per_second);
  add_json(*command, program);
  choose(*command, program, arguments, decommission, [command](const DecommissionArguments& given) {
    if (command->count("--directory") > 0 && !given.directory.starts_with('/')) {
      throw CLI::ValidationError("--directory",
                                 "must be the absolute path of one of the broker's log.dirs");
    }
  });
}

}  // namespace cairn::cli
