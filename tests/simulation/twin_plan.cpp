// SPDX-License-Identifier: Apache-2.0
#include "twin_plan.hpp"

#include <array>
#include <set>

#include <fmt/format.h>

namespace cairn::simulation {
namespace {

using std::chrono::milliseconds;

/// Small fetches at a low rate make a move of a few kilobytes last for seconds.
Settings draw_twin_settings(Random& random) {
  const std::string rate = fmt::to_string(random.chance(0.7) ? 1'500 : 1'000'000);
  Settings settings{
      {"min.insync.replicas", "2"},
      {"replica.lag.time.max.ms", "3000"},
      {"replica.fetch.max.bytes", random.chance(0.7) ? "400" : "1000000"},
      {"log.cleaner.backoff.ms", "300"},
      {"cairn.balancer.settle.ms", "1000"},
      {"cairn.balancer.repair.delay.ms", fmt::to_string(random.between(1'500, 5'000))},
      {"cairn.balancer.min.bytes.per.second", rate},
      {"cairn.balancer.max.bytes.per.second", rate}};
  if (random.chance(0.5)) {  // followers then lag, as they do on a busy machine
    settings["replica.fetch.min.bytes"] = "100000";
    settings["replica.fetch.wait.max.ms"] = "150";
  }
  if (random.chance(0.3)) settings["log.dirs"] = "/data,/more";  // on one file system
  return settings;
}

TwinTopic draw_twin_topic(Random& random, std::size_t number, int brokers) {
  constexpr std::array acks{client::Acks::all, client::Acks::leader, client::Acks::leader,
                            client::Acks::none};
  TwinTopic topic{.name = fmt::format("topic-{}", number),
                  .partitions = static_cast<std::int32_t>(random.between(1, 3)),
                  .replicas = static_cast<std::int16_t>(random.between(1, std::min(brokers, 3))),
                  .is_compacted = random.chance(0.35)};
  if (random.chance(0.4)) topic.replicas = static_cast<std::int16_t>(std::min(brokers, 3));
  if (!topic.is_compacted) topic.acks = acks[random.below(acks.size())];
  return topic;
}

void draw_twin_events(Random& random, Duration length, TwinPlan& plan) {
  using enum TwinEvent::Kind;
  std::set<int> running;
  for (int id = 2; id < 2 + plan.first_brokers; ++id) running.insert(id);
  for (Duration at = milliseconds(3'000); at < length;
       at += milliseconds(random.between(200, 2'500))) {
    const int node = static_cast<int>(random.between(2, plan.brokers + 1));
    const int topic = static_cast<int>(random.below(plan.topics.size()));
    const std::uint64_t drawn = random.below(10);
    if (drawn < 6 && running.insert(node).second) {
      plan.events.push_back({at, start, node});
    } else if (drawn < 6 && running.size() > 2) {
      plan.events.push_back({at, random.chance(0.5) ? stop : kill, node});
      running.erase(node);
    } else if (drawn == 6 && plan.has_drains) {
      plan.events.push_back({at, drain, random.chance(0.7) ? node : 0});
    } else if (drawn == 7) {
      plan.events.push_back({at, create_topic, static_cast<int>(plan.topics.size())});
      plan.topics.push_back(draw_twin_topic(random, plan.topics.size(), plan.first_brokers));
    } else {
      plan.events.push_back({at, drawn == 8 ? add_partition : elect, topic});
    }
  }
}

}  // namespace

TwinPlan draw_twin_plan(Random& random, Duration length) {
  TwinPlan plan{.brokers = static_cast<int>(random.between(4, 6))};
  plan.racks = random.chance(0.5) ? 3 : 0;
  plan.first_brokers =
      static_cast<int>(random.chance(0.4) ? plan.brokers : random.between(1, plan.brokers));
  plan.has_drains = random.chance(0.4);
  plan.settings = draw_twin_settings(random);
  plan.first_topics = static_cast<std::size_t>(random.between(2, 3));
  while (plan.topics.size() < plan.first_topics)
    plan.topics.push_back(draw_twin_topic(random, plan.topics.size(), plan.first_brokers));
  draw_twin_events(random, length, plan);
  return plan;
}

std::string TwinPlan::words() const {
  constexpr std::array kinds{"start", "stop", "kill", "drain", "create", "grow", "elect"};
  std::string text = fmt::format("{} of {} brokers, {} racks", first_brokers, brokers, racks);
  for (const TwinTopic& topic : topics) {
    text += fmt::format("; {} {}x{} acks={}{}", topic.name, topic.partitions, topic.replicas,
                        static_cast<int>(topic.acks), topic.is_compacted ? " compacted" : "");
  }
  for (const TwinEvent& event : events) {
    text += fmt::format("; {:.1f} s {} {}", to_seconds(event.at),
                        kinds[static_cast<std::size_t>(event.kind)], event.subject);
  }
  return text;
}

}  // namespace cairn::simulation
