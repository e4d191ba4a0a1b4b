// SPDX-License-Identifier: Apache-2.0
// cairn restore: creates topics from a backup, with the same offsets.
#include <cairn/backup_client/restore.hpp>
#include <cairn/config/topic_config.hpp>

#include "backup_commands.hpp"

namespace cairn::cli {
namespace {

struct RestoreArguments {
  BackupLocation location;
  backup::RestoreRequest request;
  std::vector<std::string> configs;
  bool dry_run = false;
};

std::vector<std::string> groups_in(const backup::RestorePlan& plan) {
  std::vector<std::string> names;
  for (const auto* groups : {&plan.groups, &plan.share_groups}) {
    for (const auto& [name, offsets] : *groups) names.push_back(name);
  }
  return names;
}

void print_restore_plan(const backup_client::Restoration& restoration, bool is_dry_run,
                        WallTime now) {
  const backup::PointHeader& header = restoration.point.header;
  const char* verb = restoration.is_resumed ? "continuing the restore of" : "restoring";
  say("{} {}, {}\n", is_dry_run ? "would restore" : verb,
      point_words({header.number, header.time}, now), to_string(header.kind));
  Table table({"TOPIC", "FROM", ">PARTITIONS", ">REPLICAS", ">SIZE"});
  for (const backup::PlannedTopic& topic : restoration.plan.topics) {
    table.add({topic.target, topic.source, fmt::to_string(topic.partitions),
               fmt::to_string(topic.replication_factor),
               human_bytes(static_cast<double>(restoration.bytes.at(topic.source)))});
  }
  if (!table.empty()) say("{}", table.text());
  print_lines("adds", restoration.plan.additions);
}

void print_restoration(const backup_client::Restoration& restoration,
                       const RestoreArguments& arguments) {
  const backup::RestorePlan& plan = restoration.plan;
  const std::vector<std::string> groups = groups_in(plan);
  print_lines("note", plan.notes);
  say("{} {} and the offsets of {}{}{}\n", arguments.dry_run ? "would restore" : "restored",
      counted(std::ssize(plan.topics), "topic"), counted(std::ssize(groups), "group"),
      groups.empty() ? "" : ": ", printable(backup::some_of(groups)));
  for (const std::string& what : plan.unrestored)
    fmt::print(stderr, "cairn: not restored: {}\n", printable(what));
}

void write_restoration(const backup_client::Restoration& restoration, bool is_dry_run,
                       std::uint64_t downloaded) {
  const backup::PointHeader& header = restoration.point.header;
  Json json;
  json.begin_object().field("dry_run", is_dry_run).field("resumed", restoration.is_resumed);
  json.field("cluster_id", header.cluster_id)
      .field("point", static_cast<std::int64_t>(header.number));
  json.field("time", header.time).field("kind", to_string(header.kind));
  json.field("downloaded_bytes", static_cast<std::int64_t>(downloaded)).key("topics").begin_array();
  for (const backup::PlannedTopic& topic : restoration.plan.topics) {
    json.begin_object().field("name", topic.target).field("source", topic.source);
    json.field("partitions", topic.partitions);
    json.field("replication_factor", std::int32_t{topic.replication_factor});
    json.field("bytes", static_cast<std::int64_t>(restoration.bytes.at(topic.source))).end_object();
  }
  write_texts(json.end_array(), "groups", groups_in(restoration.plan));
  write_texts(json, "additions", restoration.plan.additions);
  write_texts(json, "notes", restoration.plan.notes);
  write_texts(json, "not_restored", restoration.plan.unrestored);
  Printer().line(json.end_object().text());
}

const char* remains_after(const backup_client::Restoration& restoration, const Error& error) {
  if (!restoration.has_incomplete_topics) return "No topic was created.";
  if (error.code == ErrorCode::policy_violation)
    return "Another restore may have completed the topics; `cairn doctor` names incomplete ones.";
  return backup_client::is_damage(error)
             ? "Clients cannot use the incomplete topics. Repeat the command if you can repair the "
               "object. Otherwise delete them, and restore another point."
             : "Clients cannot use the incomplete topics. Repeat the command to continue, or "
               "delete them.";
}

runtime::Task<int> run_restore(Session& session, Globals globals, RestoreArguments arguments,
                               backup_client::Clients& target) {
  const auto repository = co_await open_backup(session, arguments.location);
  if (!repository) co_return report_backup(session, "open the backup", repository.error());
  const WallTime now = session.shard.clock().wall();
  Progress progress(globals.errors_go_to_terminal);
  backup_client::RestoreOptions options{
      .request = arguments.request,
      .is_dry_run = arguments.dry_run,
      .on_progress = progress_bar(session, progress, "restoring"),
      .on_wait = [](const std::string& why) { fmt::print(stderr, "cairn: {}\n", why); }};
  backup::RestoreRequest& request = options.request;
  if (!request.at_text.empty()) request.at = parse_backup_time(request.at_text, now).value_or(0);
  for (const auto& [key, value] : read_configs(arguments.configs))
    request.overrides[key] = value.value_or("");
  options.on_planned = [&](const backup_client::Restoration& planned) {
    if (!globals.json) print_restore_plan(planned, arguments.dry_run, now);
  };
  backup_client::Restoration restoration;
  const Result<> restored =
      co_await backup_client::restore(**repository, target, std::move(options), restoration);
  progress.clear();
  if (!restored) {
    report_backup(session, "restore", restored.error());
    fmt::print(stderr, "  {}\n", remains_after(restoration, restored.error()));
    co_return 1;
  }
  if (globals.json)
    write_restoration(restoration, arguments.dry_run, (*repository)->downloaded_pack_bytes());
  if (!globals.json) print_restoration(restoration, arguments);
  co_return restoration.plan.unrestored.empty() ? 0 : exit_incomplete;
}

void check_restore(const RestoreArguments& arguments) {
  const backup::RestoreRequest& request = arguments.request;
  const std::vector<std::string>& topics = request.selection.included;
  if (!request.new_name.empty() && (topics.size() != 1 || topics.front().ends_with('*')))
    throw CLI::ValidationError("--as", "it renames one topic; name exactly one with --topic");
  if (!request.new_name.empty() && !backup::Selection().contains(request.new_name))
    throw CLI::ValidationError("--as", "that is the name of an internal topic");
  for (const std::string& topic : topics) {
    if (!topic.ends_with('*') && !request.selection.contains(topic))
      throw CLI::ValidationError("--topic", topic + " is excluded, or an internal topic");
  }
  if (read_configs(arguments.configs).contains(std::string(config::import_key)))
    throw CLI::ValidationError("--config", "only the restore sets cairn.import");
}

}  // namespace

void add_restore(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<RestoreArguments>();
  backup::RestoreRequest& request = arguments->request;
  auto* command = add_command(
      app, "restore", "Create topics from a backup, with the same offsets and their groups",
      "cairn restore s3://bucket/prefix\n"
      "  cairn restore s3://bucket/prefix --topic orders --at '10 minutes ago' --as orders-before");
  add_location(*command, arguments->location);
  add_selection(*command, request.selection.included, request.selection.excluded, "Restore");
  command->add_option("--as", request.new_name, "Restore the one --topic under this name")
      ->check(
          [](const std::string& name) { return name.empty() ? "expected a topic's name" : ""; });
  auto* at = command
                 ->add_option("--at", request.at_text,
                              "Take the newest point up to this time, such as '10 minutes ago' or "
                              "'2027-01-31 12:00' (UTC unless it has a zone)")
                 ->check(check_backup_time);
  command->add_option("--point", request.point, "Take the point with this number")
      ->check(positive)
      ->excludes(at);
  command->add_flag("--inexact", request.takes_inexact, "Also take a point that is not exact");
  command->add_option("--advance", request.advance, "End each log this many offsets later")
      ->check(CLI::Range(
          std::int64_t{0},
          std::int64_t{10'000'000'000}));  // librdkafka fails on a longer run of empty batches
  command
      ->add_option("-r,--replication-factor", request.replication_factor,
                   "Replicas of each partition; by default the source's, at most one per broker")
      ->check(positive);
  command->add_option("-c,--config", arguments->configs, "Set key=value on each topic; repeatable")
      ->check(key_value);
  command->add_flag("--extend-retention", request.extends_retention,
                    "Raise retention.ms on the topics whose restored records it would delete");
  command->add_flag("--allow-expired", request.allows_expired,
                    "Go on although retention will delete restored records");
  command->add_flag("--skip-space-check", request.skips_space_check,
                    "Begin although the estimated size exceeds the brokers' free space");
  command->add_flag("--skip-existing", request.skips_existing, "Leave out topics that exist");
  command->add_flag(
      "--add-settings", request.changes_used_cluster,
      "Add cluster-wide settings, ACLs, quotas and users although the cluster has topics");
  command->add_flag("--skip-active-groups", request.skips_active_groups,
                    "Leave out the offsets of groups that have members");
  add_cluster_choice(*command, arguments->location);
  add_store_time(*command, arguments->location);
  command->add_flag("-n,--dry-run", arguments->dry_run, "Check and print the plan; change nothing");
  add_json(*command, program);
  choose(*command, program, arguments, run_restore, [&program](const RestoreArguments& given) {
    check_restore(given);
    program.explains_itself = true;
  });
}

}  // namespace cairn::cli
