// SPDX-License-Identifier: Apache-2.0
// cairn topic trim
#include <algorithm>

#include <cairn/config/protected_topics.hpp>
#include <cairn/survey/protection.hpp>

#include "core/confirmation.hpp"
#include "core/shared_logic.hpp"
#include "records/positions.hpp"
#include "topic_commands.hpp"
#include "undated_records.hpp"

namespace cairn::cli {
namespace {

using client::Admin;
using runtime::Task;

struct TrimArguments {
  std::string topic;
  std::vector<std::int32_t> partitions;
  std::string before;
  bool dry_run = false;
  bool is_confirmed = false;
};

struct Trim {
  Offset from, to, end;
};
using Trims = std::map<TopicPartition, Trim>;

/// The brokers allow all of this, but `cairn topic delete` would not do it without a warning.
Task<Result<client::Partitions>> partitions_to_trim(Admin& admin, const TrimArguments& arguments) {
  const std::string& name = arguments.topic;
  const std::vector<std::string> names = {name};
  CO_TRY(const auto topics, co_await admin.describe_topics(names));
  const client::TopicMetadata& topic = topics.front();
  if (topic.error != ErrorCode::none) co_return fail(topic.error, "the topic cannot be described");
  if (survey::is_internal(topic))
    co_return fail(ErrorCode::policy_violation,
                   "the cluster needs the records of an internal topic");
  CO_TRY(const ProtectedTopics entries, co_await survey::find_protected_topics(admin));
  if (!entries) {
    fmt::print(stderr,
               "cairn: warning: the topic may be protected; checking that needs DescribeConfigs "
               "on the cluster\n");
  }
  if (const auto entry = entries ? config::protecting_entry(*entries, name) : std::nullopt) {
    co_return fail(
        ErrorCode::policy_violation, "the topic is protected",
        "the topic is protected; first run `cairn topic unprotect " + shell_word(*entry) + "`");
  }
  const std::vector<std::string> keys = {"cleanup.policy"};
  const auto policy = co_await admin.describe_configs(client::ResourceKind::topic, name, keys);
  if (policy && !policy->empty() && policy->front().value == "compact") {
    co_return fail(ErrorCode::policy_violation,
                   "its cleanup.policy lacks delete; set it to compact,delete for the trim");
  }
  client::Partitions partitions;
  for (const std::int32_t index : arguments.partitions) {
    partitions.push_back({name, PartitionIndex(index)});
    if (index < std::ssize(topic.partitions)) continue;
    co_return invalid(fmt::format("it has no partition {}: it has {}, numbered from 0", index,
                                  counted(std::ssize(topic.partitions), "partition")));
  }
  if (!partitions.empty()) co_return partitions;
  for (const auto& partition : topic.partitions) partitions.push_back({name, partition.index});
  co_return partitions;
}

/// Returns where the records without a timestamp begin that a trim by time would delete.
Task<Result<std::map<TopicPartition, Offset>>> find_undated(Session& session, Admin& admin,
                                                            const Trims& trims) {
  client::Partitions partitions;
  for (const auto& [partition, trim] : trims) {
    if (trim.to > trim.from) partitions.push_back(partition);
  }
  std::map<TopicPartition, Offset> undated;
  if (partitions.empty()) co_return undated;
  const ResetGoal any_time{.to = {StartPoint::Kind::time, 0}};
  CO_TRY(const auto first_dated, co_await reset_targets(admin, partitions, {}, any_time));
  std::map<TopicPartition, OffsetRange> ranges;
  for (const auto& [partition, first] : first_dated) {
    const Trim& trim = trims.at(partition);
    if (first.offset >= trim.to) undated[partition] = trim.from;
    if (first.offset < trim.to) ranges[partition] = {trim.from, trim.to};
  }
  client::ConsumerOptions options;
  options.fetch_max_bytes = 256 << 10;  // a quota may apply
  options.max_partition_fetch_bytes = 16 << 10;
  client::Consumer consumer(session.shard, session.network, admin.cluster().options(), options);
  auto found = co_await find_undated_ends(consumer, std::move(ranges));
  static_cast<void>(co_await consumer.close());
  if (code_of(found) == ErrorCode::topic_authorization_failed) {
    co_return fail(ErrorCode::topic_authorization_failed,
                   "a trim by time needs Read on the topic, to keep new records that have no "
                   "timestamp; grant it, or give --before an offset");
  }
  if (found) found->merge(undated);
  co_return found;
}

Task<Result<>> spare_undated(Session& session, Admin& admin, Trims& trims) {
  CO_TRY(const auto undated, co_await find_undated(session, admin, trims));
  for (const auto& [partition, first] : undated) {
    fmt::print(stderr,
               "cairn: warning: {} keeps the offsets {} to {}, because records there have no "
               "timestamp; to delete them, give --before an offset\n",
               partition, first, trims.at(partition).to - 1);
    trims.at(partition).to = first;
  }
  co_return Result<>();
}

Task<Result<Trims>> plan_trims(Session& session, Admin& admin, const TrimArguments& arguments) {
  using Kind = StartPoint::Kind;
  const WallTime now = session.shard.clock().wall();
  CO_TRY(const StartPoint before, parse_start_point(arguments.before, now));
  CO_TRY(const auto partitions, co_await partitions_to_trim(admin, arguments));
  const ResetGoal to_start, to_end{.to = {Kind::end}}, to_target{.to = before};
  CO_TRY(const auto starts, co_await reset_targets(admin, partitions, {}, to_start));
  CO_TRY(const auto targets, co_await reset_targets(admin, partitions, {}, to_target));
  CO_TRY(const auto ends, co_await reset_targets(admin, partitions, {}, to_end));
  Trims trims;
  for (const auto& [partition, target] : targets) {
    const Offset end = ends.at(partition).offset;
    if (before.kind == Kind::offset && Offset(before.number) > target.offset) {
      co_return fail(ErrorCode::offset_out_of_range, "the offset lies beyond the end",
                     fmt::format("{} ends at offset {}; choose partitions with --partition, or "
                                 "delete all records with --before end",
                                 partition, end));
    }
    trims[partition] = {starts.at(partition).offset, target.offset, end};
  }
  if (before.kind == Kind::time) {
    CO_TRY(co_await spare_undated(session, admin, trims));
  }
  co_return trims;
}

void print_trims(const Globals& globals, const Trims& trims) {
  Table table({"TOPIC", ">PARTITION", ">OLD START", ">NEW START", ">DELETED", ">REMAINING"});
  for (const auto& [partition, trim] : trims) {
    table.add({partition.topic, fmt::format("{}", partition.partition),
               fmt::format("{}", trim.from), fmt::format("{}", trim.to),
               fmt::to_string(trim.to - trim.from), fmt::to_string(trim.end - trim.to)});
  }
  const Printer out(globals.json ? table.json() + '\n' : table.text());
}

/// A broker trims the partitions of a request in turn, so one with thousands would time out.
Task<std::map<TopicPartition, Result<Offset>>> delete_in_pieces(
    Admin& admin, std::map<TopicPartition, Offset> before) {
  constexpr std::size_t partitions_per_request = 100;
  std::map<TopicPartition, Result<Offset>> results;
  Result<> responded;
  while (!before.empty()) {
    std::map<TopicPartition, Offset> some;
    while (!before.empty() && some.size() < partitions_per_request)
      some.insert(before.extract(before.begin()));
    if (responded) {
      auto trimmed = co_await admin.delete_records(some);
      if (trimmed) results.merge(*trimmed);
      if (!trimmed) responded = std::unexpected(trimmed.error());
    }
    for (const auto& [partition, offset] : some) {
      if (!responded) results.emplace(partition, std::unexpected(responded.error()));
    }
  }
  co_return results;
}

/// Leaves in `trims` those that were carried out. Returns the exit code.
Task<int> apply_trims(Admin& admin, Trims& trims) {
  std::map<TopicPartition, Offset> before;
  for (const auto& [partition, trim] : trims) {
    if (trim.to > trim.from) before[partition] = trim.to;
  }
  const auto results = co_await delete_in_pieces(admin, std::move(before));
  int code = 0;
  for (const auto& [partition, start] : results) {
    if (start) continue;
    trims.erase(partition);
    const ErrorCode error = start.error().code;
    code = report(fmt::format("trim {}", partition), error,
                  error == ErrorCode::policy_violation
                      ? "its cleanup.policy lacks delete; set it to compact,delete for the trim"
                  : is_retriable(error)
                      ? "the records may have been deleted; see `cairn topic describe`, and repeat "
                        "the command"
                      : start.error().message());
  }
  co_return code;
}

Task<int> trim_topic(Session& session, Globals globals, TrimArguments arguments, Admin& admin) {
  auto trims = co_await plan_trims(session, admin, arguments);
  if (!trims) co_return report(globals, "trim topic " + arguments.topic, trims.error());
  std::int64_t records = 0;
  for (const auto& [partition, trim] : *trims) records += trim.to - trim.from;
  int code = 0;
  if (!arguments.dry_run && records > 0) {
    std::string what = fmt::format("{} of topic {} at {}", counted(records, "record"),
                                   arguments.topic, globals.bootstrap);
    bool is_confirmed = arguments.is_confirmed;
    if (!is_confirmed) is_confirmed = co_await confirm_deletion(session, std::move(what));
    if (!is_confirmed) co_return report_stopped("any record was deleted");
    code = co_await apply_trims(admin, *trims);
  }
  if (!trims->empty() || globals.json) print_trims(globals, *trims);
  if (arguments.dry_run) fmt::print(stderr, "dry run: no record was deleted\n");
  co_return code;
}

}  // namespace

void add_topic_trim(CLI::App& topic, Program& program) {
  auto arguments = std::make_shared<TrimArguments>();
  auto* command =
      add_command(topic, "trim", "Delete the oldest records of a topic, or all of them",
                  "cairn topic trim orders --before -7d\n  cairn topic trim orders --before end");
  command->add_option("TOPIC", arguments->topic, "Topic name")->required();
  command
      ->add_option("--before", arguments->before,
                   fmt::format("Delete the records of each partition before this position: {}",
                               position_forms))
      ->check(check_position);
  command
      ->add_option("-p,--partition", arguments->partitions,
                   "Trim only these partitions, such as 0 or 0,2; repeatable; default: all")
      ->delimiter(',')
      ->check(not_negative);
  command->add_flag("--dry-run", arguments->dry_run, "Print what would be deleted");
  command->add_flag("-y,--yes", arguments->is_confirmed, "Do not ask on a terminal");
  add_json(*command, program);
  choose(*command, program, arguments, trim_topic, [&program](const TrimArguments& given) {
    if (given.before.empty()) throw CLI::RequiredError("--before");
    // The time that the user takes to reply is not a delay of the cluster.
    program.explains_itself = true;
  });
}

}  // namespace cairn::cli
