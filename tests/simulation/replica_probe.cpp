// SPDX-License-Identifier: Apache-2.0
#include "replica_probe.hpp"

#include <algorithm>

namespace cairn::simulation {

using partition::Partition;

namespace {

runtime::Task<> copy_bytes(std::shared_ptr<storage::PartitionLog> log, std::shared_ptr<Bytes> to,
                           std::shared_ptr<bool> done) {
  Offset at = log->log_start();
  while (at < log->log_end()) {
    auto slice = co_await log->read({.offset = at, .bound = storage::ReadBound::log_end});
    if (!slice || slice->next_offset == at) break;
    const BytesView bytes = slice->records.view();
    to->insert(to->end(), bytes.begin(), bytes.end());
    at = slice->next_offset;
  }
  *done = true;
}

std::string describe_replicas(const std::vector<ProbedNode>& nodes,
                              const replication::ReplicaKey& key,
                              const metadata::Partition& state) {
  std::string text;
  for (const ProbedNode& node : nodes) {
    if (node.partitions == nullptr) continue;
    const auto one = node.partitions->find(key.topic, key.partition);
    if (one == nullptr) continue;
    text += fmt::format("; broker {}{} ends at {}, durable {}", node.id,
                        state.in_isr(node.id) ? "" : " (out)", one->log().log_end(),
                        one->log().durable());
    for (const BrokerId id : state.replicas) {
      const auto* follower = one->leads() ? one->leader_state()->follower(id) : nullptr;
      if (follower != nullptr) text += fmt::format(", counts {} of {}", follower->log_end(), id);
    }
  }
  return text;
}

}  // namespace

std::shared_ptr<Bytes> copy_log(world::World& world, runtime::Shard& shard,
                                std::shared_ptr<storage::PartitionLog> log) {
  auto copy = std::make_shared<Bytes>();
  const auto done = std::make_shared<bool>(false);
  shard.tasks().spawn(copy_bytes(std::move(log), copy, done));
  world.run_until([&] { return *done; }, std::chrono::minutes(1));
  return copy;
}

void ReplicaProbe::broken(std::string_view id, std::string what) {
  if (violations_.size() < 50) violations_.push_back({id, std::move(what)});
}

void ReplicaProbe::look() {
  const std::vector<ProbedNode> nodes = nodes_();
  for (const ProbedNode& node : nodes) look_at(node);
  for (const ProbedNode& node : nodes) {
    if (node.partitions == nullptr) continue;
    node.partitions->for_each([&](const auto& one) {
      compare(node, *one);
      check_leader(node, *one);
    });
  }
}

void ReplicaProbe::look_at(const ProbedNode& node) {
  if (node.partitions == nullptr) return;
  node.partitions->for_each([&](const auto& one) {
    raise(*one);
    flushed_by(node.id, *one);
  });
}

bool ReplicaProbe::may_lack_records(BrokerId node, const Partition& replica) const {
  if (node != distrusted_) return false;
  const auto found = caught_up_.find(replica.key());
  return found == caught_up_.end() || found->second.lock().get() != &replica;
}

Offset ReplicaProbe::flushed_by(BrokerId node, const Partition& replica) {
  const storage::PartitionLog& log = replica.log();
  Offset& known = flushed_[{node, replica.key()}];
  known = std::min(std::max(known, log.durable()), log.log_end());
  return known;
}

namespace {

/// Adds what a log has between the end of `to` and `until`.
void extend(log::EpochCache& to, Offset from, Offset until, const log::EpochCache& log) {
  const auto entries = log.entries();
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const Offset end = i + 1 < entries.size() ? entries[i + 1].start_offset : until;
    const Offset start = std::max(entries[i].start_offset, from);
    if (start < std::min(end, until)) to.assign(entries[i].epoch, start);
  }
}

}  // namespace

/// TrueHW: the highest that a leader had once its epoch's start was committed.
void ReplicaProbe::raise(const Partition& leader) {
  const Offset now = leader.high_watermark();
  Offset& visible = visible_[leader.id()];
  visible = std::max(visible, now);
  if (!leader.leads()) return;
  if (now < leader.leader_state()->epoch_start()) return;
  Committed& known = committed_[leader.key()];
  if (now <= known.high_watermark) return;
  // Trimmed before it was looked at: what was there nobody knows any more.
  if (leader.log().log_start() > known.high_watermark) known.epochs.clear();
  extend(known.epochs, known.high_watermark, now, leader.log().epochs());
  known.high_watermark = now;
}

/// I3: below its own high watermark a replica holds what was committed; an offset and its epoch
/// name one record.
void ReplicaProbe::compare(const ProbedNode& node, const Partition& replica) {
  const auto known = committed_.find(replica.key());
  if (known == committed_.end()) return;
  check_member(node, replica, known->second.high_watermark);
  if (node.id == distrusted_)
    return;  // its epoch checkpoint has no checksum; I25 checks its batches
  const storage::PartitionLog& log = replica.log();
  const Offset end = std::min(log.high_watermark(), known->second.high_watermark);
  std::vector<Offset> points;
  for (const log::EpochEntry& entry : log.epochs().entries()) points.push_back(entry.start_offset);
  for (const log::EpochEntry& entry : known->second.epochs.entries()) {
    points.push_back(entry.start_offset);
  }
  points.push_back(log.log_start());
  // Where a cleaned log's epochs begin depends on what was left when it was copied.
  if (log.options().cleaning.compact) return;
  for (const Offset at : points) {
    if (at < log.log_start() || at >= end) continue;
    const auto own = log.epochs().epoch_of(at);
    const auto true_one = known->second.epochs.epoch_of(at);
    if (true_one && own != true_one) {
      broken("I3", fmt::format("{} of {} is of epoch {} on broker {}, committed was one of {}", at,
                               replica.id(), own.value_or(no_epoch), node.id,
                               true_one.value_or(no_epoch)));
      return;
    }
  }
}

/// I22: who is in the ISR, or in the ELR with the directory that counts, has all that was ever
/// committed.
void ReplicaProbe::check_member(const ProbedNode& node, const Partition& replica,
                                Offset committed) {
  const auto image = decided_();
  if (image == nullptr) return;
  const metadata::Partition* state = image->partition(replica.topic_id(), replica.id().partition);
  const metadata::Broker* broker = image->broker(node.id);
  if (state == nullptr || broker == nullptr) return;
  if (node.epoch && broker->epoch != *node.epoch) return;
  const bool in_sync = state->in_isr(node.id);
  const bool eligible = std::ranges::count(state->elr, node.id) > 0 &&
                        broker->has_directory(state->directory_of(node.id));
  if (may_lack_records(node.id, replica)) {
    const bool has_leader = state->leader != no_broker && replica.leader() == state->leader &&
                            replica.leader_epoch() == state->leader_epoch;
    if (in_sync && has_leader && replica.log().log_end() >= committed) {
      caught_up_[replica.key()] = replica.weak_from_this();
    }
    return;
  }
  if ((!in_sync && !eligible) || replica.log().log_end() >= committed) return;
  broken("I22", fmt::format("broker {} is {} for {} with {} records, {} were committed", node.id,
                            in_sync ? "in sync" : "eligible", replica.id(), replica.log().log_end(),
                            committed));
}

/// I7: what a leader leads with holds all that was ever committed.
void ReplicaProbe::check_leader(const ProbedNode& node, const Partition& leader) {
  if (!leader.leads()) return;
  const auto image = decided_();
  if (image == nullptr) return;
  const metadata::Partition* state = image->partition(leader.topic_id(), leader.id().partition);
  if (state == nullptr || state->leader != node.id ||
      state->leader_epoch != leader.leader_epoch()) {
    return;  // deposed, and does not know it
  }
  const Offset committed = committed_[leader.key()].high_watermark;
  if (leader.log().log_end() < committed) {
    broken("I7",
           fmt::format("broker {} leads {} in epoch {} with {} records, {} were committed", node.id,
                       leader.id(), leader.leader_epoch(), leader.log().log_end(), committed));
  }
}

bool ReplicaProbe::is_visible(const TopicPartition& of, Offset offset) {
  if (offset < visible_[of]) return true;
  for (const ProbedNode& node : nodes_()) {
    if (node.partitions == nullptr) continue;
    const auto one = node.partitions->find(of.topic, of.partition);
    if (one != nullptr && offset < one->high_watermark()) return true;
  }
  return false;
}

void ReplicaProbe::on_consumed(const TopicPartition& of, Offset offset) {
  if (is_visible(of, offset)) return;
  broken("I8", fmt::format("{} of {} was read, and is not committed", offset, of));
}

void ReplicaProbe::on_acknowledged(const TopicPartition& of, Offset offset, int least) {
  int have = 0, unknown = 0;
  for (const ProbedNode& node : nodes_()) {
    const NodeReplicas table = node.partitions;
    const auto one = table == nullptr ? nullptr : table->find(of.topic, of.partition);
    if (one == nullptr || may_lack_records(node.id, *one)) {
      ++unknown;
    } else if (flushed_by(node.id, *one) > offset) {
      ++have;
    }
  }
  if (have + unknown < least) {
    broken("I10", fmt::format("{} of {} was acknowledged, and {} replicas have it on disk", offset,
                              of, have));
  }
}

bool ReplicaProbe::settled() { return unsettled().empty(); }

std::string ReplicaProbe::unsettled() {
  const auto image = decided_();
  if (image == nullptr) return "no metadata";
  const std::vector<ProbedNode> nodes = nodes_();
  for (const auto& [id, topic] : image->topics) {
    for (const auto& [index, state] : topic->partitions) {
      std::string why = unsettled(nodes, {id, index}, state);
      if (why.empty()) continue;
      return fmt::format("{}-{} epoch {} leader {}: {}", topic->name, index, state.leader_epoch,
                         state.leader, why);
    }
  }
  return {};
}

std::string ReplicaProbe::unsettled(const std::vector<ProbedNode>& nodes,
                                    const replication::ReplicaKey& key,
                                    const metadata::Partition& state) {
  if (state.leader == no_broker) return "no leader";
  if (state.isr.size() < state.replicas.size()) {
    return fmt::format("{} in sync{}", state.isr.size(), describe_replicas(nodes, key, state));
  }
  if (!state.adding_replicas.empty() || !state.removing_replicas.empty()) return "it moves";
  std::optional<Offset> end;
  for (const ProbedNode& node : nodes) {
    if (!state.has_replica(node.id)) continue;
    if (node.partitions == nullptr) return "a broker is down";
    const auto one = node.partitions->find(key.topic, key.partition);
    if (one == nullptr) return "a replica is missing";
    if (one->leader_epoch() != state.leader_epoch) return "an old epoch";
    if (one->leads() != (state.leader == node.id)) return "a leader does not lead";
    if (one->leads() && one->leader_state()->proposal()) return "a proposal is pending";
    const Offset here = one->log().log_end();
    if (one->high_watermark() != here || end.value_or(here) != here) {
      return fmt::format("broker {} ends at {} with {} committed", node.id, here,
                         one->high_watermark());
    }
    end = here;
  }
  return {};
}

}  // namespace cairn::simulation
