// SPDX-License-Identifier: Apache-2.0
#include "backup_site.hpp"

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "backup_clients.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;
using runtime::Task;

const TopicPartition site_orders{"orders", PartitionIndex(0)};

Task<> keep_outcome(Task<Result<>> task, std::optional<Result<>>& outcome) {
  outcome = co_await std::move(task);
}

Task<Result<>> create_site_topics(BackupCommand& command) {
  std::vector<client::NewTopic> topics{{"orders", 2, 1, {}, {{"retention.ms", "-1"}}},
                                       {"table", 1, 1, {}, {{"cleanup.policy", "compact"}}}};
  CO_TRY(co_await command.clients().admin.create_topics(std::move(topics)));
  co_return Result<>();
}

Task<Result<>> produce_to_each_topic(BackupCommand& command) {
  world::Process& process = command.process();
  const auto producer = std::make_shared<client::Producer>(
      process.shard(), process.network(), command.options(), client::ProducerOptions());
  process.own(producer);
  const std::string value = fmt::to_string(to_timestamp(process.clock().wall()));
  for (const char* topic : {"orders", "table"}) {
    const client::ProducerRecord record{
        topic, PartitionIndex(0), as_bytes(value), as_bytes(value), {}};
    CO_TRY(const client::Delivery delivery, co_await producer->send(record));
    CO_TRY(co_await delivery.wait());
  }
  co_return Result<>();
}

Task<Result<>> trim_orders(BackupCommand& command) {
  std::map<TopicPartition, Offset> starts{{site_orders, Offset(1)}};
  CO_TRY(co_await command.clients().admin.delete_records(std::move(starts)));
  co_return Result<>();
}

Task<Result<>> add_site_settings(BackupCommand& command) {
  using enum client::ResourceKind;
  backup_client::Clients& clients = command.clients();
  const client::Configs of_topic{{"segment.ms", "90000000"}};
  const client::Configs of_brokers{{"message.max.bytes", "500000"}};
  const client::Configs of_group{{"consumer.session.timeout.ms", "50000"}};
  CO_TRY(co_await clients.admin.alter_configs(topic, "orders", of_topic));
  CO_TRY(co_await clients.admin.alter_configs(broker, "", of_brokers));
  CO_TRY(co_await clients.admin.alter_configs(group, "billing", of_group));
  const client::CommittedOffsets offsets{{site_orders, {Offset(3), no_epoch, ""}}};
  CO_TRY(co_await clients.admin.alter_group_offsets("billing", offsets));
  const std::map<TopicPartition, Offset> starts{{site_orders, Offset(2)}};
  CO_TRY(co_await clients.shares.alter_offsets("workers", starts));
  const client::ClientQuota quota{{{"user", "ann"}}, {{"producer_byte_rate", 1e6}}};
  CO_TRY(co_await clients.access.alter_quota(quota));
  const client::ScramUser user{"ann", 1, 4096};
  CO_TRY(co_await clients.access.set_password(user, {"secret"}));
  const std::vector<client::AccessRule> rules{{5, 3, "transfers", "User:ann", "*", 3, 3}};
  CO_TRY(co_await clients.access.add_rules(rules));
  co_return Result<>();
}

Task<Result<>> describe_settings(BackupCommand& command, std::string& text) {
  backup_client::Clients& clients = command.clients();
  CO_TRY(const auto acls, co_await clients.acls());
  for (const auto& [acl, is_there] : acls) text += acl.principal == "User:ann" ? acl.name : "";
  CO_TRY(const auto quotas, co_await clients.quotas());
  CO_TRY(const auto users, co_await clients.users());
  text += fmt::format(" quotas={} users={}", quotas.size(), users.size());
  const std::vector<backup::ConfigResource> resources{{4, ""}, {32, "billing"}};
  for (const backup::ConfigResource& resource : resources) {
    CO_TRY(const client::Configs own, co_await clients.own_settings(resource));
    for (const auto& [key, value] : own) text += fmt::format(" {}={}", key, value.value_or(""));
  }
  const std::vector<std::string> keys{"segment.ms", "retention.ms", "cairn.import"};
  CO_TRY(const auto entries,
         co_await clients.admin.describe_configs(client::ResourceKind::topic, "orders", keys));
  for (const client::ConfigEntry& one : entries) text += " " + one.value.value_or("");
  CO_TRY(const auto shares, co_await clients.shares.offsets("workers"));
  for (const auto& [partition, offset] : shares)
    text += fmt::format(" workers={}", offset.start.value_or(no_offset));
  co_return Result<>();
}

Task<Result<>> create_objects(BackupCommand& command, const BackupObjects& objects) {
  for (const auto& [key, content] : objects) {
    CO_TRY(co_await command.store().create(key, content));
    if (key.contains("/points/")) co_await command.process().clock().sleep_for(1s);
  }
  co_return Result<>();
}

Task<Result<>> verify_all(BackupCommand& command, backup_client::Verification& found) {
  CO_TRY(co_await command.repository().open_history(""));
  CO_TRY(found, co_await verify(command.repository(), backup_client::VerifyDepth::every_byte));
  co_return Result<>();
}

Task<Result<>> prune_old(BackupCommand& command, backup_client::Pruned& pruned) {
  const backup_client::PruneOptions options{.window = 1s};
  CO_TRY(co_await command.repository().open_history(""));
  CO_TRY(pruned, co_await prune(command.repository(), options));
  co_return Result<>();
}

Task<Result<>> open_and_restore(BackupCommand& command, backup_client::RestoreOptions options,
                                backup_client::Restoration& restoration) {
  CO_TRY(co_await command.repository().open_history(""));
  co_return co_await restore(command.repository(), command.clients(), std::move(options),
                             restoration);
}

}  // namespace

BackupSite::BackupSite(const BackupObjects& objects) {
  bucket_.conditions().page_size = 1'000;
  replace_objects(objects);
}

void BackupSite::start_node(std::map<std::string, std::string> settings) {
  settings.merge(std::map<std::string, std::string>{
      {"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
      {"allow.everyone.if.no.acl.found", "true"},
      {"offsets.topic.num.partitions", "1"},
      {"share.coordinator.state.topic.num.partitions", "1"}});
  QuorumCluster& cluster = cluster_.emplace(world_, roles_of(1, 0, 0), std::move(settings));
  cluster.start_all();
  EXPECT_TRUE(world_.run_until([&cluster] { return cluster.all_ready(); }, 2min));
}

void BackupSite::write_history() {
  EXPECT_TRUE(run(create_site_topics));
  for (int hours = 6; hours > 0; --hours) {
    EXPECT_TRUE(produce());
    EXPECT_TRUE(back_up({}, std::chrono::hours((hours + 1) / 2)));
  }
  EXPECT_TRUE(produce());
  EXPECT_TRUE(run(trim_orders));
  const Result<> added = run(add_site_settings);
  EXPECT_TRUE(added) << added.error().message();
  world_.run_for(1s);
}

void BackupSite::replace_objects(const BackupObjects& objects) {
  while (!bucket_.objects().empty()) bucket_.lose(std::string(bucket_.objects().begin()->first));
  EXPECT_TRUE(run([&objects](BackupCommand& command) { return create_objects(command, objects); }));
}

Result<> BackupSite::run(const Body& body, RequestFaults faults) {
  world::Process& process = world_.start("command");
  std::vector<runtime::Endpoint> brokers{{QuorumCluster::host(1), 9092}};
  auto owned =
      std::make_shared<BackupCommand>(process, bucket_, std::move(brokers), std::move(faults));
  BackupCommand* const command = owned.get();
  process.own(std::move(owned));
  std::optional<Result<>> outcome;
  {
    runtime::Canceller canceller;
    process.shard().tasks().spawn(keep_outcome(body(*command), outcome), canceller);
    const auto has_ended = [&] {
      command->cancel_if_due(canceller);
      return outcome.has_value();
    };
    EXPECT_TRUE(world_.run_until(has_ended, 10min)) << "the command has not ended";
  }
  has_met_fault_ = command->has_met_fault();
  world_.kill("command");
  return outcome.value_or(fail(ErrorCode::request_timed_out));
}

Result<> BackupSite::produce() { return run(produce_to_each_topic); }

Result<> BackupSite::add_acls(std::vector<client::AccessRule> rules) {
  TRY(run([&rules](BackupCommand& one) {
    return without_value(one.clients().access.add_rules(rules));
  }));
  world_.run_for(1s);
  return {};
}

Result<backup::Point> BackupSite::back_up(RequestFaults faults, Duration age) {
  backup::Point point;
  runtime::Latch never;
  const auto write = [&](BackupCommand& command) {
    command.process().clock().set_wall_skew(-std::chrono::floor<std::chrono::milliseconds>(age));
    backup_client::WriterOptions options{.runs_once = true, .pack_bytes = 1};
    options.on_point = [&point](const backup::Point& stored) { point = stored; };
    return write_backup(command.repository(), command.clients(), std::move(options), never);
  };
  TRY(run(write, std::move(faults)));
  return point;
}

Result<backup_client::Verification> BackupSite::verify(RequestFaults faults) {
  backup_client::Verification found;
  const auto body = [&found](BackupCommand& command) { return verify_all(command, found); };
  TRY(run(body, std::move(faults)));
  return found;
}

Result<backup_client::Pruned> BackupSite::prune(RequestFaults faults) {
  backup_client::Pruned pruned;
  const auto body = [&pruned](BackupCommand& command) { return prune_old(command, pruned); };
  TRY(run(body, std::move(faults)));
  return pruned;
}

Result<> BackupSite::restore(backup_client::RestoreOptions options, RequestFaults faults) {
  restoration_ = {};
  const auto body = [&](BackupCommand& one) {
    return open_and_restore(one, options, restoration_);
  };
  return run(body, std::move(faults));
}

std::string BackupSite::cluster_content() {
  std::string text;
  const Result<> described =
      run([&text](BackupCommand& command) { return describe_settings(command, text); });
  if (!described) return described.error().message();
  RestoredState state{.offsets = {{"billing", {}}}};
  for (const char* topic : {"orders", "table"}) {
    world::Process& process = world_.start("reader");
    auto owned = std::make_shared<BackupProcess>(process, bucket_, cluster_.value().brokers());
    BackupProcess* const reader = owned.get();
    process.own(std::move(owned));
    process.shard().tasks().spawn(reader->read_restored(topic, topic, state));
    world_.run_until([reader] { return reader->outcome().has_value(); }, 1min);
    world_.kill("reader");
  }
  for (const auto& [partition, log] : state.logs) {
    text += fmt::format(" {} from {}:", partition, state.bounds[partition].first);
    for (const auto& [offset, value] : log) text += fmt::format(" {}={}", offset, value);
  }
  for (const auto& [partition, offset] : state.offsets["billing"])
    text += fmt::format(" billing={}", offset);
  return text;
}

std::string point_content(const backup::Point& point) {
  const backup::State& state = point.state;
  std::string text =
      fmt::format("{} {} {} {} {} {}", state.acls.size(), state.quotas.size(), state.users.size(),
                  state.configs, state.share_starts.size(), state.offsets.size());
  for (const auto& [name, topic] : state.topics)
    text += fmt::format(" {} {} {}", name, topic.overrides, topic.effective);
  for (const auto& [partition, copy] : state.copies) {
    if (partition.topic != backup::offsets_topic)
      text += fmt::format(" {} {} {}", partition, copy.start, copy.end);
  }
  return text;
}

}  // namespace cairn::simulation
