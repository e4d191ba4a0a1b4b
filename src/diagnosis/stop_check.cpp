// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <cairn/diagnosis/partition_verdict.hpp>
#include <cairn/diagnosis/stop_check.hpp>

namespace cairn::diagnosis {
namespace {

using Stopping = std::set<BrokerId>;

std::vector<BrokerId> still_running(std::vector<BrokerId> ids, const Stopping& stopping) {
  std::erase_if(ids, [&stopping](BrokerId id) { return stopping.contains(id); });
  return ids;
}

bool responds(const ClusterStatus& status, BrokerId id) {
  return !status.silent.contains(id) &&
         std::ranges::count(status.cluster.brokers, id, &client::BrokerNode::id) > 0;
}

/// A replica stays in the ISR on such a disk only while no better one exists.
bool has_unwritable_disk(const StorageStatus& storage, BrokerId id) {
  return std::ranges::any_of(storage.directories, [id](const status::Directory& one) {
    return one.broker == id && one.holds_partitions &&
           (one.state == log::DiskState::stalled || one.state == log::DiskState::full);
  });
}

std::optional<StopRisk> quorum_risk(const ClusterStatus& status,
                                    const client::QuorumDescription& quorum,
                                    const Stopping& stopping) {
  constexpr std::int64_t longest_lag_ms = 1'500;  // voters fetch every half second
  std::int64_t latest = 0;
  for (const client::QuorumReplica& voter : quorum.voters)
    latest = std::max(latest, voter.last_fetch);
  std::vector<BrokerId> voters, working;
  for (const client::QuorumReplica& voter : quorum.voters) {
    voters.push_back(voter.id);
    const bool is_fenced =
        std::ranges::count(status.cluster.fenced, voter.id, &client::BrokerNode::id) > 0;
    const bool keeps_up = voter.last_caught_up + longest_lag_ms >= latest &&
                          !status.silent.contains(voter.id) &&
                          (!is_fenced || stopping.contains(voter.id));
    if (voter.id == quorum.leader || keeps_up) working.push_back(voter.id);
  }
  StopRisk risk{.kind = StopRisk::Kind::quorum,
                .remaining = still_running(working, stopping),
                .required = voters.size() / 2 + 1};
  if (risk.remaining.size() >= risk.required || risk.remaining == working) return std::nullopt;
  risk.is_unavoidable = risk.remaining == still_running(voters, stopping);
  return risk;
}

std::optional<StopRisk> partition_risk(const ClusterStatus& status,
                                       const std::set<BrokerId>& working, const std::string& topic,
                                       const client::PartitionMetadata& partition,
                                       const Stopping& stopping) {
  const TopicPartition id{topic, partition.index};
  const auto serves = [&](BrokerId one) { return stopping.contains(one) && working.contains(one); };
  if (partition.leader == no_broker || std::ranges::none_of(partition.isr, serves))
    return std::nullopt;
  const PartitionVerdict verdict = verdict_of(status, status.storage, topic, partition);
  StopRisk risk{.partition = id,
                .remaining = still_running(partition.isr, stopping),
                .required = verdict.required};
  std::erase_if(risk.remaining, [&](BrokerId one) {
    const status::DamagedReplica* const damage = status.storage.damage(one, id);
    return !working.contains(one) || (damage != nullptr && damage->first_corrupt != no_offset);
  });
  if (risk.remaining.size() >= risk.required) return std::nullopt;
  if (!risk.remaining.empty()) risk.kind = StopRisk::Kind::under_min_isr;
  const std::size_t others = still_running(verdict.settled, stopping).size();
  // The balancer may be about to spread replicas that a repair has put into one rack.
  const bool may_spread = status.awaits_share && verdict.settled.size() > others + 1;
  risk.is_unavoidable = risk.remaining.size() >= others && !may_spread;
  return risk;
}

/// A move can end at any moment, so the replicas that it leaves must survive the stop as well.
std::optional<StopRisk> risk_after_move(const ClusterStatus& status,
                                        const std::set<BrokerId>& working, const std::string& topic,
                                        const client::PartitionMetadata& present,
                                        const Stopping& stopping) {
  const auto move = status.moves.find({topic, present.index});
  if (move == status.moves.end()) return std::nullopt;
  client::PartitionMetadata partition = present;
  const auto is_usable = [&working](BrokerId id) { return working.contains(id); };
  if (!std::ranges::all_of(move->second.adding, is_usable)) return std::nullopt;
  for (const BrokerId id : move->second.removing) std::erase(partition.isr, id);
  for (const BrokerId id : move->second.adding) {
    if (std::ranges::count(partition.isr, id) == 0) partition.isr.push_back(id);
  }
  std::optional<StopRisk> risk = partition_risk(status, working, topic, partition, stopping);
  if (!risk) return risk;
  std::vector<BrokerId> target = move->second.replicas;
  for (const BrokerId id : move->second.removing) std::erase(target, id);
  risk->is_unavoidable = risk->remaining.size() >= still_running(target, stopping).size();
  return risk;
}

}  // namespace

std::vector<StopRisk> stop_risks(const ClusterStatus& status, const Stopping& stopping) {
  std::vector<StopRisk> risks;
  if (status.is_as_last_known()) {
    const auto is_silent = [&status](BrokerId id) { return status.silent.contains(id); };
    const auto is_down = [&](BrokerId id) {
      return is_silent(id) ||
             std::ranges::count(status.cluster.fenced, id, &client::BrokerNode::id) > 0;
    };
    if (!std::ranges::all_of(stopping, is_down)) risks.push_back({StopRisk::Kind::unknown_state});
    return risks;
  }
  if (status.quorum) {
    if (auto risk = quorum_risk(status, *status.quorum, stopping))
      risks.push_back(*std::move(risk));
  }
  std::set<BrokerId> working;
  for (const client::BrokerNode& broker : status.cluster.brokers) {
    if (responds(status, broker.id) && !has_unwritable_disk(status.storage, broker.id))
      working.insert(broker.id);
  }
  for (const client::TopicMetadata& topic : status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      auto risk = partition_risk(status, working, topic.name, partition, stopping);
      if (!risk) risk = risk_after_move(status, working, topic.name, partition, stopping);
      if (risk) risks.push_back(*std::move(risk));
    }
  }
  std::ranges::sort(risks, {}, [](const StopRisk& one) {
    return std::tuple(one.is_unavoidable, one.kind, one.partition.topic.starts_with("__"),
                      one.partition);
  });
  return risks;
}

std::string_view to_string(StopRisk::Kind kind) {
  constexpr std::array names{"unknown_state", "quorum", "offline", "under_min_isr"};
  return names[std::to_underlying(kind)];
}

std::string describe(const StopRisk& risk) {
  const std::string left = risk.remaining.empty() ? "none" : name_all("node", risk.remaining);
  const char* const always = risk.is_unavoidable ? ", even with all other nodes working" : "";
  switch (risk.kind) {
    case StopRisk::Kind::unknown_state:
      return "the controller quorum has no leader, so no other replica could take over";
    case StopRisk::Kind::quorum:
      return fmt::format(
          "the controller quorum would stop: it needs {} of its voters, and keeps {}{}",
          risk.required, left, always);
    case StopRisk::Kind::offline:
      return fmt::format("{} would go offline: it keeps no replica that is in sync{}",
                         risk.partition, always);
    case StopRisk::Kind::under_min_isr:
      break;
  }
  return fmt::format(
      "{} would reject acks=all writes: it needs {} replicas in sync, and keeps {}{}",
      risk.partition, risk.required, left, always);
}

}  // namespace cairn::diagnosis
