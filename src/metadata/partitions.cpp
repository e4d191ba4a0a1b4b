// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <span>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/flushing.hpp>
#include <cairn/metadata/partitions.hpp>

#include "assignments.hpp"
#include "wire.hpp"

namespace cairn::metadata {
namespace {

/// What is set of a key for a resource, as Kafka reads it: "True" is true, " +2" is 2.
std::optional<std::string> value_set(const Image& image, ResourceType type, std::string_view name,
                                     std::string_view key) {
  const auto overrides = image.overrides(type, name);
  const auto at = overrides->find(key);
  if (at == overrides->end()) return std::nullopt;
  const auto scope = type == ResourceType::topic ? config::Scope::topic : config::Scope::broker;
  return config::canonical(*config::find(scope, key), at->second);
}

/// A topic's value of a key, else that of all brokers, else the static one.
std::string topic_value(const Image& image, const Topic& topic, const config::ServerConfig& server,
                        std::string_view key) {
  if (auto own = value_set(image, ResourceType::topic, topic.name, key)) return *std::move(own);
  if (auto all = value_set(image, ResourceType::broker, "", key)) return *std::move(all);
  return config::value_of(server, key).value_or("");
}

/// Who leaves the partitions, if anybody does.
struct Leaving {
  BrokerId id = no_broker;
  Stop stop = Stop::clean;
  std::function<bool(BrokerId)> lives = {};  // who else does; none: all that are active
  const Broker* process = nullptr;           // the registration of the process that leaves
};

/// The ISR without the one that leaves; or, where nobody in it can lead on and all have what is
/// committed (`flushed`), without any: with ELR they are eligible then, else the last stay in it.
std::vector<BrokerId> isr_without(const Partition& partition, const Leaving& leaving,
                                  const PartitionChange::Rules& rules, bool flushed) {
  std::vector<BrokerId> rest = without(partition.isr, {leaving.id});
  const auto there = [&](BrokerId id) {
    return rules.has_directory(id, partition.directory_of(id));
  };
  const auto leads_on = [&](BrokerId id) {
    const bool awaits_report = partition.leader == no_broker && rules.reports_logs(id);
    return rules.acceptable(id) && there(id) && !awaits_report;
  };
  if (!partition.in_isr(leaving.id) || !flushed || leaving.stop == Stop::for_good) return rest;
  if (std::ranges::any_of(rest, leads_on)) return rest;
  if (rules.elr) return {};
  return there(leaving.id) ? partition.isr : rest;
}

/// Whether another that has all that is committed is not fenced. Silent or not, it may yet lead,
/// and would lose records to a leader elected uncleanly.
bool another_may_lead(const Image& image, const Partition& partition, BrokerId leaving) {
  return std::ranges::any_of(partition.replicas, [&](BrokerId id) {
    return id != leaving && (partition.in_isr(id) || contains(partition.elr, id)) &&
           image.is_active(id) && image.broker(id)->has_directory(partition.directory_of(id));
  });
}

template <class Concerned>
std::vector<Record> change_partitions(const Image& image, const config::ServerConfig& server,
                                      const std::function<bool(BrokerId)>& acceptable,
                                      const Leaving& leaving, Concerned&& concerned) {
  std::vector<Record> records;
  for (const auto& [id, topic] : image.topics) {
    std::optional<PartitionChange::Rules> rules;  // made for topics that are concerned
    bool unclean_election = false, flushed = false;
    for (const auto& [index, partition] : topic->partitions) {
      if (!concerned(partition)) continue;
      if (!rules) {
        rules = partition_rules(image, server, *topic, acceptable);
        unclean_election = unclean_election_enabled(image, *topic, server);
        flushed = leaving.process != nullptr && flushes_before_ack(image, *topic, *leaving.process);
        if (flushed && leaving.lives) {
          rules->acceptable = [&](BrokerId id) { return acceptable(id) && leaving.lives(id); };
        }
      }
      PartitionChange change(id, index, partition, *rules);
      if (unclean_election && !another_may_lead(image, partition, leaving.id)) {
        change.set_election(Election::unclean);
      }
      if (leaving.id != no_broker) {
        change.set_target_isr(isr_without(partition, leaving, *rules, flushed));
        const bool lacks = leaving.stop == Stop::unclean && !flushed;
        if (lacks || leaving.stop == Stop::for_good) change.set_unclean_shutdown(leaving.id);
      }
      if (auto record = change.build()) records.push_back(*std::move(record));
    }
  }
  return records;
}

}  // namespace

PartitionChange::Rules partition_rules(const Image& image, const config::ServerConfig& server,
                                       const Topic& topic,
                                       std::function<bool(BrokerId)> acceptable) {
  return {.metadata_version = image.metadata_version(),
          .min_isr = effective_min_isr(image, topic, server),
          .elr = supports_elr(image),
          .acceptable = std::move(acceptable),
          .has_directory =
              [&image](BrokerId id, const DirectoryId& directory) {
                const Broker* broker = image.broker(id);
                return broker != nullptr && broker->has_directory(directory);
              },
          .directory_of_new = [&image](BrokerId id) { return default_directory(image, id); },
          .reports_logs = [&image](BrokerId id) { return reports_disks(image, id); },
          .is_healthy =
              [&image](const Partition& partition, BrokerId id) {
                return disk_condition(image, partition, id).state == log::DiskState::healthy;
              },
          .hands_over = [&image](BrokerId id) { return hands_over(image, id); }};
}

std::int32_t effective_min_isr(const Image& image, const Topic& topic,
                               const config::ServerConfig& server) {
  const std::string text = topic_value(image, topic, server, "min.insync.replicas");
  return std::max(text::leading_number<std::int32_t>(text).value_or(1), 1);
}

bool unclean_election_enabled(const Image& image, const Topic& topic,
                              const config::ServerConfig& server) {
  return topic_value(image, topic, server, "unclean.leader.election.enable") == "true";
}

std::vector<Record> leave_partitions(const Image& image, const config::ServerConfig& server,
                                     BrokerId id, Stop stop,
                                     const std::function<bool(BrokerId)>& lives,
                                     const Broker* stopped) {
  const bool leaves_elr = stop != Stop::clean && supports_elr(image);
  const auto acceptable = [&image, id](BrokerId other) {
    return other != id && image.is_active(other);
  };
  const auto concerned = [&](const Partition& partition) {
    return partition.in_isr(id) || partition.leader == id ||
           ((leaves_elr || partition.leader == no_broker) && contains(partition.elr, id));
  };
  const Broker* process = stopped != nullptr ? stopped : image.broker(id);
  return change_partitions(image, server, acceptable, {id, stop, lives, process}, concerned);
}

std::vector<Record> leave_directories(const Image& image, const config::ServerConfig& server,
                                      BrokerId id, std::span<const DirectoryId> failed) {
  const auto acceptable = [&image, id](BrokerId other) {
    return other != id && image.is_active(other);
  };
  const Leaving leaving{.id = id, .process = image.broker(id)};
  return change_partitions(image, server, acceptable, leaving, [&](const Partition& partition) {
    return (partition.in_isr(id) || partition.leader == id) &&
           std::ranges::find(failed, partition.directory_of(id)) != failed.end();
  });
}

std::vector<Record> return_to_partitions(const Image& image, const config::ServerConfig& server,
                                         BrokerId id, const std::function<bool(BrokerId)>& lives) {
  const auto acceptable = [&](BrokerId other) {
    return other == id || (image.is_active(other) && (!lives || lives(other)));
  };
  return change_partitions(image, server, acceptable, {}, [](const Partition& partition) {
    return partition.leader == no_broker;
  });
}

bool leads_any(const Image& image, BrokerId id) {
  for (const auto& [topic_id, topic] : image.topics) {
    for (const auto& [index, partition] : topic->partitions) {
      if (partition.leader == id) return true;
    }
  }
  return false;
}

namespace {

using protocol::ElectLeadersRequest;
using protocol::ElectLeadersResponse;

constexpr std::int8_t preferred_type = 0, unclean_type = 1;

struct ElectionOutcome {
  ApiError error;
  std::optional<Record> record;
  bool needs_handover = false;
};

/// An operator's unclean election waits for no report.
BrokerId unclean_choice(const Image& image, const LogReports& reports, const Topic& topic,
                        PartitionIndex index) {
  const BrokerId reported = reports.most_complete(image, topic.id, index);
  if (reported != no_broker) return reported;
  const Partition& partition = *topic.partition(index);
  for (const auto* candidates : {&eligible_replicas(partition), &partition.replicas}) {
    for (const BrokerId id : *candidates) {
      if (image.is_active(id) && image.broker(id)->has_directory(partition.directory_of(id))) {
        return reports_disks(image, id) ? id : no_broker;
      }
    }
  }
  return no_broker;
}

ElectionOutcome elect_one(const Image& image, const config::ServerConfig& server,
                          const LogReports& reports, std::string_view name, PartitionIndex index,
                          Election election) {
  const Topic* topic = image.topic(name);
  if (topic == nullptr) {
    return {error(ErrorCode::unknown_topic_or_partition, fmt::format("No such topic as {}", name)),
            {}};
  }
  const Partition* partition = topic->partition(index);
  if (partition == nullptr) {
    return {error(ErrorCode::unknown_topic_or_partition,
                  fmt::format("No such partition as {}-{}", name, index)),
            {}};
  }
  const BrokerId preferred = partition->replicas.front();
  if ((election == Election::preferred && partition->leader == preferred) ||
      (election == Election::unclean && partition->leader != no_broker)) {
    return {
        error(ErrorCode::election_not_needed, "Leader election not needed for topic partition."),
        {}};
  }
  const auto acceptable = [&image](BrokerId id) { return image.is_active(id); };
  PartitionChange change(topic->id, index, *partition,
                         partition_rules(image, server, *topic, acceptable));
  if (election == Election::unclean)
    change.set_leader(unclean_choice(image, reports, *topic, index));
  auto record = change.set_election(election).build();
  if (record && needs_handover(image, *partition, *record)) {
    return {error(ErrorCode::request_timed_out,
                  "The leader hands over as soon as its in-sync replicas have all its records."),
            {},
            true};
  }
  if (record) return {{}, std::move(record)};
  if (election == Election::preferred) {
    return {
        error(ErrorCode::preferred_leader_not_available, "The preferred leader was not available."),
        {}};
  }
  std::string why = "Eligible topic partition leaders are not available.";
  for (const BrokerId id : partition->replicas) {
    if (!image.is_active(id)) continue;
    why += fmt::format(" The log directory of replica {} is offline.", id);
  }
  return {error(ErrorCode::eligible_leaders_not_available, std::move(why)), {}};
}

/// An election that an earlier decision has begun has succeeded once it is no longer needed.
void note_progress(ElectionProgress& progress, const PartitionId& id, ElectionOutcome& outcome) {
  if (outcome.record || outcome.needs_handover) progress.begun.insert(id);
  if (outcome.error.code == ErrorCode::election_not_needed && progress.begun.contains(id))
    outcome.error = {};
}

}  // namespace

Decision<ElectLeadersResponse> elect_leaders(const Image& image, const config::ServerConfig& server,
                                             const ElectLeadersRequest& request,
                                             const LogReports& reports,
                                             ElectionProgress* progress) {
  Decision<ElectLeadersResponse> decision;
  std::vector<PartitionId> handovers;
  if (request.election_type != preferred_type && request.election_type != unclean_type) {
    decision.response =
        error_response(request, ErrorCode::invalid_request,
                       fmt::format("Unknown election type {}", request.election_type));
    return decision;
  }
  const Election election =
      request.election_type == unclean_type ? Election::unclean : Election::preferred;
  const auto add = [&](const std::string& name, std::span<const PartitionIndex> partitions,
                       bool all) {
    ElectLeadersResponse::ReplicaElectionResult result;
    result.topic = name;
    for (const PartitionIndex index : partitions) {
      ElectionOutcome one = elect_one(image, server, reports, name, index, election);
      if (const Topic* topic = image.topic(name)) {
        const PartitionId id(topic->id, index);
        if (one.needs_handover) handovers.push_back(id);
        if (progress != nullptr) note_progress(*progress, id, one);
      }
      if (all && one.error.code == ErrorCode::election_not_needed) continue;
      auto& partition = result.partition_result.emplace_back();
      partition.partition_id = index.value();
      partition.error_code = one.error.code;
      partition.error_message = to_message(one.error);
      if (one.record) decision.records.push_back(*std::move(one.record));
    }
    decision.response.replica_election_results.push_back(std::move(result));
  };
  if (!request.topic_partitions) {  // all: those that need none are left out of the answer
    for (const auto& [id, topic] : image.topics) {
      std::vector<PartitionIndex> partitions;
      for (const auto& [index, partition] : topic->partitions) partitions.push_back(index);
      add(topic->name, partitions, true);
    }
  } else {
    for (const auto& wanted : *request.topic_partitions) {
      std::vector<PartitionIndex> partitions;
      for (const std::int32_t index : wanted.partitions) partitions.emplace_back(index);
      add(wanted.topic, partitions, false);
    }
  }
  if (progress != nullptr) progress->is_waiting = !handovers.empty();
  if (auto order = order_handovers(image, handovers)) decision.records.push_back(*std::move(order));
  return decision;
}

}  // namespace cairn::metadata
