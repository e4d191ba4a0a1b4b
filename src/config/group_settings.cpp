// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/config/group_settings.hpp>

#include "values.hpp"

namespace cairn::config {
namespace {

/// Reads the keys of one group type. `name` is the part of a key after "group.KIND.".
class GroupValues {
 public:
  GroupValues(const ServerConfig& server, const Overrides& own, std::string kind)
      : server_(server), broker_(server), own_(own), kind_(std::move(kind)) {}

  /// Nothing if the group does not set the key.
  std::optional<std::string> own(const std::string& key) const {
    const auto set = own_.find(key);
    if (set == own_.end()) return std::nullopt;
    const Option& option = *find(Scope::group, key);
    if (!check_value(option, set->second)) return std::nullopt;
    return canonical(option, set->second);
  }

  /// The broker's bounds apply again here, because they may have changed since the value was set.
  std::int64_t number(const std::string& name) const {
    const auto text = own(kind_ + "." + name);
    if (!text) return broker_.int64(broker_key(name));
    std::int64_t value = text::parse_integer(*text).value_or(0);
    const std::string bounded = name.starts_with("num.") ? name.substr(4) : name;
    if (const std::string max = broker_key("max." + bounded); find(Scope::broker, max)) {
      value = std::min(value, broker_.int64(max));
    }
    if (const std::string min = broker_key("min." + bounded); find(Scope::broker, min)) {
      value = std::max(value, broker_.int64(min));
    }
    return value;
  }
  Milliseconds ms(const std::string& name) const { return Milliseconds(number(name)); }

  MembershipSettings membership() const {
    const std::string heartbeat = "heartbeat.interval.ms";
    return {.session_timeout = ms("session.timeout.ms"),
            .heartbeat_interval = ms(heartbeat),
            .heartbeat_interval_is_set = server_.settings.contains(broker_key(heartbeat)) ||
                                         own_.contains(kind_ + "." + heartbeat),
            .assignment_interval = ms("assignment.interval.ms"),
            .max_size = broker_.int32(broker_key("max.size"))};
  }

 private:
  std::string broker_key(const std::string& name) const {
    return fmt::format("group.{}.{}", kind_, name);
  }

  const ServerConfig& server_;
  Values broker_;
  const Overrides& own_;
  std::string kind_;
};

std::optional<Milliseconds> reset_age_of(std::string_view strategy) {
  if (strategy == "latest") return std::nullopt;
  if (strategy == "earliest") return Milliseconds::max();
  constexpr Milliseconds thousand_years(32'000'000'000'000);
  const auto age = text::parse_duration(strategy.substr(strategy.find(':') + 1));
  return std::min(age.value_or(thousand_years), thousand_years);
}

}  // namespace

MembershipSettings consumer_group_settings(const ServerConfig& server, const Overrides& own) {
  return GroupValues(server, own, "consumer").membership();
}

ShareGroupSettings share_group_settings(const ServerConfig& server, const Overrides& own) {
  const GroupValues group(server, own, "share");
  const Values broker(server);
  return {.membership = group.membership(),
          .initialize_retry_interval = broker.ms("group.share.initialize.retry.interval.ms"),
          .lock_duration = group.ms("record.lock.duration.ms"),
          .delivery_count_limit = static_cast<std::int16_t>(group.number("delivery.count.limit")),
          .max_record_locks = static_cast<std::int32_t>(group.number("partition.max.record.locks")),
          .is_fair = broker.flag("cairn.group.share.fair.enable"),
          .reads_committed = group.own("share.isolation.level") == "read_committed",
          .may_renew = group.own("share.renew.acknowledge.enable") != "false",
          .reset_age = reset_age_of(group.own("share.auto.offset.reset").value_or("latest")),
          .dead_letter_topic = group.own("errors.deadletterqueue.topic.name").value_or(""),
          .copies_dead_letters = group.own("errors.deadletterqueue.copy.record.enable") == "true"};
}

StreamsGroupSettings streams_group_settings(const ServerConfig& server, const Overrides& own) {
  const GroupValues group(server, own, "streams");
  const std::string tags =
      group.own("streams.rack.aware.assignment.tags")
          .value_or(Values(server).text("group.streams.rack.aware.assignment.tags"));
  return {.membership = group.membership(),
          .initial_rebalance_delay = group.ms("initial.rebalance.delay.ms"),
          .task_offset_interval = group.ms("task.offset.interval.ms"),
          .acceptable_recovery_lag = group.number("acceptable.recovery.lag"),
          .standby_replicas = static_cast<std::int32_t>(group.number("num.standby.replicas")),
          .rack_aware_tags = split_list(tags)};
}

ShareBrokerSettings share_broker_settings(const ServerConfig& server) {
  const Values values(server);
  const std::string coordinator = "share.coordinator.", topic = coordinator + "state.topic.";
  return {
      .max_sessions = values.int32("group.share.max.share.sessions"),
      .topic_partitions = values.int32(topic + "num.partitions"),
      .topic_replication_factor = values.int16(topic + "replication.factor"),
      .topic_min_isr = values.int16(topic + "min.isr"),
      .topic_segment_bytes = values.int32(topic + "segment.bytes"),
      .topic_compression_codec = values.int32(topic + "compression.codec"),
      .load_buffer_size = values.int32(coordinator + "load.buffer.size"),
      .updates_per_snapshot = values.int32(coordinator + "snapshot.update.records.per.snapshot"),
      .write_timeout = values.ms(coordinator + "write.timeout.ms"),
      .cold_snapshot_interval = values.ms(coordinator + "cold.partition.snapshot.interval.ms"),
      .prune_interval = values.ms(topic + "prune.interval.ms"),
      .dead_letter_prefix = values.text("errors.deadletterqueue.topic.name.prefix"),
      .creates_dead_letter_topics =
          values.flag("errors.deadletterqueue.auto.create.topics.enable")};
}

bool has_streams_protocol(const ServerConfig& server) {
  const auto protocols = Values(server).list("group.coordinator.rebalance.protocols");
  return std::ranges::find(protocols, "streams") != protocols.end();
}

}  // namespace cairn::config
