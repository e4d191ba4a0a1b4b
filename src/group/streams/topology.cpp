// SPDX-License-Identifier: Apache-2.0
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/group/streams/topology.hpp>
#include <cairn/machine/placement.hpp>

namespace cairn::group {
namespace {

using Subtopology = Topology::Subtopology;
using PartitionCounts = std::map<std::string, std::int32_t>;

/// These bound the time for which one group can occupy its coordinator's shard.
constexpr std::size_t most_subtopologies = 2'000;
constexpr std::int64_t most_tasks = 100'000;

std::unexpected<Error> invalid_topology(std::string_view why) {
  return fail(ErrorCode::streams_invalid_topology, "the topology is invalid", why);
}

std::string summary_of(const std::set<std::string>& topics) {
  constexpr std::size_t shown = 3;
  const auto end = std::next(topics.begin(), std::min(std::ssize(topics), std::ptrdiff_t{shown}));
  const std::string names = fmt::format("{}", fmt::join(topics.begin(), end, ", "));
  if (topics.size() <= shown) return names;
  return fmt::format("{} and {} additional topics", names, topics.size() - shown);
}

std::vector<Topology::TopicInfo> stored_topics(const auto& topics) {
  std::vector<Topology::TopicInfo> stored;
  for (const auto& topic : topics) {
    stored.push_back({.name = topic.name,
                      .partitions = topic.partitions,
                      .replication_factor = topic.replication_factor});
    for (const auto& config : topic.topic_configs) {
      stored.back().topic_configs.push_back({.key = config.key, .value = config.value});
    }
  }
  return stored;
}

Result<> check_subtopology(const Subtopology& part) {
  if (!part.source_topic_regex.empty()) {
    return fail(ErrorCode::invalid_request,
                "Streams groups do not support patterns for source topics. Name the topics, or "
                "set group.protocol=classic.");
  }
  for (const auto& changelog : part.state_changelog_topics) {
    if (changelog.partitions == 0) continue;
    return invalid_topology(fmt::format(
        "The changelog topic {:.250} must not have a partition count.", changelog.name));
  }
  const auto are_below = [](const std::vector<std::int16_t>& indexes, std::size_t size) {
    return std::ranges::all_of(indexes,
                               [size](auto i) { return i >= 0 && std::cmp_less(i, size); });
  };
  for (const auto& group : part.copartition_groups) {
    if (!are_below(group.source_topics, part.source_topics.size()) ||
        !are_below(group.repartition_source_topics, part.repartition_source_topics.size())) {
      return invalid_topology("A copartition group refers to a topic that is not a source.");
    }
  }
  return {};
}

/// The order in which Kafka visits them: that of a java.util.HashMap of their IDs. It decides the
/// partition count of a repartition topic that several subtopologies write to.
std::vector<const Subtopology*> in_kafka_order(const Topology& topology) {
  std::uint32_t buckets = 16;
  while (topology.subtopologies.size() > buckets / 4 * 3) buckets *= 2;
  std::vector<const Subtopology*> parts;
  for (const Subtopology& part : topology.subtopologies) parts.push_back(&part);
  std::ranges::sort(parts, {}, [buckets](const Subtopology* part) {
    const auto hash = static_cast<std::uint32_t>(machine::java_string_hash(part->subtopology_id));
    return std::pair((hash ^ hash >> 16) % buckets, part);
  });
  return parts;
}

/// Decides the partition counts in Kafka's order of steps, so that both accept the same topics.
class TopologyPlan {
 public:
  TopologyPlan(const Topology& topology, const ClusterView& cluster)
      : topology_(topology), cluster_(cluster) {}

  Result<ConfiguredTopology> run() {
    for_each_topic(topology_.subtopologies, [this](const std::string& name) { add_to_hash(name); });
    if (!has_sources()) return std::move(plan_);
    TRY(decide_repartition_topics());
    for (const Subtopology* part : in_kafka_order(topology_)) {
      for (const auto& group : part->copartition_groups) copartition(*part, group);
    }
    if (plan_.problem) return std::move(plan_);
    TRY(decide_tasks());
    compare_internal_topics();
    return std::move(plan_);
  }

 private:
  void add_to_hash(const std::string& name) {
    const auto topic = cluster_.topic(name);
    if (!topic) return;
    const auto partitions = static_cast<std::uint64_t>(topic->partitions);
    plan_.metadata_hash =
        static_cast<std::int64_t>(static_cast<std::uint64_t>(plan_.metadata_hash) + topic->id.high +
                                  (topic->id.low | 1) * partitions);
  }

  void report(StreamsStatus status, std::string detail) {
    if (!plan_.problem) plan_.problem = status_entry(status, std::move(detail));
  }

  /// Of the existing topic, or else as decided; 0 if neither is known.
  std::int32_t partitions_of(const std::string& name) const {
    if (const auto topic = cluster_.topic(name)) return topic->partitions;
    const auto decided = plan_.internal_partitions.find(name);
    return decided != plan_.internal_partitions.end() ? decided->second : 0;
  }

  bool has_sources() {
    std::set<std::string> missing;
    for (const Subtopology& part : topology_.subtopologies) {
      for (const std::string& topic : part.source_topics) {
        if (!cluster_.topic(topic)) missing.insert(topic);
      }
    }
    if (missing.empty()) return true;
    report(StreamsStatus::missing_source_topics,
           fmt::format("Source topics {} are missing.", summary_of(missing)));
    return false;
  }

  Result<> decide_repartition_topics() {
    PartitionCounts& counts = plan_.internal_partitions;
    std::vector<const Subtopology*> undecided = in_kafka_order(topology_);
    for (const Subtopology* part : undecided) {
      for (const auto& topic : part->repartition_source_topics) {
        if (topic.partitions != 0) counts[topic.name] = topic.partitions;
      }
    }
    const auto decide = [&](const Subtopology* part) {
      std::int32_t most = 0;
      for (const std::string& topic : part->source_topics) {
        most = std::max(most, partitions_of(topic));
      }
      for (const auto& topic : part->repartition_source_topics) {
        if (counts.contains(topic.name)) most = std::max(most, counts[topic.name]);
      }
      if (most <= 0) return false;
      for (const std::string& sink : part->repartition_sink_topics) counts.try_emplace(sink, most);
      return true;
    };
    while (std::erase_if(undecided, decide) > 0) {
    }
    for (const Subtopology& part : topology_.subtopologies) {
      for (const auto& topic : part.repartition_source_topics) {
        if (counts.contains(topic.name) && counts[topic.name] > 0) continue;
        return invalid_topology(fmt::format(
            "The partition count of the repartition topic {} cannot be determined. No subtopology "
            "writes to it, or the topology has a cycle.",
            topic.name));
      }
    }
    return {};
  }

  void copartition(const Subtopology& part, const Topology::CopartitionGroup& group) {
    PartitionCounts fixed, flexible;
    for (const std::int16_t index : group.source_topics) {
      const std::string& name = part.source_topics[static_cast<std::size_t>(index)];
      fixed[name] = partitions_of(name);
    }
    for (const std::int16_t index : group.repartition_source_topics) {
      const auto& topic = part.repartition_source_topics[static_cast<std::size_t>(index)];
      (topic.partitions != 0 ? fixed : flexible)[topic.name] = partitions_of(topic.name);
    }
    std::int32_t count = 0;
    std::vector<std::string> listed;
    for (const auto& [name, partitions] : fixed.empty() ? flexible : fixed) {
      count = std::max(count, partitions);
      listed.push_back(fmt::format("{}={}", name, partitions));
    }
    if (std::ranges::any_of(fixed, [count](const auto& one) { return one.second != count; })) {
      report(StreamsStatus::incorrectly_partitioned_topics,
             fmt::format("Copartitioned topics have different partition counts: {:.5000}.",
                         fmt::to_string(fmt::join(listed, ", "))));
    }
    for (const auto& [name, unused] : flexible) plan_.internal_partitions[name] = count;
  }

  Result<> decide_tasks() {
    std::int64_t total = 0;
    for (const Subtopology& part : topology_.subtopologies) {
      ConfiguredSubtopology& configured = plan_.subtopologies[part.subtopology_id];
      const auto add_source = [&](const std::string& name) {
        configured.sources[name] = partitions_of(name);
        configured.tasks = std::max(configured.tasks, configured.sources[name]);
      };
      for (const std::string& topic : part.source_topics) add_source(topic);
      for (const auto& topic : part.repartition_source_topics) add_source(topic.name);
      if (configured.sources.empty()) {
        return invalid_topology(
            fmt::format("The subtopology {:.250} has no source topic.", part.subtopology_id));
      }
      configured.is_stateful = !part.state_changelog_topics.empty();
      for (const auto& topic : part.state_changelog_topics) {
        plan_.internal_partitions[topic.name] = configured.tasks;
      }
      total += configured.tasks;
    }
    if (total <= most_tasks) return {};
    return invalid_topology(fmt::format("The topology has more than {} tasks.", most_tasks));
  }

  void compare_internal_topics() {
    std::set<std::string> missing;
    const auto compare = [&](const Topology::TopicInfo& topic) {
      const std::int32_t wanted = plan_.internal_partitions.at(topic.name);
      if (const auto existing = cluster_.topic(topic.name)) {
        if (existing->partitions == wanted) return;
        return report(StreamsStatus::incorrectly_partitioned_topics,
                      fmt::format("The internal topic {} has {} partitions, but needs {}.",
                                  topic.name, existing->partitions, wanted));
      }
      if (!missing.insert(topic.name).second) return;
      auto& created = plan_.missing_topics.emplace_back();
      created.name = topic.name;
      created.num_partitions = wanted;
      created.replication_factor = topic.replication_factor;
      if (topic.replication_factor == 0) created.replication_factor = -1;  // the broker's default
      for (const auto& config : topic.topic_configs) {
        created.configs.push_back({.name = config.key, .value = config.value});
      }
    };
    for (const Subtopology& part : topology_.subtopologies) {
      std::ranges::for_each(part.repartition_source_topics, compare);
      std::ranges::for_each(part.state_changelog_topics, compare);
    }
    if (plan_.problem) plan_.missing_topics.clear();
    if (missing.empty()) return;
    report(StreamsStatus::missing_internal_topics,
           "Internal topics are missing: " + summary_of(missing));
  }

  const Topology& topology_;
  const ClusterView& cluster_;
  ConfiguredTopology plan_;
};

}  // namespace

Topology stored_topology(const protocol::StreamsGroupHeartbeatRequest::Topology& topology) {
  Topology stored{.epoch = topology.epoch};
  for (const auto& part : topology.subtopologies) {
    stored.subtopologies.push_back(
        {.subtopology_id = part.subtopology_id,
         .source_topics = part.source_topics,
         .source_topic_regex = part.source_topic_regex,
         .state_changelog_topics = stored_topics(part.state_changelog_topics),
         .repartition_sink_topics = part.repartition_sink_topics,
         .repartition_source_topics = stored_topics(part.repartition_source_topics)});
    for (const auto& group : part.copartition_groups) {
      stored.subtopologies.back().copartition_groups.push_back(
          {.source_topics = group.source_topics,
           .source_topic_regex = group.source_topic_regex,
           .repartition_source_topics = group.repartition_source_topics});
    }
  }
  return stored;
}

bool is_same_topology(Topology one, Topology other) {
  std::ranges::sort(one.subtopologies, {}, &Subtopology::subtopology_id);
  std::ranges::sort(other.subtopologies, {}, &Subtopology::subtopology_id);
  return one == other;
}

Result<> check_topology(const Topology& topology) {
  if (topology.subtopologies.size() > most_subtopologies) {
    return invalid_topology(
        fmt::format("The topology has more than {} subtopologies.", most_subtopologies));
  }
  std::set<std::string_view> ids;
  for (const Subtopology& part : topology.subtopologies) {
    if (!ids.insert(part.subtopology_id).second) {
      return invalid_topology(
          fmt::format("Two subtopologies have the ID {:.250}.", part.subtopology_id));
    }
    TRY(check_subtopology(part));
  }
  return {};
}

Result<ConfiguredTopology> configure_topology(const Topology& topology,
                                              const ClusterView& cluster) {
  TRY(check_topology(topology));  // a stored one may be Kafka's, which checks less
  return TopologyPlan(topology, cluster).run();
}

}  // namespace cairn::group
