// SPDX-License-Identifier: Apache-2.0
// The producers of one twin, and how they fared (I59, I60). A write is excused if the run's own
// events had left its partition too few running replicas, wherever those were at the time. Owner:
// the run.
#pragma once

#include <map>
#include <set>

#include "quorum_cluster.hpp"
#include "twin_plan.hpp"

namespace cairn::simulation {

class TwinClients {
 public:
  TwinClients(world::World& world, QuorumCluster& cluster) : world_(world), cluster_(cluster) {}

  void start(const TwinTopic& topic);
  void stop() { is_sending_ = false; }
  bool is_idle() const { return pending_ == 0; }
  /// Call often.
  void look();
  void note_kill() {
    kills_.push_back(world_.now());
    kills_.insert(kills_.end(), stops_.begin(), stops_.end());
  }
  /// A follower that stops misses the last acks=1 records, which a later kill can then lose.
  void note_stop() { stops_.push_back(world_.now()); }

  /// The writes that failed or were slow without an excuse.
  const std::vector<std::string>& harms() const { return harms_; }
  /// Reads the files of every replica. REQUIRES: all are in sync, and nothing is written.
  std::vector<Violation> audit();
  std::size_t acknowledged() const { return acknowledged_; }

 private:
  struct Write {
    std::string key;
    bool is_tombstone = false;
    Instant sent;
  };
  struct Acknowledged {
    std::string key;
    Instant time;
    bool is_excused = false;  // acks=1, and too few replicas ran
  };
  struct Log {
    TwinTopic topic;
    std::vector<Acknowledged> values = {};
    std::set<std::string> deletable = {}, deleting = {}, deleted = {};
    Instant last_impaired{};
  };
  /// The records of each key in order: whether each is a tombstone.
  using Contents = std::multimap<std::string, bool>;

  runtime::Task<> produce(world::Process& process, TwinTopic topic);
  Write draw_write(Log& log);
  runtime::Task<> await(TopicPartition id, Write write, client::Delivery delivery);
  void note_harm(const TopicPartition& id, const Write& write, std::string_view what);
  Contents read_replica(int node, const TopicPartition& id);
  std::optional<Violation> audit(const Log& log, const Contents& contents) const;

  world::World& world_;
  QuorumCluster& cluster_;
  std::map<TopicPartition, Log> logs_;
  std::map<int, Instant> last_down_;
  std::vector<Instant> kills_, stops_;
  std::vector<std::string> harms_;
  std::size_t sequence_ = 0, pending_ = 0, acknowledged_ = 0;
  bool is_sending_ = true;
};

}  // namespace cairn::simulation
