// SPDX-License-Identifier: Apache-2.0
#include "status_report.hpp"

#include <algorithm>
#include <set>

#include <cairn/balance/cluster_builder.hpp>
#include <cairn/base/event_codes.hpp>
#include <cairn/config/deletion_settings.hpp>
#include <cairn/config/status_keys.hpp>
#include <cairn/controller/controller.hpp>
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/metadata/balancer_state.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/tiering.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/replication.hpp>
#include <cairn/partition/tiered_logs.hpp>

#include "authorization/access.hpp"

namespace cairn::broker {
namespace reporting {
namespace {

using Step = status::AwaitedMember::Step;

constexpr std::size_t most_connections = 2'000;
/// Of each list about topics and groups, on each shard.
constexpr std::size_t most_items = 5'000;
constexpr std::size_t most_names = 1'000;

struct Wanted {
  bool node = false, events = false, connections = false;
  std::set<std::string> topics, groups, arrivals, cleanups;

  bool any() const {
    return node || events || connections || !topics.empty() || !groups.empty() ||
           !arrivals.empty() || !cleanups.empty();
  }
};

Wanted parse(std::span<const std::string> keys) {
  Wanted wanted;
  const auto add = [](std::string_view key, std::string_view prefix, std::set<std::string>& to) {
    const bool fits = key.size() <= prefix.size() + History::longest_text && to.size() < most_names;
    if (fits && key.starts_with(prefix)) to.emplace(key.substr(prefix.size()));
  };
  for (const std::string& key : keys) {
    wanted.node |= key == config::status_node_key;
    wanted.events |= key == config::status_events_key;
    wanted.connections |= key == config::status_connections_key;
    add(key, config::status_topic_prefix, wanted.topics);
    add(key, config::status_group_prefix, wanted.groups);
    add(key, config::status_arrivals_prefix, wanted.arrivals);
    add(key, config::status_cleanup_prefix, wanted.cleanups);
  }
  return wanted;
}

void add_holders(std::span<const ListedConnection* const> all, status::Report& report) {
  constexpr std::size_t most_holders = 20;
  std::map<std::pair<std::string_view, std::string_view>, std::int64_t> counts;
  for (const ListedConnection* one : all) ++counts[one->holder()];
  std::vector<std::pair<std::int64_t, std::pair<std::string_view, std::string_view>>> largest;
  largest.reserve(counts.size());
  for (const auto& [holder, count] : counts) largest.emplace_back(count, holder);
  std::ranges::sort(largest, std::greater());
  largest.resize(std::min(largest.size(), most_holders));
  for (const auto& [count, holder] : largest)
    report.holders.push_back({std::string(holder.first), std::string(holder.second), count});
}

void add_connections(Broker& broker, status::Report& report) {
  auto& list = broker.activity.connections;
  std::vector<const ListedConnection*> all;
  for (ListedConnection* one = list.first(); one != nullptr; one = list.next(*one))
    all.push_back(one);
  add_holders(all, report);
  const std::size_t share = most_connections / broker.shards.size();
  if (all.size() > share) {
    std::ranges::nth_element(all, all.begin() + static_cast<std::ptrdiff_t>(share), std::greater(),
                             &ListedConnection::last_request);
    all.resize(share);
  }
  for (const ListedConnection* one : all) report.connections.push_back(one->describe());
}

void add_topic_traffic(const Broker& broker, status::Report& report) {
  broker.partitions.for_each_topic([&](const std::string& topic, const auto& traffic) {
    if (!traffic.any()) return;
    report.topics.push_back({.topic = topic,
                             .bytes_in = traffic.bytes_in.value,
                             .bytes_out = traffic.bytes_out.value,
                             .records_in = traffic.messages_in.value});
  });
}

void add_if_damaged(const partition::Partition& partition, status::Report& report) {
  const auto& damage = partition.records().local_log().damage();
  const bool is_ahead = partition.is_ahead_of_metadata();
  if (!damage.first_to_repair() && !damage.loss() && !is_ahead) return;
  report.damaged_replicas.push_back({.partition = partition.id(),
                                     .first_corrupt = damage.first_to_repair().value_or(no_offset),
                                     .loss = damage.loss().value_or(no_offset),
                                     .is_ahead_of_metadata = is_ahead});
}

/// A faulty disk can damage all its replicas, so the list is limited.
void add_damaged_replicas(Broker& broker, status::Report& report) {
  constexpr std::size_t most_listed = 1'000;
  broker.partitions.for_each([&](const std::shared_ptr<partition::Partition>& partition) {
    if (report.damaged_replicas.size() < most_listed) add_if_damaged(*partition, report);
  });
  if (broker.partitions.broken_count() == 0) return;
  const auto image = broker.image();
  for (const auto& [id, topic] : image->topics) {
    for (const auto& [index, state] : topic->partitions) {
      if (state.leader != broker.node_id() || broker.partitions.find(id, index) != nullptr)
        continue;
      if (report.damaged_replicas.size() < most_listed &&
          broker.partitions.why_missing(id, index) == ErrorCode::kafka_storage_error) {
        report.damaged_replicas.push_back({.partition = {topic->name, index}, .is_unopened = true});
      }
    }
  }
}

void add_ignored_step(Broker& broker, status::Report& report) {
  using Kind = log::RetentionClock::Doubt::Kind;
  constexpr std::array names{"", "backward", "unconfirmed", "ahead", "behind"};
  constexpr Duration usual_wait_at_startup = std::chrono::seconds(10);
  storage::Environment& environment = broker.partitions.directories().environment();
  const auto doubt = environment.read_retention_clock().doubt;
  if (!doubt || (doubt->kind == Kind::unconfirmed && doubt->length < usual_wait_at_startup)) return;
  const Duration left = doubt->ends_at - environment.clock.now();
  report.ignored_steps.push_back({.step_ms = doubt->length.count(),
                                  .left_ms = left / std::chrono::milliseconds(1),
                                  .kind = names[std::to_underlying(doubt->kind)]});
}

void add_failing_work(Broker& broker, status::Report& report) {
  if (partition::Replication* replication = broker.partitions.replication())
    report.failing_fetches = replication->fetchers().failing_fetches();
  report.skipped_logs = broker.partitions.directories().cleaner().skipped_logs();
  if (report.skipped_logs.size() > most_items) report.skipped_logs.resize(most_items);
}

void add_invalid_settings(const metadata::Image& image, BrokerId self, status::Report& report) {
  const std::string own_name = fmt::format("{}", self);
  for (const auto& [resource, overrides] : image.configs) {
    const bool is_topic = resource.type == config::ResourceType::topic;
    const bool is_broker = resource.type == config::ResourceType::broker;
    const bool is_own = is_broker && resource.name == own_name;
    if (!is_topic && !is_own && !(is_broker && resource.name.empty())) continue;
    const config::Scope scope = is_topic ? config::Scope::topic : config::Scope::broker;
    for (const auto& [key, value] : *overrides) {
      if (!config::substitute_for_invalid(scope, key, value)) continue;
      if (report.invalid_settings.size() >= most_items) return;
      report.invalid_settings.push_back({.topic = is_topic ? resource.name : "",
                                         .broker = is_own ? self : no_broker,
                                         .key = key,
                                         .value = value.substr(0, History::longest_text)});
    }
  }
}

/// A broker with a stalled disk closes its client connections, so the others report for it.
void add_published_directories(const metadata::Image& image, status::Report& report) {
  for (const auto& [id, broker] : image.brokers) {
    for (const auto& [directory, condition] : metadata::disk_conditions(broker)) {
      if (condition.state == log::DiskState::healthy) continue;
      report.published_directories.push_back(
          {.broker = id,
           .id = directory.text(),
           .state = condition.state,
           .flush_ms = static_cast<double>(condition.latency.count())});
    }
  }
}

void add_replicas(Broker& broker, const metadata::Topic& topic, status::Report& report) {
  for (const auto& [index, unused] : topic.partitions) {
    const auto partition = broker.partitions.find(topic.id, index);
    if (partition == nullptr) continue;
    if (report.replicas.size() >= most_items) return;
    const bool lists_readers = report.readers.size() < most_items;
    add_if_damaged(*partition, report);
    if (partition->leads() && partition->records().is_tiered())
      report.tiered_partitions.push_back(broker.partitions.tiered_logs()->describe(*partition));
    const storage::PartitionLog& log = partition->records().local_log();
    const partition::ThrottledAs throttled = partition->throttled();
    report.replicas.push_back(
        {.partition = partition->id(),
         .log_end = log.log_end(),
         .segments = static_cast<std::int64_t>(log.segment_count()),
         .oldest_segment_timestamp = log.files().first_segment_timestamp(),
         .is_throttled = partition->leads() ? throttled.leader : throttled.follower,
         .knows_all_readers = lists_readers && !partition->readers().is_full()});
    if (!lists_readers) continue;
    for (const auto& fetch : partition->readers().all()) {
      report.readers.push_back({.partition = partition->id(),
                                .id = fetch.reader,
                                .time = timestamp_of(fetch.at, broker.shard.clock()),
                                .offset = fetch.offset,
                                .first_time = timestamp_of(fetch.first_at, broker.shard.clock()),
                                .first_offset = fetch.first_offset});
    }
  }
}

/// Calls visit(partition) for at most most_items partitions of the topics that this shard leads.
template <class Visit>
void for_each_led(Broker& broker, const std::set<std::string>& topics, Visit visit) {
  const auto image = broker.image();
  std::size_t visited = 0;
  for (const std::string& name : topics) {
    const metadata::Topic* const topic = image->topic(name);
    if (topic == nullptr) continue;
    for (const auto& [index, unused] : topic->partitions) {
      const auto partition = broker.partitions.find(topic->id, index);
      if (partition != nullptr && partition->leads() && ++visited <= most_items) visit(*partition);
    }
  }
}

void add_log_histories(Broker& broker, const Wanted& wanted, status::Report& report) {
  for_each_led(broker, wanted.arrivals, [&](const partition::Partition& partition) {
    if (!partition.arrivals().empty())
      report.arrivals.push_back({partition.id(), partition.arrivals()});
  });
  for_each_led(broker, wanted.cleanups, [&](const partition::Partition& partition) {
    status::Cleanup cleanup = partition.records().local_log().files().describe_cleanup();
    cleanup.partition = partition.id();
    cleanup.has_cleaner = broker.config.cleaner.enable;
    cleanup.check_interval_ms = broker.config.log.retention_check_interval.count();
    if (partition.records().is_tiered())
      cleanup.oldest_remote_timestamp = partition::TieredLogs::oldest_remote_timestamp(partition);
    report.cleanups.push_back(std::move(cleanup));
  });
}

void add_candidates(const metadata::Image& image, const metadata::Topic& topic,
                    status::Report& report) {
  for (const auto& [index, partition] : topic.partitions) {
    if (partition.leader != no_broker || report.candidates.size() >= most_items) continue;
    std::set<BrokerId> candidates(partition.isr.begin(), partition.isr.end());
    candidates.insert(partition.elr.begin(), partition.elr.end());
    candidates.insert(partition.last_known_elr.begin(), partition.last_known_elr.end());
    for (const BrokerId id : candidates) {
      const metadata::Broker* const broker = image.broker(id);
      report.candidates.push_back(
          {.partition = {topic.name, index},
           .broker = id,
           .lost_directory =
               broker != nullptr && !broker->has_directory(partition.directory_of(id)),
           .needs_evidence = partition.replicas.size() > 1 && metadata::reports_disks(image, id)});
    }
  }
}

void add_awaited(const std::string& id, const group::Group& group, status::Report& report) {
  const auto add = [&](const std::string& member, const auto& profile, Step step,
                       std::int64_t since) {
    if (report.awaited.size() >= most_items) return;
    report.awaited.push_back({.group = id,
                              .member = member.substr(0, History::longest_text),
                              .client_id = profile.client_id.substr(0, History::longest_text),
                              .host = profile.client_host,
                              .step = step,
                              .since = since});
  };
  if (const auto* classic = std::get_if<group::ClassicGroup>(&group)) {
    const std::int64_t since = classic->state_timestamp().value_or(no_timestamp);
    for (const auto& [name, member] : classic->members()) {
      if (classic->state() == group::GroupState::preparing_rebalance && !member.awaiting_join) {
        add(name, member, Step::join, since);
      } else if (classic->state() == group::GroupState::completing_rebalance &&
                 !member.awaiting_sync) {
        add(name, member, Step::sync, since);
      }
    }
  } else if (const auto* consumer = std::get_if<group::ConsumerGroup>(&group)) {
    for (const auto& [name, member] : consumer->members()) {
      if (consumer->assignment(name).revoking.empty()) continue;
      add(name, member, Step::revocation, consumer->target_epoch().assignment_timestamp);
    }
  } else if (const auto* streams = std::get_if<group::StreamsGroup>(&group)) {
    for (const auto& [name, member] : streams->members()) {
      if (streams->assignment(name).revoking.empty()) continue;
      add(name, member, Step::revocation, streams->target_epoch().assignment_timestamp);
    }
  }
}

void add_heartbeats(const Broker& broker, const group::GroupMachine& machine,
                    const group::ClassicGroup& group, std::span<status::AwaitedMember> awaited) {
  for (status::AwaitedMember& one : awaited) {
    const auto member = group.members().find(one.member);
    const auto expiry =
        machine.classic().deadlines().find({one.group, group::DeadlineKind::session, one.member});
    if (member == group.members().end() || !expiry) continue;
    one.session_ms = member->second.session_timeout.count();
    one.last_heartbeat =
        timestamp_of(*expiry - member->second.session_timeout, broker.shard.clock());
  }
}

void add_group(const Broker& broker, const std::string& id, status::Report& report) {
  const group::GroupMachine* const machine = broker.groups.machine_of(id);
  if (machine == nullptr) return;
  const group::Group* const group = machine->find(id);
  const std::size_t others = report.awaited.size();
  if (group != nullptr) add_awaited(id, *group, report);
  if (const auto* classic = std::get_if<group::ClassicGroup>(group))
    add_heartbeats(broker, *machine, *classic, std::span(report.awaited).subspan(others));
  for (const auto& topic :
       machine->fetch_offsets({.group_id = id, .topics = std::nullopt}).topics) {
    for (const auto& one : topic.partitions) {
      const TopicPartition partition{topic.name, PartitionIndex(one.partition_index)};
      const group::CommittedOffset* const offset = machine->offsets().find(id, partition);
      if (offset == nullptr || report.progress.size() >= most_items) continue;
      report.progress.push_back({id, partition, offset->changed_timestamp,
                                 machine->offsets().histories().of(id, partition)});
    }
  }
}

/// On the shard of `broker`.
status::Report report_of_shard(Broker& broker, const Wanted& wanted) {
  status::Report report;
  if (wanted.node) add_topic_traffic(broker, report);
  if (wanted.node) add_failing_work(broker, report);
  if (wanted.events) report.events = broker.shard.history().events();
  if (wanted.connections) add_connections(broker, report);
  const auto image = broker.image();
  if (wanted.node) add_damaged_replicas(broker, report);
  if (wanted.node) add_ignored_step(broker, report);
  if (wanted.node && broker.share.is_first())
    add_invalid_settings(*image, broker.node_id(), report);
  if (wanted.node && broker.partitions.tiered_logs() != nullptr)
    broker.partitions.tiered_logs()->describe_node(report);
  if (wanted.node && broker.share.is_first()) add_published_directories(*image, report);
  for (const std::string& name : wanted.topics) {
    const metadata::Topic* const topic = image->topic(name);
    if (topic == nullptr) continue;
    add_replicas(broker, *topic, report);
    if (broker.share.is_first()) add_candidates(*image, *topic, report);
  }
  add_log_histories(broker, wanted, report);
  for (const std::string& id : wanted.groups) add_group(broker, id, report);
  return report;
}

void omit_forbidden(const Access& access, status::Report& report) {
  const auto hides = [&access](AclResource type, const std::string& name) {
    return !name.empty() && !access.might(AclOperation::describe, type, name);
  };
  const auto hides_partition = [&](const auto& item) {
    return hides(AclResource::topic, item.partition.topic);
  };
  const auto hides_group = [&](const auto& item) { return hides(AclResource::group, item.group); };
  std::erase_if(report.topics,
                [&](const auto& item) { return hides(AclResource::topic, item.topic); });
  std::erase_if(report.events, [&](const HistoryEvent& event) {
    return hides(AclResource::topic, event.topic) || hides_group(event) ||
           hides(AclResource::transactional_id, event.transactional_id);
  });
  std::erase_if(report.invalid_settings,
                [&](const auto& item) { return hides(AclResource::topic, item.topic); });
  std::erase_if(report.replicas, hides_partition);
  std::erase_if(report.arrivals, hides_partition);
  std::erase_if(report.cleanups, hides_partition);
  std::erase_if(report.skipped_logs, hides_partition);
  std::erase_if(report.failing_fetches, hides_partition);
  std::erase_if(report.damaged_replicas, hides_partition);
  std::erase_if(report.candidates, hides_partition);
  std::erase_if(report.tiered_partitions, hides_partition);
  std::erase_if(report.readers, hides_partition);
  std::erase_if(report.progress, hides_partition);
  std::erase_if(report.progress, hides_group);
  std::erase_if(report.awaited, hides_group);
}

}  // namespace
}  // namespace reporting

runtime::Task<std::vector<config::Entry>> describe_status(Broker& broker,
                                                          const RequestContext& context,
                                                          std::span<const std::string> keys) {
  std::vector<config::Entry> entries;
  const reporting::Wanted wanted = reporting::parse(keys);
  if (std::ranges::count(keys, config::status_balancer_key) > 0) {
    auto find_active = [&controller = broker.controller] { return controller.active_controller(); };
    const BrokerId active =
        co_await runtime::call_on(broker.shard, broker.controller_shard, find_active);
    balance::Entries status = metadata::describe_balancer(*broker.image(), broker.config, active);
    for (const TopicId& topic : metadata::topics_bound_to_stores(*broker.image()))
      status[balance::tiered_entry(topic)] = "true";
    for (auto& [name, value] : status) {
      config::Entry& entry = entries.emplace_back();
      entry.name = name;
      entry.value = std::move(value);
      entry.read_only = true;
    }
  }
  // The handlers of a controller listener run on a shard that owns no partition and no group.
  if (!wanted.any() || context.caller.on_controller_listener) co_return entries;
  const Access access(broker.config, broker.image(), context, DecidedBy::broker);
  for (Broker* const side : broker.shards) {
    auto gather = [side, &wanted] { return reporting::report_of_shard(*side, wanted); };
    status::Report report = co_await runtime::call_on(broker.shard, side->shard, gather);
    if (wanted.node && side->share.is_first() && side->activity.describe_process) {
      auto add = [side, &report] { return side->activity.describe_process(report); };
      co_await runtime::call_on(broker.shard, side->shard, add);
    }
    if (wanted.events && side->share.is_first() && &broker.controller_shard != &side->shard) {
      auto copy = [&control = broker.controller_shard] { return control.history().events(); };
      const auto events = co_await runtime::call_on(broker.shard, broker.controller_shard, copy);
      report.events.insert(report.events.end(), events.begin(), events.end());
    }
    if (access.is_limited()) reporting::omit_forbidden(access, report);
    for (std::string& item : status::encode(report)) {
      config::Entry& entry = entries.emplace_back();
      entry.name = fmt::format("{}.{}", config::status_report_entry, entries.size() - 1);
      entry.value = std::move(item);
      entry.read_only = true;
    }
    co_await runtime::let_others();
  }
  co_return entries;
}

}  // namespace cairn::broker
