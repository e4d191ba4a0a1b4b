// SPDX-License-Identifier: Apache-2.0
// The replicas of a running node on all its data shards, with the interface of one shard's table.
// Null: the node is down, or has not loaded them. A value; the node owns the tables.
#pragma once

#include <memory>
#include <vector>

#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/tiered_logs.hpp>

namespace cairn::simulation {

class NodeReplicas {
 public:
  using Table = partition::PartitionTable;

  NodeReplicas(Table* only = nullptr) : NodeReplicas(std::vector{only}) {}
  explicit NodeReplicas(std::vector<Table*> shards) : shards_(std::move(shards)) {}

  const NodeReplicas* operator->() const { return this; }
  bool operator==(std::nullptr_t) const {
    return std::ranges::find(shards_, nullptr) != shards_.end();
  }
  explicit operator bool() const { return *this != nullptr; }

  template <class Topic>
  std::shared_ptr<partition::Partition> find(const Topic& topic, PartitionIndex index) const {
    for (Table* table : shards_) {
      if (auto found = table->find(topic, index)) return found;
    }
    return nullptr;
  }
  void for_each(
      const std::function<void(const std::shared_ptr<partition::Partition>&)>& visit) const {
    for (Table* table : shards_) table->for_each(visit);
  }
  std::shared_ptr<storage::PartitionLog> log(const storage::LogKey& key) const {
    for (Table* table : shards_) {
      if (auto found = table->directories().find(key)) return found;
    }
    return nullptr;
  }
  bool has_lost_store_mark() const {
    if (!*this || shards_.front()->tiered_logs() == nullptr) return false;
    status::Report report;
    shards_.front()->tiered_logs()->describe_node(report);
    return report.remote_stores.front().has_lost_mark;
  }

 private:
  std::vector<Table*> shards_;
};

}  // namespace cairn::simulation
