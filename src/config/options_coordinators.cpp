// SPDX-License-Identifier: Apache-2.0
// Broker keys: transactions and share state.
#include "option_tables.hpp"

namespace cairn::config::tables {

using enum UpdateMode;
using enum Visibility;
using enum Effect;

std::span<const Option> coordinators() {
  static constexpr Option table[] = {
      {"add.partitions.to.txn.retry.backoff.max.ms", Type::int32, "100", at_least(0), read_only,
       listed, none, "",
       "Maximum backoff between attempts to verify a transaction's partitions on the server."},
      {"add.partitions.to.txn.retry.backoff.ms", Type::int32, "20", at_least(1), read_only, listed,
       none, "",
       "Initial backoff between attempts to verify a transaction's partitions on the server."},
      {"cairn.hanging.transactions.end", Type::boolean, "true", any, read_only, internal, honoured,
       "",
       "Whether the cluster automatically ends hanging transactions, which no coordinator will "
       "complete."},
      {"share.coordinator.append.linger.ms", Type::int32, "-1", at_least(-1), read_only, listed,
       none, "",
       "Time the share coordinator accumulates records before writing them; -1 is adaptive."},
      {"share.coordinator.cached.buffer.max.bytes", Type::int32, "1048588", at_least(524288),
       cluster_wide, listed, none, "",
       "Maximum size of a write buffer that the share coordinator retains for reuse."},
      {"share.coordinator.cold.partition.snapshot.interval.ms", Type::int32, "300000", at_least(1),
       read_only, internal, honoured, "",
       "How often a snapshot of idle share partitions is written."},
      {"share.coordinator.load.buffer.size", Type::int32, "5242880", at_least(1), read_only, listed,
       honoured, "", "Read buffer size for loading share coordinator state."},
      {"share.coordinator.snapshot.update.records.per.snapshot", Type::int32, "500",
       between(0, 500), read_only, listed, honoured, "",
       "Number of share state updates between two snapshots."},
      {"share.coordinator.state.topic.compression.codec", Type::int32, "0", any, read_only, listed,
       honoured, "", "Compression codec of the share state topic, as a numeric ID."},
      {"share.coordinator.state.topic.min.isr", Type::int16, "2", at_least(1), read_only, listed,
       honoured, "", "Minimum number of in-sync replicas for writes to the share state topic."},
      {"share.coordinator.state.topic.num.partitions", Type::int32, "50", at_least(1), read_only,
       listed, honoured, "", "Number of partitions of the share state topic."},
      {"share.coordinator.state.topic.prune.interval.ms", Type::int32, "300000", at_least(1),
       read_only, internal, honoured, "", "How often the share state topic is pruned."},
      {"share.coordinator.state.topic.replication.factor", Type::int16, "3", at_least(1), read_only,
       listed, honoured, "", "Replication factor of the share state topic."},
      {"share.coordinator.state.topic.segment.bytes", Type::int32, "104857600", at_least(1),
       read_only, listed, honoured, "", "Segment size of the share state topic."},
      {"share.coordinator.threads", Type::int32, "1", at_least(1), read_only, listed, none, "",
       "Number of threads of the share coordinator."},
      {"share.coordinator.write.timeout.ms", Type::int32, "5000", at_least(1), read_only, listed,
       honoured, "", "Timeout for replicating a share state write."},
      {"share.fetch.purgatory.purge.interval.requests", Type::int32, "1000", any, read_only, listed,
       none, "", "Purge interval of the ShareFetch purgatory, in requests."},
      {"transaction.abort.timed.out.transaction.cleanup.interval.ms", Type::int32, "10000",
       at_least(1), read_only, listed, none, "",
       "How often transactions that have timed out are aborted."},
      {"transaction.max.timeout.ms", Type::int32, "900000", at_least(1), read_only, listed,
       honoured, "", "Maximum transaction timeout that a client may request."},
      {"transaction.partition.verification.enable", Type::boolean, "true", any, cluster_wide,
       listed, honoured, "",
       "Whether the leader verifies that a partition belongs to an ongoing transaction before "
       "writing to it."},
      {"transaction.remove.expired.transaction.cleanup.interval.ms", Type::int32, "3600000",
       at_least(1), read_only, listed, honoured, "",
       "How often expired transactional IDs are removed."},
      {"transaction.state.log.load.buffer.size", Type::int32, "5242880", at_least(1), read_only,
       listed, honoured, "", "Read buffer size for loading transaction coordinator state."},
      {"transaction.state.log.min.isr", Type::int32, "2", at_least(1), read_only, listed, honoured,
       "", "Minimum number of in-sync replicas for writes to the transaction state topic."},
      {"transaction.state.log.num.partitions", Type::int32, "50", at_least(1), read_only, listed,
       honoured, "",
       "Number of partitions of the transaction state topic; cannot be changed after the topic is "
       "created."},
      {"transaction.state.log.replication.factor", Type::int16, "3", at_least(1), read_only, listed,
       honoured, "", "Replication factor of the transaction state topic."},
      {"transaction.state.log.segment.bytes", Type::int32, "104857600", at_least(1), read_only,
       listed, honoured, "", "Segment size of the transaction state topic."},
      {"transaction.two.phase.commit.enable", Type::boolean, "false", any, read_only, listed, none,
       "", "Whether transactions may use two-phase commit."},
      {"transactional.id.expiration.ms", Type::int32, "604800000", at_least(1), read_only, listed,
       honoured, "", "Idle time after which a transactional ID expires."},
  };
  return table;
}

}  // namespace cairn::config::tables
