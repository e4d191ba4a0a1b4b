// SPDX-License-Identifier: Apache-2.0
// The changes that the console can make to topics and their leaders.
#include <cairn/base/display.hpp>
#include <cairn/base/required.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/config/protected_topics.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>
#include <cairn/survey/protection.hpp>

#include "change.hpp"

namespace cairn::console {
namespace {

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

Reply change_protection(Call call, survey::Protection protection) {
  const bool protects = protection == survey::Protection::add;
  Change change{call.arguments.flag("preview"),
                protects ? "cairn topic protect" : "cairn topic unprotect"};
  const std::string name = call.arguments.required("name");
  std::vector<std::string> entries = {name};
  change.add_words(entries);
  CO_TRY(call.arguments.check());
  if (const std::string why = config::why_invalid_protection(name); !why.empty())
    co_return invalid(why);
  const auto effect =
      change.is_preview ? client::Admin::Effect::validate_only : client::Admin::Effect::real;
  CO_TRY(const auto list, co_await survey::change_protection(call.workspace.admin(), protection,
                                                             std::move(entries), effect));
  co_await wait_for_metadata_spread(call, change);
  std::string what = name.ends_with('*')
                         ? fmt::format("all topics that match {} against deletion.", name)
                         : fmt::format("the topic {} against deletion.", name);
  if (protects) co_return change.conclude(call.workspace, "Protects " + what, "Protected " + what);
  what = fmt::format("the entry {} from the protected topics.", name);
  if (const auto covering = config::protecting_entry(list, name))
    what += fmt::format(" The entry {} still protects it.", *covering);
  co_return change.conclude(call.workspace, "Removes " + what, "Removed " + what);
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
  Change change{call.arguments.flag("preview"), "cairn topic alter"};
  protocol::IncrementalAlterConfigsRequest request{.validate_only = change.is_preview};
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(client::ResourceKind::topic);
  const std::string name = resource.resource_name = call.arguments.required("name");
  const Arguments::Pairs configs = call.arguments.pairs("configs");
  if (configs.empty()) call.arguments.reject("configs must name at least one key");
  for (const auto& [key, value] : configs) {
    const auto operation = value ? config::AlterOperation::set : config::AlterOperation::remove;
    resource.configs.push_back(
        {.name = key, .config_operation = std::to_underlying(operation), .value = value});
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

Reply add_partitions(Call call) {
  Change change{call.arguments.flag("preview"), "cairn topic alter"};
  const std::string name = call.arguments.required("name");
  const std::int64_t total = call.arguments.required_integer("partitions", 1);
  change.add_option("partitions", fmt::format("{}", total));
  change.add_words({name});
  CO_TRY(call.arguments.check());
  CO_TRY(const auto topic, co_await describe_topic(call.workspace, name));
  const std::int64_t added = total - std::ssize(topic.partitions);
  if (survey::is_internal(topic))
    co_return invalid(fmt::format("the number of partitions of {} must not change", name));
  if (added <= 0) {
    co_return invalid(fmt::format("the topic has {}, and their number can only be increased",
                                  counted(std::ssize(topic.partitions), "partition")));
  }
  CO_TRY(check_preview(call, change, AclOperation::alter, AclResource::topic, name));
  if (!change.is_preview) {
    CO_TRY(const auto result, co_await call.workspace.admin().create_partitions(
                                  name, static_cast<std::int32_t>(total)));
    CO_TRY(outcome_of(result));
  }
  co_await wait_for_metadata_spread(call, change);
  const std::string what = fmt::format("{} to the topic {}.", counted(added, "partition"), name);
  co_return change.conclude(call.workspace, "Adds " + what, "Added " + what);
}

Reply delete_topic(Call call) {
  Change change{call.arguments.flag("preview"), "cairn topic delete"};
  const std::string name = call.arguments.required("name");
  std::vector<std::string> names = {name};
  const std::vector<std::string> protections = protections_of(call);
  change.add_words(names);
  CO_TRY(call.arguments.check());
  CO_TRY(const auto topic, co_await describe_topic(call.workspace, name));
  if (survey::is_internal(topic)) {
    co_return fail(ErrorCode::invalid_request, "the console does not delete internal topics",
                   fmt::format("the console does not delete {}, because that erases {}", name,
                               survey::lost_with(name)));
  }
  if (!check_preview(call, change, AclOperation::remove, AclResource::cluster)) {
    CO_TRY(check_preview(call, change, AclOperation::remove, AclResource::topic, name));
  }
  if (const auto entry = config::protecting_entry(protections, name); entry && change.is_preview) {
    co_return fail(
        ErrorCode::policy_violation, "the topic is protected",
        fmt::format("the topic {} is protected by the entry {} of {}; unprotect it first", name,
                    *entry, config::protected_topics_key));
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

Reply protect_topic(Call call) {
  return change_protection(std::move(call), survey::Protection::add);
}

Reply unprotect_topic(Call call) {
  return change_protection(std::move(call), survey::Protection::remove);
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
                        fmt::format("{}-{}", topic, required(partition)));
  CO_TRY(check_preview(call, change, AclOperation::write, AclResource::topic, topic));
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

Reply elect_leaders(Call call) {
  Change change{call.arguments.flag("preview"), "cairn cluster elect preferred"};
  const std::string name = call.arguments.text("topic");
  CO_TRY(call.arguments.check());
  CO_TRY(check_preview(call, change, AclOperation::alter, AclResource::cluster));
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
