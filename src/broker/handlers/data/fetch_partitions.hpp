// SPDX-License-Identifier: Apache-2.0
// Converts the partitions of a Fetch request to the session's types, whether the version identifies
// topics by name or by ID. With IDs, the current name is kept too: after the topic is deleted, it
// shows whether a new topic has that name. Owner: the Fetch handler.
#pragma once

#include <vector>

#include <cairn/partition/partition_table.hpp>
#include <cairn/protocol/messages/fetch.hpp>

namespace cairn::broker {

enum class TopicsBy { name, id };

struct FetchPartitions {
  std::vector<replication::FetchPartition> named;
  std::vector<replication::FetchKey> forgotten;
};

FetchPartitions partitions_of(const protocol::FetchRequest& request, TopicsBy by,
                              const partition::PartitionTable& table);

}  // namespace cairn::broker
