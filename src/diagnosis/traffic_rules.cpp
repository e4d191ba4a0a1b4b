// SPDX-License-Identifier: Apache-2.0
// Findings from the brokers' recent traffic: flapping ISRs, slow produce requests and hot brokers.
#include <algorithm>
#include <numeric>
#include <set>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

constexpr double slow_ms = 250;
constexpr const char* causes_of_pauses =
    "check for CPU limits, swapping, a suspended virtual machine or a stop signal";

/// The last half minute.
std::span<const status::Traffic> latest_traffic(const status::Report& report) {
  constexpr std::size_t points = 6;
  return std::span(report.traffic).last(std::min(points, report.traffic.size()));
}

double highest(std::span<const status::Traffic> points, double status::Traffic::* value) {
  return points.empty() ? 0 : std::ranges::max(points, {}, value).*value;
}

/// Empty if the broker was only unavailable, as in planned restarts.
std::string why_flapping(const Examination& exam, BrokerId id, Duration window) {
  for (const ReportedEvent* event : exam.events(EventKind::node, window)) {
    if (event->code != event_code::stalled || event->reported_by != id) continue;
    return fmt::format("the broker's process pauses: it stalled {}, most recently for {}",
                       counted(event->count, "time"), event->detail);
  }
  for (const ReportedEvent* event : exam.events(EventKind::isr_change, window)) {
    if (event->code == event_code::follower_disk_unhealthy && event->broker == id)
      return "its disk is unhealthy at times; check the device and its free space";
  }
  const double flush_ms = highest(exam.report(id).traffic, &status::Traffic::flush_p99_ms);
  if (flush_ms >= slow_ms)
    return "its disk is slow: flushes took up to " + milliseconds_text(flush_ms);
  const auto has_lagged = [id](const ReportedEvent* event) {
    return event->code == event_code::follower_lagged && event->broker == id;
  };
  if (std::ranges::none_of(exam.events(EventKind::isr_change, window), has_lagged)) return "";
  return "unknown: the broker reports neither pauses nor slow flushes; check its network";
}

void examine_flapping(Examination& exam) {
  constexpr std::chrono::minutes window(15);
  constexpr std::int64_t least_shrinks = 3;
  struct Shrinks {
    std::map<std::pair<std::string, std::int32_t>, std::int64_t> by_partition;
    std::vector<const ReportedEvent*> events;
  };
  std::map<BrokerId, Shrinks> by_broker;
  for (const ReportedEvent* event : exam.events(EventKind::isr_change, window)) {
    if (event->code == event_code::follower_joined) continue;
    by_broker[event->broker].by_partition[{event->topic, event->partition}] += event->count;
    by_broker[event->broker].events.push_back(event);
  }
  for (const auto& [id, shrinks] : by_broker) {
    const auto& most = *std::ranges::max_element(shrinks.by_partition, {},
                                                 [](const auto& one) { return one.second; });
    if (most.second < least_shrinks) continue;
    std::string cause = why_flapping(exam, id, window);
    if (cause.empty()) continue;
    Finding finding{.code = Code::isr_flapping,
                    .subject = broker_subject(id),
                    .summary = fmt::format("broker {} has left the same ISR {} within {} minutes",
                                           id, counted(most.second, "time"), window.count()),
                    .cause = std::move(cause),
                    .evidence = {as_evidence(*shrinks.events.front())},
                    .since = shrinks.events.back()->first,
                    .next_command = fmt::format("cairn why broker {}", id)};
    for (const ReportedEvent* event : shrinks.events)
      finding.related.push_back({Subject::Kind::topic, event->topic});
    exam.add(std::move(finding));
  }
}

/// The topics that the broker leads, if the question is about one.
void relate_to_led_topic(const Examination& exam, BrokerId id, Finding& finding) {
  const client::TopicMetadata* const topic = exam.facts.topic(exam.question.subject.topic());
  if (topic == nullptr) return;
  const bool leads = std::ranges::any_of(topic->partitions, [&](const auto& partition) {
    return partition.leader == id && exam.covers({topic->name, partition.index});
  });
  if (leads) finding.related.push_back(exam.question.subject);
}

std::set<BrokerId> followers_of(const Examination& exam, BrokerId leader) {
  std::set<BrokerId> followers;
  for (const client::TopicMetadata& topic : exam.facts.status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      if (partition.leader == leader)
        followers.insert(partition.replicas.begin(), partition.replicas.end());
    }
  }
  followers.erase(leader);
  return followers;
}

/// Every request and flush in progress lasts as long as a pause of its broker or of a follower.
bool explain_by_pause(const Examination& exam, BrokerId id, Finding& finding) {
  constexpr std::chrono::seconds span_of_latest_traffic(40);
  const std::set<BrokerId> followers = followers_of(exam, id);
  const ReportedEvent* pause = nullptr;
  for (const ReportedEvent* event : exam.events(EventKind::node, span_of_latest_traffic)) {
    if (event->code != event_code::stalled) continue;
    if (event->reported_by == id || (pause == nullptr && followers.contains(event->reported_by)))
      pause = event;
  }
  const auto is_slow = [](const auto& one) { return one.state == log::DiskState::slow; };
  if (pause == nullptr || std::ranges::any_of(exam.storage.directories, is_slow)) return false;
  // A pause is in one or two samples; a slow disk is in all of them.
  const auto is_late = [](const status::Traffic& one) { return one.produce_p99_ms >= slow_ms; };
  if (std::ranges::count_if(latest_traffic(exam.report(id)), is_late) > 2 * pause->count + 1)
    return false;
  finding.code = Code::produce_slow_pause;
  finding.cause = fmt::format("the process of broker {} paused for {}; {}", pause->reported_by,
                              pause->detail, causes_of_pauses);
  finding.evidence = {as_evidence(*pause)};
  finding.related.push_back(broker_subject(pause->reported_by));
  return true;
}

void examine_pauses(Examination& exam) {
  for (const ReportedEvent* event : exam.events(EventKind::node)) {
    const Subject broker = broker_subject(event->reported_by);
    if (event->code != event_code::paused || exam.has(Code::broker_paused, broker)) continue;
    exam.add({.code = Code::broker_paused,
              .subject = broker,
              .summary = fmt::format("broker {} did not run for {}", broker.name, event->detail),
              .cause = fmt::format("its process paused; {}", causes_of_pauses),
              .evidence = {as_evidence(*event)},
              .since = event->first,
              .next_command = "cairn cluster health"});
  }
}

void explain_slow_produce(const Examination& exam, BrokerId id, double p99_ms, Finding& finding) {
  if (explain_by_pause(exam, id, finding)) return;
  const auto flush_ms = [&](BrokerId of) {
    return highest(latest_traffic(exam.report(of)), &status::Traffic::flush_p99_ms);
  };
  // A request may wait for the flush in progress and for its own.
  const double enough_ms = p99_ms / 4;
  if (flush_ms(id) >= enough_ms) {
    finding.code = Code::produce_slow_flush;
    finding.cause =
        "its own disk is slow: the p99 of flushes is " + milliseconds_text(flush_ms(id));
    return;
  }
  const bool waits =
      highest(latest_traffic(exam.report(id)), &status::Traffic::produce_wait_p99_ms) >= p99_ms / 2;
  if (!waits) {
    finding.cause = "unknown: it does not wait for flushes or followers; check its CPU usage";
    return;
  }
  const std::set<BrokerId> followers = followers_of(exam, id);
  for (const auto& [follower, unused] : exam.facts.brokers) {
    if (!followers.contains(follower) || flush_ms(follower) < enough_ms) continue;
    finding.code = Code::produce_slow_follower;
    finding.cause = fmt::format("it waits for its follower, broker {}, whose p99 of flushes is {}",
                                follower, milliseconds_text(flush_ms(follower)));
    finding.related.push_back(broker_subject(follower));
    finding.next_command = fmt::format("cairn why broker {}", follower);
    return;
  }
  finding.cause =
      followers.empty()
          ? "unknown: it has no followers, and its flushes are fast; check its CPU usage"
          : "unknown: it waits for followers, but none reports slow flushes; check the network";
}

void examine_latency(Examination& exam, BrokerId id) {
  Finding finding{.code = Code::produce_slow,
                  .subject = broker_subject(id),
                  .next_command = fmt::format("cairn config get broker {}", id)};
  relate_to_led_topic(exam, id, finding);
  // Requests wait for memory before they are read, so the wait is in no latency.
  for (const ReportedEvent* event : exam.events(EventKind::node, std::chrono::seconds(30))) {
    if (event->code != event_code::request_memory || event->reported_by != id || event->count < 10)
      continue;
    finding.code = Code::produce_slow_memory;
    finding.summary = fmt::format("broker {} delays reading produce requests", id);
    finding.cause = "the requests in progress have used up queued.max.request.bytes";
    finding.evidence = {as_evidence(*event)};
    finding.since = event->first;
    return exam.add(std::move(finding));
  }
  const auto points = latest_traffic(exam.report(id));
  const auto is_slow = [](const status::Traffic& point) { return point.produce_p99_ms >= slow_ms; };
  // One slow interval is normal when a leader changes.
  if (std::ranges::count_if(points, is_slow) < 2) return;
  const double p99_ms = highest(points, &status::Traffic::produce_p99_ms);
  finding.summary = fmt::format("produce requests to broker {} are slow: the p99 is {}", id,
                                milliseconds_text(p99_ms));
  finding.since = from_timestamp(std::ranges::find_if(points, is_slow)->time);
  explain_slow_produce(exam, id, p99_ms, finding);
  // A stalled disk completes no flush, so no latency shows it. It has a finding of its own.
  const auto is_stalled = [](const auto& one) { return one.state == log::DiskState::stalled; };
  if (finding.code == Code::produce_slow &&
      std::ranges::any_of(exam.storage.directories, is_stalled))
    return;
  exam.add(std::move(finding));
}

double produced_to(const status::Report& report) {
  const auto points = latest_traffic(report);
  if (points.empty()) return 0;
  const auto add = [](double sum, const status::Traffic& point) { return sum + point.bytes_in; };
  return std::accumulate(points.begin(), points.end(), 0.0, add) /
         static_cast<double>(points.size());
}

void examine_hot_broker(Examination& exam, BrokerId id) {
  const Facts& facts = exam.facts;
  std::int64_t led = 0, not_preferred = 0, growth = 0, most_growth = 0;
  TopicPartition hottest;
  for (const client::TopicMetadata& topic : facts.status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      if (partition.leader != id) continue;
      const TopicPartition name{topic.name, partition.index};
      const LogFacts* const before = facts.earlier ? facts.earlier->log(name) : nullptr;
      const std::int64_t grown = before == nullptr ? 0 : facts.log(name)->size - before->size;
      if (grown <= 0) continue;
      ++led;
      not_preferred += partition.replicas.front() != id ? 1 : 0;
      growth += grown;
      if (grown > most_growth) std::tie(most_growth, hottest) = std::tie(grown, name);
    }
  }
  if (led == 0) return;
  Finding finding{
      .subject = broker_subject(id),
      .summary = fmt::format("broker {} receives most of the cluster's produced bytes: {}/s", id,
                             human_bytes(produced_to(exam.report(id))))};
  if (most_growth * 2 > growth) {
    finding.code = Code::hot_partition;
    finding.cause = fmt::format(
        "{} takes {} % of them: its topic has few partitions or skewed keys, which matters only if "
        "the broker is overloaded",
        hottest, most_growth * 100 / growth);
    finding.next_command = command_on("cairn topic describe", hottest.topic);
    finding.related = {partition_subject(hottest)};
  } else if (not_preferred * 3 >= led) {
    finding.code = Code::hot_leaders;
    finding.cause = fmt::format("it is not the preferred leader of {} of its {}", not_preferred,
                                counted(led, "active partition"));
    finding.next_command = "cairn cluster elect preferred --all";
  } else {
    return;
  }
  exam.add(std::move(finding));
}

}  // namespace

std::optional<BrokerId> hot_broker(const Facts& facts) {
  constexpr double least_rate = 1 << 20, share_of_all = 0.75;
  double sum = 0, most = 0;
  BrokerId hottest = no_broker;
  for (const auto& [id, broker] : facts.brokers) {
    const double rate = produced_to(broker.report);
    sum += rate;
    if (rate > most) std::tie(most, hottest) = std::tie(rate, id);
  }
  if (facts.brokers.size() < 2 || most < least_rate || most < sum * share_of_all)
    return std::nullopt;
  return hottest;
}

void examine_traffic(Examination& exam) {
  examine_flapping(exam);
  examine_pauses(exam);
  for (const auto& [id, broker] : exam.facts.brokers) examine_latency(exam, id);
  if (const auto id = hot_broker(exam.facts)) examine_hot_broker(exam, *id);
}

}  // namespace cairn::diagnosis
