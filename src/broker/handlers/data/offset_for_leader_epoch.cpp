// SPDX-License-Identifier: Apache-2.0
// OffsetForLeaderEpoch (key 23), versions 2-4: where a leader epoch ended in this log, for
// consumers that look for truncation (KIP-320). Answered from the epoch cache alone, but for an
// epoch that the leader does not know: one that was replaced without hearing of it lacks that of
// its successor, and a consumer that is told so goes back to the beginning of the log.
#include <cairn/partition/leadership_check.hpp>
#include <cairn/partition/partition_table.hpp>

#include "apis.hpp"

namespace cairn::broker {

runtime::Task<protocol::OffsetForLeaderEpochResponse> handle(
    Broker& broker, const RequestContext&, protocol::OffsetForLeaderEpochRequest request) {
  protocol::OffsetForLeaderEpochResponse response;
  partition::LeadershipCheck leadership(broker.shard.clock());
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.topic = topic.topic;
    for (const auto& asked : topic.partitions) {
      auto& answer = answered.partitions.emplace_back();
      answer.partition = asked.partition;
      const PartitionIndex index(asked.partition);
      const auto partition = broker.partitions.find(topic.topic, index);
      if (!partition) {
        answer.error_code = broker.partitions.why_missing(topic.topic, index);
        continue;
      }
      if (auto leads = partition->check_leader(Epoch(asked.current_leader_epoch)); !leads) {
        answer.error_code = leads.error().code;
        continue;
      }
      const log::EpochEnd end = partition->records().epoch_end(Epoch(asked.leader_epoch));
      if (end.epoch == no_epoch && asked.leader_epoch >= 0 && partition->leads()) {
        if (const auto leads = co_await leadership.confirm(*partition); !leads) {
          answer.error_code = leads.error().code;
          continue;
        }
      }
      answer.leader_epoch = end.epoch.value();
      answer.end_offset = end.end_offset.value();
    }
  }
  co_return response;
}

}  // namespace cairn::broker
