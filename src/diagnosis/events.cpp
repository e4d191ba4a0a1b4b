// SPDX-License-Identifier: Apache-2.0
// The histories of several brokers as one list, and its events as sentences.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/event_codes.hpp>
#include <cairn/diagnosis/facts.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

bool is_from_metadata(const HistoryEvent& event) {
  return event.kind == EventKind::isr_change || event.kind == EventKind::leader_change ||
         event.code == event_code::topic_deleted || event.code == event_code::partitions_added ||
         event.code == event_code::broker_fenced || event.code == event_code::broker_unfenced;
}

std::string partitions_of_event(const HistoryEvent& event) {
  if (event.topic.empty()) return event.detail;
  if (event.partition < 0) return "partitions of " + event.topic;
  return fmt::format("{}-{}", event.topic, event.partition);
}

std::string describe_replicas(const ReportedEvent& event) {
  const std::string where = partitions_of_event(event);
  const char* text = "broker {} left the ISR of {}";
  if (event.code == event_code::follower_lagged)
    text = "broker {} fell behind and left the ISR of {}";
  if (event.code == event_code::follower_joined) text = "broker {} joined the ISR of {}";
  if (event.code == event_code::leader_elected) text = "broker {} became the leader of {}";
  if (event.code == event_code::leader_lost)
    text = "broker {} stopped leading {}, and no other replica was eligible";
  const std::string sentence = fmt::format(fmt::runtime(text), event.broker, where);
  return event.topic.empty() || event.detail.empty() ? sentence : sentence + ": " + event.detail;
}

std::string describe_replication(const ReportedEvent& event) {
  constexpr std::pair<std::string_view, const char*> texts[] = {
      {event_code::corruption_found, "broker {} found corrupt records in {}"},
      {event_code::replica_repaired, "broker {} repaired its replica of {}"},
      {event_code::repair_failed, "broker {} failed to repair its replica of {}"},
      {event_code::records_lost, "broker {} may have lost records of {}"},
      {event_code::resumed_from_remote, "broker {} found only the remote records of {}"},
      {event_code::committed_truncated, "broker {} truncated committed records of {}"},
      {event_code::epoch_behind_log,
       "broker {} does not serve {}, whose log is newer than the metadata"}};
  for (const auto& [code, text] : texts) {
    if (event.code != code) continue;
    const std::string sentence =
        fmt::format(fmt::runtime(text), event.reported_by, partitions_of_event(event));
    return event.detail.empty() ? sentence : sentence + ": " + event.detail;
  }
  return fmt::format("broker {} failed to replicate {}from broker {}: {}", event.reported_by,
                     event.topic.empty() ? "" : event.topic + " ", event.broker, event.detail);
}

std::string describe_node(const ReportedEvent& event) {
  if (event.code == event_code::broker_fenced)
    return fmt::format("broker {} was fenced", event.broker);
  if (event.code == event_code::broker_unfenced)
    return fmt::format("broker {} was unfenced", event.broker);
  if (event.code == event_code::stalled)
    return fmt::format("broker {} stalled for {}", event.reported_by, event.detail);
  if (event.code == event_code::paused)
    return fmt::format("the process of broker {} paused for {}", event.reported_by, event.detail);
  if (event.code == event_code::request_memory)
    return fmt::format("requests waited for memory on broker {}", event.reported_by);
  return fmt::format("broker {} reported {}", event.reported_by, event.code);
}

std::string describe_group_event(const ReportedEvent& event) {
  if (event.code == event_code::offsets_expired)
    return fmt::format("offsets of group {} expired", event.group);
  if (event.code == event_code::offsets_reset) {
    return fmt::format("{} reset the offset of group {} on {} {}", client_name(event), event.group,
                       partitions_of_event(event), event.detail);
  }
  return fmt::format("group {} rejected {}: {}", event.group, client_name(event),
                     with_detail(event.code, event.detail));
}

std::string describe_disconnection(const ReportedEvent& event) {
  const std::string text =
      fmt::format("{} disconnected from broker {}", client_name(event), event.reported_by);
  if (event.code == event_code::after_loopback_address)
    return text + " after it was told the address " + event.detail;
  return event.code == event_code::after_metadata ? text + " after reading the metadata" : text;
}

std::string describe_topic_event(const ReportedEvent& event) {
  if (event.code == event_code::topic_deleted)
    return fmt::format("topic {} was deleted", event.topic);
  if (event.code == event_code::partitions_added) {
    return fmt::format(
        "the partitions of topic {} were increased {}, so a key may now go to another one; "
        "producers and subscribers notice that within their metadata.max.age.ms, but consumers "
        "that "
        "assign partitions themselves do not",
        event.topic, event.detail);
  }
  if (event.code == event_code::topic_auto_created) {
    return fmt::format(
        "{} asked for the missing topic {}, which the broker creates automatically "
        "with the default settings",
        client_name(event), event.topic);
  }
  return fmt::format("{} wrote an expired record with the timestamp {} to topic {}",
                     client_name(event), event.detail, event.topic);
}

std::string describe_reading(const ReportedEvent& event) {
  if (event.code == event_code::fetch_waited)
    return fmt::format("a fetch of {} waited for fetch.min.bytes", client_name(event));
  const std::string where =
      fmt::format("offset {} of {}", event.offset, partitions_of_event(event));
  if (event.code == event_code::reread)
    return fmt::format("{} read {} again", client_name(event), where);
  return fmt::format("{} fetched {}, but the log {} at {}", client_name(event), where,
                     event.code == event_code::offset_below_start ? "started" : "ended",
                     event.detail);
}

}  // namespace

std::vector<ReportedEvent> merge_events(const std::map<BrokerId, BrokerFacts>& brokers) {
  const status::Node* longest_running = nullptr;
  for (const auto& [id, broker] : brokers) {
    const status::Node* const node = broker.report.node();
    if (node != nullptr &&
        (longest_running == nullptr || node->started < longest_running->started)) {
      longest_running = node;
    }
  }
  std::vector<ReportedEvent> all;
  for (const auto& [id, broker] : brokers) {
    for (HistoryEvent& event : combine_shard_events(broker.report.events)) {
      if (!is_from_metadata(event) || broker.report.node() == longest_running)
        all.push_back({std::move(event), id});
    }
  }
  std::ranges::sort(all, std::greater(), [](const ReportedEvent& event) {
    return std::tie(event.last, event.first, event.code, event.topic, event.partition);
  });
  return all;
}

std::string describe(const ReportedEvent& event) {
  const std::string client = client_name(event);
  const BrokerId broker = event.reported_by;
  switch (event.kind) {
    case EventKind::isr_change:
    case EventKind::leader_change:
      return describe_replicas(event);
    case EventKind::rebalance:
      return fmt::format("group {} rebalanced: {}", event.group, event.detail);
    case EventKind::group:
      return describe_group_event(event);
    case EventKind::rejected_request:
      return fmt::format("broker {} rejected a request of {} for {}: {}", broker, client,
                         event.topic.empty() ? "transactional ID " + event.transactional_id
                                             : "topic " + event.topic,
                         with_detail(event.code, event.detail));
    case EventKind::denial:
      return event.detail;
    case EventKind::failed_login:
      return fmt::format("{} failed to authenticate at broker {}: {}", client, broker,
                         event.detail);
    case EventKind::throttling:
      return fmt::format("broker {} throttled {}: {}", broker, client, event.detail);
    case EventKind::closed_connection:
      return fmt::format("broker {} closed the connection of {}: {}", broker, client, event.detail);
    case EventKind::disconnection:
      return describe_disconnection(event);
    case EventKind::producer_start:
      if (event.code == event_code::producer_id_issued)
        return fmt::format("{} got a new producer ID from broker {}", client, broker);
      return fmt::format("{} took over transactional ID {} in {}", client, event.transactional_id,
                         event.detail);
    case EventKind::replication:
      return describe_replication(event);
    case EventKind::reading:
      return describe_reading(event);
    case EventKind::error_response:
      return fmt::format("broker {} returned {} to {}{}", broker,
                         with_detail(event.code, event.detail), client, resource_of(event));
    case EventKind::topic:
      return describe_topic_event(event);
    case EventKind::node:
      break;
  }
  return describe_node(event);
}

}  // namespace cairn::diagnosis
