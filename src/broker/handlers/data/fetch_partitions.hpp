// SPDX-License-Identifier: Apache-2.0
// The partitions of a Fetch request in the words of its session, whichever way the version names
// topics. By id they keep the name that is known now: once the topic is gone, it tells whether
// another has taken it. Owner: the handler of Fetch.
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
