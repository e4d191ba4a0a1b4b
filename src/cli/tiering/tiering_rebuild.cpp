// SPDX-License-Identifier: Apache-2.0
// cairn tiering rebuild: restores __remote_log_metadata from the manifests in the store.
#include <algorithm>

#include <cairn/config/remote_storage.hpp>
#include <cairn/survey/surveyor.hpp>

#include "broker_views.hpp"
#include "core/output.hpp"
#include "tiering_commands.hpp"

namespace cairn::cli {
namespace {

struct RebuildArguments {
  bool replace = false;
  bool dry_run = false;
};

struct RebuildPlan {
  std::vector<std::string> topics = {};
  std::int64_t offline = 0;  // partitions of __remote_log_metadata
  TopicId metadata_id = {};
  std::map<TopicId, std::int64_t> partitions = {};  // the highest count that a broker has reported
  std::map<BrokerId, std::string> store_errors = {};
};

/// As each partition's leader has last reported it. A partition without a report has an error.
using RebuildReports = std::map<TopicPartition, status::TieredPartition>;

runtime::Task<Result<RebuildPlan>> plan_rebuild(client::Admin& admin) {
  CO_TRY(const StoreReports reports, co_await query_stores(admin));
  RebuildPlan plan;
  for (const auto& [id, error] : reports.failed_queries) {
    plan.store_errors[id] =
        fmt::format("broker {} does not report on its store: {}", id, error.message());
  }
  for (const auto& [id, store] : reports.stores) {
    if (!store.error.empty())
      plan.store_errors[id] = fmt::format("the store fails on broker {}: {}", id, store.error);
    if (store.other_owner.empty()) continue;
    co_return invalid(
        fmt::format("the store belongs to another copy of this cluster ({}), and only its owner "
                    "can rebuild; see "
                    "`cairn tiering claim --dry-run`",
                    store.other_owner));
  }
  CO_TRY(const std::vector<client::TopicMetadata> topics, co_await admin.list_topics());
  std::vector<std::string> names, keys(1, "remote.storage.enable");
  for (const client::TopicMetadata& topic : topics) {
    names.push_back(topic.name);
    if (topic.name != config::remote_metadata_topic) continue;
    plan.metadata_id = topic.id;
    plan.offline =
        std::ranges::count(topic.partitions, no_broker, &client::PartitionMetadata::leader);
  }
  if (plan.offline > 0) {
    std::string name(config::remote_metadata_topic);
    CO_TRY(plan.offline, co_await count_offline_partitions(admin.cluster(), std::move(name)));
  }
  KnownTopics known = co_await topics_on_any_broker(admin.cluster());
  // Only this request fails if the user may not read a topic's settings.
  if (!names.empty()) {
    CO_TRY(const auto settings, co_await admin.describe_topic_configs(names, keys));
    for (const auto& [name, entries] : settings) {
      const auto found = std::ranges::find(entries, keys.front(), &client::ConfigEntry::name);
      if (found != entries.end() && found->value == "true") known.tiered.insert(name);
    }
  }
  plan.topics.assign(known.tiered.begin(), known.tiered.end());
  plan.partitions = std::move(known.partitions);
  co_return plan;
}

/// The brokers create the topic again when they next need it.
runtime::Task<Result<>> replace_metadata_topic(client::Admin& admin, TopicId id) {
  CO_TRY(co_await set_tiering_order(admin, config::remote_replace_key, id.text()));
  std::vector<std::string> names(1, std::string(config::remote_metadata_topic));
  const auto deleted = co_await admin.delete_topics(std::move(names));
  const Result<> withdrawn =
      co_await set_tiering_order(admin, config::remote_replace_key, std::nullopt);
  if (!deleted) co_return std::unexpected(deleted.error());
  for (const client::Answered& one : *deleted) {
    if (one.error != ErrorCode::none)
      co_return fail(one.error, "the deletion was rejected", one.message);
  }
  co_return withdrawn;
}

bool is_rebuilt(const status::TieredPartition& one, std::string_view order) {
  return one.rebuild_order == order && one.rebuild_error.empty();
}

/// Makes the topic a problem, so that it is described again. Every topic has the partition 0.
void note_undescribed(const client::TopicMetadata& topic, std::string_view order,
                      RebuildReports& reports) {
  const std::string reason =
      topic.error == ErrorCode::none ? "it has no partitions" : to_string(topic.error);
  auto one = reports.try_emplace({topic.name, PartitionIndex(0)}).first;
  for (; one != reports.end() && one->first.topic == topic.name; ++one) {
    if (order.empty() || !is_rebuilt(one->second, order))
      one->second.rebuild_error = "the topic cannot be described: " + reason;
  }
}

/// A topic has fewer partitions than planned if it was created again, or if the broker lags.
void adjust_partitions(const RebuildPlan& plan, const client::TopicMetadata& topic,
                       std::string_view order, RebuildReports& reports) {
  const auto planned = plan.partitions.find(topic.id);
  const std::int64_t described = std::ssize(topic.partitions);
  const std::int64_t count =
      std::max(described, planned == plan.partitions.end() ? 0 : planned->second);
  std::erase_if(reports, [&](const auto& one) {
    return one.first.topic == topic.name && one.first.partition.value() >= count;
  });
  for (auto index = static_cast<std::int32_t>(described); index < count; ++index) {
    status::TieredPartition& known = reports[{topic.name, PartitionIndex(index)}];
    if (order.empty() || !is_rebuilt(known, order))
      known.rebuild_error = "a broker's metadata lacks the partition";
  }
}

/// Keeps the reports of the partitions that are done, because their leaders may change.
runtime::Task<Result<>> update_reports(client::Admin& admin, const RebuildPlan& plan,
                                       std::vector<std::string> names, std::string order,
                                       RebuildReports& reports) {
  if (names.empty()) co_return Result<>();
  CO_TRY(const auto topics, co_await admin.describe_topics(std::move(names)));
  for (const client::TopicMetadata& topic : topics) {
    if (topic.error == ErrorCode::unknown_topic_or_partition) {
      const bool is_gone = co_await is_unknown_to_all_brokers(admin.cluster(), topic.name);
      if (is_gone) {
        std::erase_if(reports, [&](const auto& one) { return one.first.topic == topic.name; });
        continue;
      }
    }
    if (topic.partitions.empty()) {
      if (topic.error != ErrorCode::none && !is_retriable(topic.error)) {
        co_return fail(topic.error, "a tiered topic cannot be described",
                       fmt::format("the topic {} cannot be described", topic.name));
      }
      note_undescribed(topic, order, reports);
      continue;
    }
    adjust_partitions(plan, topic, order, reports);
    auto tiers = co_await survey::query_tiers(admin.cluster(), topic);
    for (const client::PartitionMetadata& partition : topic.partitions) {
      status::TieredPartition& known = reports[{topic.name, partition.index}];
      if (is_rebuilt(known, order) && !order.empty()) continue;
      known = std::move(tiers[partition.index]);
      if (plan.store_errors.contains(partition.leader))
        known.error = plan.store_errors.at(partition.leader);
      if (known.rebuild_order != order || order.empty()) known.rebuild_error.clear();
      if (known.restored_segments >= 0) continue;
      known.rebuild_error = partition.leader == no_broker
                                ? "the partition has no leader"
                                : "its leader does not respond, does not have it as tiered, or is "
                                  "not Cairn 0.4.0 or later";
    }
  }
  co_return Result<>();
}

/// Fails with reassignment_in_progress if a second command has replaced or removed the order.
runtime::Task<Result<>> check_order(client::Admin& admin, std::string order) {
  std::vector<std::string> keys(1, std::string(config::remote_rebuild_key));
  CO_TRY(const auto entries,
         co_await admin.describe_configs(client::ResourceKind::broker, "", std::move(keys)));
  if (!entries.empty() && entries.front().value == order) co_return Result<>();
  const bool is_set = co_await is_set_on_any_broker(admin.cluster(),
                                                    std::string(config::remote_rebuild_key), order);
  if (is_set) co_return Result<>();
  co_return fail(ErrorCode::reassignment_in_progress,
                 "another `cairn tiering rebuild` has taken over; repeat this one after it");
}

/// Waits for as long as a leader is at work, and a little longer for those that fail.
runtime::Task<Result<RebuildReports>> follow_rebuild(Session& session, const Globals& globals,
                                                     client::Admin& admin, const RebuildPlan& plan,
                                                     std::string order) {
  const Duration retry_time = duration_of(globals.has_timeout ? globals.timeout_seconds : 45);
  runtime::Clock& clock = session.shard.clock();
  Progress progress(globals.errors_go_to_terminal);
  RebuildReports reports;
  std::vector<std::string> topics = plan.topics;
  for (const Instant began = clock.now(), deadline = began + retry_time;;) {
    CO_TRY(co_await update_reports(admin, plan, topics, order, reports));
    topics.clear();
    std::int64_t left = 0, failing = 0;
    for (const auto& [id, one] : reports) {
      if (is_rebuilt(one, order)) continue;
      ++left;
      failing += one.rebuild_error.empty() ? 0 : 1;
      if (topics.empty() || topics.back() != id.topic) topics.push_back(id.topic);
    }
    if (left == 0 || (left == failing && clock.now() >= deadline)) co_return reports;
    if (clock.now() > began + std::chrono::seconds(5)) {  // a broker knows the order by then
      CO_TRY(co_await check_order(admin, order));
    }
    progress.show(clock.now(), fmt::format("{} left", counted(left, "partition")));
    if (co_await session.stop.wait_until(clock, clock.now() + std::chrono::milliseconds(250)))
      co_return fail(ErrorCode::request_timed_out, "stopped; the same command continues");
  }
}

std::string rebuild_problem(const status::TieredPartition& one, bool is_planned) {
  if (!one.rebuild_error.empty()) return one.rebuild_error;
  if (one.unlisted_from != no_offset) {
    return fmt::format("the offsets {} to {} {}", one.unlisted_from, one.unlisted_to - 1,
                       is_planned ? "are not listed" : "have no manifest in the store");
  }
  if (!is_planned) return "";  // the leader has just read the store and the list
  if (!one.error.empty()) return one.error;
  return one.is_counted ? "" : "its leader has not read the remote log metadata yet";
}

/// Returns the exit code.
int print_rebuild(const Globals& globals, const RebuildReports& reports, bool is_planned) {
  Table table({"PARTITION", ">RESTORED", "PROBLEM"});
  Json partitions;
  partitions.begin_array();
  std::int64_t restored = 0, problems = 0;
  for (const auto& [id, one] : reports) {
    const std::int64_t count = is_planned ? 0 : std::max<std::int64_t>(one.restored_segments, 0);
    const std::string problem = rebuild_problem(one, is_planned);
    restored += count;
    problems += problem.empty() ? 0 : 1;
    partitions.begin_object().field("topic", id.topic).field("partition", id.partition.value());
    partitions.field("restored_segments", count).field("problem", problem).end_object();
    if (count > 0 || !problem.empty())
      table.add({fmt::format("{}", id), human_count(count), problem.empty() ? "-" : problem});
  }
  const bool has_failed = problems > 0 && !is_planned;
  if (globals.json) {
    Json json;
    json.begin_object().field("result", is_planned   ? "planned"
                                        : has_failed ? "incomplete"
                                                     : "done");
    Printer().line(json.key("partitions").raw(partitions.end_array().text()).end_object().text());
    return has_failed ? 1 : 0;
  }
  if (!table.empty()) say("{}\n", table.text());
  say("{} {}; {} of them with a problem\n",
      is_planned ? "the rebuild would search the store for"
                 : fmt::format("restored {} of", counted(restored, "segment")),
      counted(std::ssize(reports), "tiered partition"),
      problems == 0 ? "none" : human_count(problems));
  if (has_failed) {
    fmt::print(
        stderr,
        "cairn: correct these problems and run the command again; records without a manifest "
        "need their objects restored, or DeleteRecords to skip them\n");
  }
  return has_failed ? 1 : 0;
}

runtime::Task<int> rebuild_metadata(Session& session, Globals globals, RebuildArguments arguments,
                                    client::Admin& admin) {
  const Result<RebuildPlan> plan = co_await plan_rebuild(admin);
  if (!plan) co_return report(globals, "plan the rebuild", plan.error());
  if (plan->offline > 0 && !arguments.replace) {
    co_return report(
        "rebuild the remote log metadata", ErrorCode::leader_not_available,
        fmt::format("{} has {} without a leader; start their brokers, or add --replace "
                    "if their disks are lost",
                    config::remote_metadata_topic, counted(plan->offline, "partition")));
  }
  if (plan->offline > 0 && !plan->store_errors.empty()) {
    co_return report("replace the metadata topic", ErrorCode::kafka_storage_error,
                     fmt::format("only a working store can restore it, and {}",
                                 plan->store_errors.begin()->second));
  }
  if (plan->offline > 0 && !globals.json)
    say("{} {}\n", arguments.dry_run ? "would replace" : "replacing",
        config::remote_metadata_topic);
  if (arguments.dry_run) {
    RebuildReports reports;
    const Result<> known = co_await update_reports(admin, *plan, plan->topics, "", reports);
    if (!known) co_return report(globals, "describe the tiered topics", known.error());
    co_return print_rebuild(globals, reports, /*is_planned=*/true);
  }
  if (plan->offline > 0) {
    const Result<> replaced = co_await replace_metadata_topic(admin, plan->metadata_id);
    if (!replaced) co_return report(globals, "replace the metadata topic", replaced.error());
  }
  const std::string order = Uuid::random(session.shard.random()).text();
  const Result<> ordered = co_await set_tiering_order(admin, config::remote_rebuild_key, order);
  if (!ordered) co_return report(globals, "start the rebuild", ordered.error());
  const auto reports = co_await follow_rebuild(session, globals, admin, *plan, order);
  // An order that stays only makes each new leader search the store once.
  if (code_of(reports) != ErrorCode::reassignment_in_progress)
    (void)co_await set_tiering_order(admin, config::remote_rebuild_key, std::nullopt);
  if (!reports) co_return report(globals, "follow the rebuild", reports.error());
  co_return print_rebuild(globals, *reports, /*is_planned=*/false);
}

}  // namespace

void add_tiering_rebuild(CLI::App& tiering, Program& program) {
  auto arguments = std::make_shared<RebuildArguments>();
  auto* command = add_command(tiering, "rebuild",
                              "Restore lost entries of __remote_log_metadata from the manifests in "
                              "the store",
                              "cairn tiering rebuild");
  command->add_flag("--replace", arguments->replace,
                    "If partitions of that topic have no leader, delete it and create it again");
  command->add_flag("-n,--dry-run", arguments->dry_run,
                    "Print the records that are not listed, and change nothing");
  add_json(*command, program);
  choose(*command, program, arguments, rebuild_metadata);
}

}  // namespace cairn::cli
