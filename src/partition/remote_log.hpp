// SPDX-License-Identifier: Apache-2.0
// What a replica does with remote storage: reads for consumers, a follower's or an empty
// leader's restart behind the remote records, and rounds of uploads and retention. Their tasks
// belong to the shard's TieredLogs and hold the partition. Owner: the Partition.
#pragma once

#include "remote_reads.hpp"
#include "remote_restart.hpp"
#include "remote_resumption.hpp"
#include "remote_upkeep.hpp"

namespace cairn::partition {

class RemoteLog {
 public:
  RemoteLog(TieredLogs& logs, Partition& partition)
      : reads(logs, partition),
        restart(logs, partition),
        resumption(logs, partition),
        upkeep(logs, partition) {}

  RemoteReads reads;
  RemoteRestart restart;
  RemoteResumption resumption;
  RemoteUpkeep upkeep;
};

}  // namespace cairn::partition
