// SPDX-License-Identifier: Apache-2.0
// Topics, their partitions, and the configuration of topics and brokers.
#include <cairn/config/protected_topics.hpp>
#include <cairn/diagnosis/tier_sizes.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/survey/protection.hpp>

#include "api.hpp"

namespace cairn::console {
namespace {

struct TopicRow {
  TopicRow(const Snapshot& snapshot, const client::TopicMetadata& of) : topic(&of) {
    const Facts& facts = *snapshot.facts;
    for (const client::PartitionMetadata& partition : of.partitions) {
      offline += partition.leader == no_broker ? 1 : 0;
      under_replicated += facts.out_of_sync(of.name, partition).empty() ? 0 : 1;
    }
    for (const diagnosis::LogFacts& log : facts.logs_of(of)) {
      if (log.size >= 0) size = size.value_or(0) + log.size;
      const bool is_known = offsets && log.start != no_offset && log.end != no_offset;
      offsets = is_known ? std::optional(*offsets + (log.end - log.start)) : std::nullopt;
    }
    if (!snapshot.topic_rates) return;
    const auto found = snapshot.topic_rates->find(of.name);
    rates = found == snapshot.topic_rates->end() ? Rates() : found->second;
  }

  SortKey key(std::size_t column) const {
    const Rates known = rates.value_or(Rates());
    const SortKey keys[] = {by_text(topic->name),         by_number(topic->partitions.size()),
                            by_number(size.value_or(-1)), by_number(known.records_in),
                            by_number(known.bytes_in),    by_number(known.bytes_out),
                            by_number(under_replicated),  by_number(offsets.value_or(-1))};
    return keys[column];
  }

  void write(Json& json, std::span<const std::string> protections) const {
    json.field("name", topic->name).field("internal", survey::is_internal(*topic));
    write_count(json, "partitions", topic->partitions.size());
    write_count(json, "replication_factor", topic->partitions.front().replicas.size());
    write_count(json, "under_replicated", under_replicated);
    write_count(json, "offline", offline);
    write_exact(json, "size", size);
    write_exact(json, "records", offsets);
    write_number(json, "records_in", rates ? std::optional(rates->records_in) : std::nullopt);
    write_number(json, "bytes_in", rates ? std::optional(rates->bytes_in) : std::nullopt);
    write_number(json, "bytes_out", rates ? std::optional(rates->bytes_out) : std::nullopt);
    write_text(json, "protected_by",
               config::protecting_entry(protections, topic->name).value_or(""));
  }

  const client::TopicMetadata* topic;
  std::size_t under_replicated = 0, offline = 0;
  std::optional<std::int64_t> size, offsets = 0;
  std::optional<Rates> rates;
};

void write_partition(Json& json, const Facts& facts, const std::string& topic,
                     const client::PartitionMetadata& partition) {
  const TopicPartition id{topic, partition.index};
  const auto move = facts.status.moves.find(id);
  const diagnosis::LogFacts* const found = facts.log(id);
  const diagnosis::LogFacts log = found == nullptr ? diagnosis::LogFacts() : *found;
  json.field("index", partition.index.value());
  write_id(json, "leader", partition.leader.value());
  write_brokers(json, "replicas", partition.replicas);
  write_brokers(json, "isr", partition.isr);
  write_brokers(json, "offline", partition.offline);
  write_brokers(json, "adding",
                move == facts.status.moves.end() ? std::vector<BrokerId>() : move->second.adding);
  write_exact(json, "start", log.start);
  write_exact(json, "end", log.end);
  write_exact(json, "size", log.size);
}

using Tiers = std::map<PartitionIndex, status::TieredPartition>;

void write_tiers(Json& json, const Tiers& tiers, PartitionIndex index) {
  const auto found = tiers.find(index);
  if (found == tiers.end() || !found->second.is_counted) return;
  json.key("tiers").begin_object();
  write_exact(json, "local_start", found->second.local_start);
  write_exact(json, "remote_size", found->second.remote_bytes);
  write_exact(json, "backlog_size", found->second.backlog_bytes);
  json.end_object();
}

void write_tier_sums(Json& json, const Tiers& tiers) {
  if (tiers.empty()) return;
  std::int64_t remote = 0, backlog = 0;
  for (const auto& [index, one] : tiers) {
    if (!one.is_counted) return;
    remote += one.remote_bytes;
    backlog += one.backlog_bytes;
  }
  json.key("tiers").begin_object();
  write_exact(json, "remote_size", remote);
  write_exact(json, "backlog_size", backlog);
  json.end_object();
}

/// Kafka's ConfigSource.
const char* source_name(std::int8_t source) {
  constexpr const char* names[] = {"other",           "topic", "dynamic broker",
                                   "dynamic cluster", "file",  "default"};
  return source >= 0 && source < std::ssize(names) ? names[source] : names[0];
}

}  // namespace

Reply get_topics(Call call) {
  const Listing listing =
      Listing::of(call.arguments, {"name", "partitions", "size", "records_in", "bytes_in",
                                   "bytes_out", "under_replicated", "records"});
  const bool with_internal = call.arguments.flag("internal");
  CO_TRY(call.arguments.check());
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  std::vector<TopicRow> rows;
  for (const client::TopicMetadata& topic : snapshot->facts->status.topics) {
    if ((with_internal || !survey::is_internal(topic)) && listing.matches({topic.name}))
      rows.emplace_back(*snapshot, topic);
  }
  listing.arrange(rows, [&listing](const TopicRow& row) { return row.key(listing.sort); });
  Json json;
  json.begin_object().field("as_of", to_timestamp(snapshot->facts->taken));
  const std::vector<std::string> protections = protections_of(call);
  listing.write(json, rows, [&](const TopicRow& row) { row.write(json, protections); });
  co_return finish(json);
}

Reply get_topic(Call call) {
  const std::string name = call.arguments.required("name");
  const Listing listing = Listing::paging(call.arguments);
  CO_TRY(call.arguments.check());
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  const Facts& facts = *snapshot->facts;
  const client::TopicMetadata* const topic = facts.topic(name);
  if (topic == nullptr) co_return not_found(ErrorCode::unknown_topic_or_partition, "topic", name);
  std::set<BrokerId> brokers;
  for (const client::BrokerNode& broker : facts.status.cluster.brokers) brokers.insert(broker.id);
  for (const auto& partition : topic->partitions)
    brokers.insert(partition.replicas.begin(), partition.replicas.end());
  Tiers tiers;
  if (tier_sizes(facts))
    tiers = co_await survey::query_tiers(call.workspace.admin().cluster(), *topic);
  Json json;
  json.begin_object().field("as_of", to_timestamp(facts.taken)).key("topic").begin_object();
  TopicRow(*snapshot, *topic).write(json, protections_of(call));
  write_brokers(json.end_object(), "brokers", {brokers.begin(), brokers.end()});
  write_tier_sums(json, tiers);
  listing.write(json.key("partitions").begin_object(), topic->partitions,
                [&](const auto& partition) {
                  write_partition(json, facts, name, partition);
                  write_tiers(json, tiers, partition.index);
                });
  write_text(json.end_object(), "lost_on_deletion", survey::lost_with(name));
  co_return finish(json);
}

Reply get_configs(Call call) {
  const bool is_broker = call.arguments.choice("kind", {"topic", "broker"}) == 1;
  const std::int64_t broker = is_broker ? call.arguments.required_integer("name") : -1;
  const std::string name = is_broker ? fmt::format("{}", broker) : call.arguments.required("name");
  const Listing listing = Listing::of(call.arguments);
  CO_TRY(call.arguments.check());
  const auto kind = is_broker ? client::ResourceKind::broker : client::ResourceKind::topic;
  protocol::DescribeConfigsRequest request{.include_documentation = true};
  request.resources.push_back({.resource_type = static_cast<std::int8_t>(kind),
                               .resource_name = name,
                               .configuration_keys = std::nullopt});
  client::Cluster& cluster = call.workspace.admin().cluster();
  CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  const BrokerId queried =
      is_broker ? BrokerId(static_cast<std::int32_t>(broker)) : call.config.node_id;
  if (call.image.broker(queried) == nullptr)
    co_return not_found(ErrorCode::broker_id_not_registered, "broker", name);
  CO_TRY(auto response, co_await cluster.call(queried, client::Channel::control, std::move(request),
                                              cluster.api_deadline()));
  if (response.results.empty())
    co_return fail(ErrorCode::unknown_server_error, "the response is empty");
  auto& result = response.results.front();
  if (result.error_code == ErrorCode::unknown_topic_or_partition)
    co_return not_found(result.error_code, "topic", name);
  if (result.error_code != ErrorCode::none)
    co_return fail(result.error_code, "", result.error_message.value_or(""));
  auto& rows = result.configs;
  std::erase_if(rows, [&](const auto& entry) { return !listing.matches({entry.name}); });
  listing.arrange(rows,
                  [](const auto& entry) { return std::pair(entry.config_source, entry.name); });
  Json json;
  listing.write(json.begin_object(), rows, [&json](const auto& entry) {
    json.field("name", entry.name).key("value");
    entry.value && !entry.is_sensitive ? json.value(*entry.value) : json.null();
    json.field("source", source_name(entry.config_source)).field("sensitive", entry.is_sensitive);
    json.field("read_only", entry.read_only)
        .field("documentation", entry.documentation.value_or(""));
  });
  co_return finish(json);
}

}  // namespace cairn::console
