// SPDX-License-Identifier: Apache-2.0
// The changes that the console can make. Each has a preview, which changes nothing and returns the
// equivalent cairn command.
#include <cairn/base/display.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/client/share_admin.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>
#include <cairn/survey/group_reset.hpp>

#include "api.hpp"

namespace cairn::console {
namespace {

struct Change {
  bool is_preview;
  std::string command = {};
  client::CommittedOffsets from = {}, to = {};

  /// Options have the form --name=value, and positional words follow "--" if one could pass for an
  /// option, so that no name changes the meaning of the command.
  void add_option(std::string_view name, std::string_view value) {
    // After a bare --name=, the command would take the next word as the value.
    command += fmt::format(" --{}{}{}", name, value.empty() ? " " : "=", shell_word(value));
  }
  void add_words(const std::vector<std::string>& words) {
    if (std::ranges::any_of(words, [](const std::string& word) { return word.starts_with('-'); }))
      command += " --";
    for (const std::string& word : words) command += " " + shell_word(word);
  }

  http::Response conclude(Workspace& workspace, std::string_view planned,
                          std::string_view done) const {
    constexpr std::size_t most_offsets = 1'000;
    if (!is_preview) workspace.invalidate();
    Json json;
    json.begin_object()
        .field("applied", !is_preview)
        .field("command", command)
        .field("message", is_preview ? planned : done);
    json.key("offsets").begin_array();
    std::size_t written = 0;
    for (const auto& [partition, target] : to) {
      if (++written > most_offsets) break;
      json.begin_object()
          .field("topic", partition.topic)
          .field("partition", partition.partition.value());
      write_exact(json, "from", from.contains(partition) ? from.at(partition).offset : no_offset);
      write_exact(json, "to", target.offset);
      json.end_object();
    }
    return finish(json.end_array());
  }
};

Result<> outcome_of(const client::Answered& result) {
  if (result.error == ErrorCode::none) return {};
  return fail(result.error, "the broker rejected the change", result.message);
}

/// Brokers learn of a change one after the other, and the next survey may query any of them.
Task<> wait_for_metadata_spread(Call call, const Change& change) {
  if (!change.is_preview)
    co_await call.workspace.shard().clock().sleep_for(std::chrono::milliseconds(100));
}

Task<Result<client::Delivered>> deliver(Workspace& workspace, client::ProducerRecord record) {
  constexpr std::chrono::seconds timeout(8);
  client::ProducerOptions options;
  options.linger = Duration::zero();
  options.max_block = options.delivery_timeout = timeout;
  client::Producer producer(workspace.shard(), workspace.network(),
                            workspace.admin().cluster().options(), options);
  const Result<client::Delivery> taken = co_await producer.send(record);
  Result<client::Delivered> delivered = std::unexpected(taken ? Error() : taken.error());
  if (taken) delivered = co_await taken->wait();
  static_cast<void>(co_await producer.close(workspace.shard().clock().now() + timeout));
  co_return delivered;
}

Task<Result<>> commit_reset(Workspace& workspace, const diagnosis::GroupFacts& group,
                            client::CommittedOffsets targets) {
  if (group.type != "share")
    co_return co_await survey::apply_reset(workspace.admin(), group.id(), std::move(targets));
  client::ShareAdmin admin(workspace.shard(), workspace.network(),
                           workspace.admin().cluster().options());
  const Result<> altered = co_await survey::apply_reset(admin, group.id(), std::move(targets));
  co_await admin.stop();
  co_return altered;
}

/// Reads the arguments to and at.
survey::StartPoint read_target(Arguments& arguments, Change& change) {
  using enum survey::StartPoint::Kind;
  const std::size_t choice = arguments.choice("to", {"", "earliest", "latest", "offset", "time"});
  if (choice == 0) arguments.reject("to is required");
  if (choice <= 2) {
    static_cast<void>(arguments.optional("at"));
    change.add_option("to", choice == 1 ? "beginning" : "end");
    return {.kind = choice == 1 ? beginning : end};
  }
  const std::int64_t at = arguments.required_integer("at", 0, INT64_MAX);
  change.add_option("to", fmt::format("{}{}", choice == 3 ? "" : "@", at));
  return {.kind = choice == 3 ? offset : time, .number = at};
}

}  // namespace

Reply create_topic(Call call) {
  Arguments& arguments = call.arguments;
  Change change{arguments.flag("preview"), "cairn topic create"};
  client::NewTopic topic;
  topic.name = arguments.required("name");
  topic.partitions = static_cast<std::int32_t>(arguments.integer("partitions", 1).value_or(-1));
  topic.replication_factor =
      static_cast<std::int16_t>(arguments.integer("replication_factor", 1, INT16_MAX).value_or(-1));
  if (topic.partitions > 0) change.add_option("partitions", fmt::format("{}", topic.partitions));
  if (topic.replication_factor > 0)
    change.add_option("replicas", fmt::format("{}", topic.replication_factor));
  const Arguments::Pairs configs = arguments.pairs("configs");
  for (const auto& [key, value] : configs) {
    topic.configs[key] = value;
    change.add_option("config", key + "=" + value.value_or(""));
  }
  change.add_words({topic.name});
  CO_TRY(arguments.check());
  const auto effect =
      change.is_preview ? client::Admin::Effect::validate_only : client::Admin::Effect::real;
  std::vector<client::NewTopic> topics = {topic};
  CO_TRY(const auto results,
         co_await call.workspace.admin().create_topics(std::move(topics), effect));
  for (const client::Answered& result : results) {
    CO_TRY(outcome_of(result));
  }
  co_await wait_for_metadata_spread(call, change);
  co_return change.conclude(call.workspace, fmt::format("Creates the topic {}.", topic.name),
                            fmt::format("Created the topic {}.", topic.name));
}

Reply configure_topic(Call call) {
  constexpr std::int8_t set = 0, remove = 1;
  Change change{call.arguments.flag("preview"), "cairn topic alter"};
  protocol::IncrementalAlterConfigsRequest request{.validate_only = change.is_preview};
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(client::ResourceKind::topic);
  const std::string name = resource.resource_name = call.arguments.required("name");
  const Arguments::Pairs configs = call.arguments.pairs("configs");
  if (configs.empty()) call.arguments.reject("configs must name at least one key");
  for (const auto& [key, value] : configs) {
    resource.configs.push_back(
        {.name = key, .config_operation = value ? set : remove, .value = value});
    change.add_option(value ? "config" : "unset", value ? key + "=" + *value : key);
  }
  change.add_words({name});
  CO_TRY(call.arguments.check());
  client::Cluster& cluster = call.workspace.admin().cluster();
  CO_TRY(const auto response,
         co_await cluster.call_any(std::move(request), cluster.api_deadline()));
  for (const auto& one : response.responses) {
    CO_TRY(
        outcome_of({name, one.error_code, one.error_message.value_or(to_string(one.error_code))}));
  }
  co_await wait_for_metadata_spread(call, change);
  co_return change.conclude(call.workspace, fmt::format("Changes the configuration of {}.", name),
                            fmt::format("Changed the configuration of {}.", name));
}

Reply delete_topic(Call call) {
  Change change{call.arguments.flag("preview"), "cairn topic delete"};
  const std::string name = call.arguments.required("name");
  std::vector<std::string> names = {name};
  change.add_words(names);
  CO_TRY(call.arguments.check());
  CO_TRY(const auto topic, co_await describe_topic(call.workspace, name));
  if (topic.internal) {
    co_return fail(ErrorCode::invalid_request, "the console does not delete internal topics",
                   fmt::format("{} holds the state of all groups or transactions, so the console "
                               "does not delete it",
                               name));
  }
  if (!change.is_preview) {
    CO_TRY(const auto results, co_await call.workspace.admin().delete_topics(std::move(names)));
    for (const client::Answered& result : results) {
      CO_TRY(outcome_of(result));
    }
  }
  co_await wait_for_metadata_spread(call, change);
  co_return change.conclude(call.workspace,
                            fmt::format("Deletes the topic {} and all its records.", name),
                            fmt::format("Deleted the topic {}.", name));
}

Reply produce_record(Call call) {
  Arguments& arguments = call.arguments;
  Change change{arguments.flag("preview")};
  const std::string topic = arguments.required("topic");
  const auto key = arguments.optional("key"), value = arguments.optional("value");
  const auto partition = arguments.integer("partition");
  const Arguments::Pairs named = arguments.pairs("headers");
  for (const auto& [name, content] : named) {
    if (name.contains('=')) arguments.reject("a header's name must not contain '='");
  }
  CO_TRY(arguments.check());
  const auto bytes_of = [](const std::optional<std::string>& text) {
    return text ? record::OptionalBytes(as_bytes(*text)) : std::nullopt;
  };
  // A shell word cannot hold a zero byte, so that delimiter never splits the value.
  change.command = fmt::format(R"(printf '%s\0' {} | cairn produce --raw --delimiter='\0'{})",
                               shell_word(value.value_or("")), value ? "" : " --null");
  if (key) change.add_option("key", *key);
  if (partition) change.add_option("partition", fmt::format("{}", *partition));
  std::vector<record::Header> headers;
  for (const auto& [name, content] : named) {
    headers.push_back({name, bytes_of(content)});
    change.add_option("header", name + "=" + content.value_or(""));
  }
  change.add_words({topic});
  if (change.command.contains('\0'))
    co_return invalid("a record with a zero byte cannot be produced here: use cairn produce --raw");
  // The producer would create a missing topic.
  CO_TRY(const auto described, co_await describe_topic(call.workspace, topic));
  if (partition >= std::ssize(described.partitions))
    co_return not_found(ErrorCode::unknown_topic_or_partition, "partition",
                        fmt::format("{}-{}", topic, *partition));
  if (change.is_preview)
    co_return change.conclude(call.workspace, fmt::format("Produces one record to {}.", topic), "");
  client::ProducerRecord record{.topic = topic,
                                .partition = std::nullopt,
                                .key = bytes_of(key),
                                .value = bytes_of(value),
                                .headers = headers};
  if (partition) record.partition = PartitionIndex(static_cast<std::int32_t>(*partition));
  CO_TRY(const client::Delivered delivered, co_await deliver(call.workspace, record));
  co_return change.conclude(call.workspace, "",
                            fmt::format("Produced the record to {}-{} at offset {}.", topic,
                                        delivered.partition, delivered.offset));
}

Reply reset_group(Call call) {
  Change change{call.arguments.flag("preview"), "cairn group reset"};
  const std::string id = call.arguments.required("id"), topic = call.arguments.text("topic");
  const survey::ResetGoal goal{.to = read_target(call.arguments, change)};
  if (!topic.empty()) change.add_option("topic", topic);
  change.add_words({id});
  CO_TRY(call.arguments.check());
  call.workspace.invalidate();
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  const diagnosis::GroupFacts* const group = snapshot->facts->group(id);
  if (group == nullptr) co_return not_found(ErrorCode::group_id_not_found, "group", id);
  if (!group->description.members.empty())
    co_return fail(ErrorCode::non_empty_group,
                   "the group has members: stop its consumers before resetting its offsets");
  client::Partitions partitions;
  for (const diagnosis::GroupOffset& offset : group->offsets) {
    change.from[offset.partition].offset = offset.committed;
    if (topic.empty()) partitions.push_back(offset.partition);
  }
  if (!topic.empty()) {
    CO_TRY(const auto described, co_await describe_topic(call.workspace, topic));
    for (const client::PartitionMetadata& partition : described.partitions)
      partitions.push_back({topic, partition.index});
  }
  if (partitions.empty()) co_return invalid("the group has no committed offsets: name a topic");
  // The lookup follows its topics for as long as its client lives, so it gets one of its own.
  client::Admin lookup(call.workspace.shard(), call.workspace.network(),
                       call.workspace.admin().cluster().options());
  auto targets = co_await survey::reset_targets(lookup, std::move(partitions), change.from, goal);
  co_await lookup.stop();
  CO_TRY(change.to, std::move(targets));
  if (!change.is_preview) {
    CO_TRY(co_await commit_reset(call.workspace, *group, change.to));
  }
  const std::string what =
      fmt::format("{} of the group {}.", counted(std::ssize(change.to), "offset"), id);
  co_return change.conclude(call.workspace, "Resets " + what, "Reset " + what);
}

Reply elect_leaders(Call call) {
  Change change{call.arguments.flag("preview"), "cairn cluster elect preferred"};
  const std::string name = call.arguments.text("topic");
  CO_TRY(call.arguments.check());
  if (name.empty()) change.command += " --all";
  if (!name.empty()) change.add_option("topic", name);
  call.workspace.invalidate();
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  if (!name.empty() && snapshot->facts->topic(name) == nullptr)
    co_return not_found(ErrorCode::unknown_topic_or_partition, "topic", name);
  client::Partitions partitions;
  for (const client::TopicMetadata& topic : snapshot->facts->status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      const bool is_preferred =
          partition.replicas.empty() || partition.leader == partition.replicas.front();
      if (!is_preferred && (name.empty() || topic.name == name))
        partitions.push_back({topic.name, partition.index});
    }
  }
  constexpr std::string_view nothing_to_do = "Every partition already has its preferred leader.";
  if (partitions.empty()) co_return change.conclude(call.workspace, nothing_to_do, nothing_to_do);
  const std::string planned = fmt::format("Elects the preferred leader of {}.",
                                          counted(std::ssize(partitions), "partition"));
  if (change.is_preview) co_return change.conclude(call.workspace, planned, "");
  CO_TRY(const auto results, co_await call.workspace.admin().elect_leaders(
                                 client::Election::preferred, std::move(partitions)));
  std::int64_t elected = 0, unavailable = 0;
  for (const auto& [partition, result] : results) {
    if (result.error == ErrorCode::preferred_leader_not_available) {
      ++unavailable;
    } else if (result.error != ErrorCode::election_not_needed) {
      CO_TRY(outcome_of(result));
      ++elected;
    }
  }
  co_await wait_for_metadata_spread(call, change);
  std::string done =
      fmt::format("Elected the preferred leader of {}.", counted(elected, "partition"));
  if (unavailable > 0)
    done += fmt::format(" In {}, the preferred leader is not in sync.",
                        counted(unavailable, "partition"));
  co_return change.conclude(call.workspace, "", done);
}

}  // namespace cairn::console
