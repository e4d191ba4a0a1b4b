// SPDX-License-Identifier: Apache-2.0
// Keeps a tiered replica with an empty log from leading until it knows whether the partition has
// remote records. If it has, the log continues behind them; a start at offset 0 would abandon them,
// and retention would then delete them. Owner: the RemoteLog.
#pragma once

#include <functional>

#include "remote_access.hpp"

namespace cairn::partition {

class RemoteResumption {
 public:
  RemoteResumption(TieredLogs& logs, Partition& partition) : logs_(logs), partition_(partition) {}

  /// False: the replica serves nothing for now, and `ready` is called once it may lead in `epoch`.
  bool may_lead(Epoch epoch, std::function<void()> ready);
  const RemoteFailure& failure() const { return failure_; }

 private:
  runtime::Task<> run(std::shared_ptr<Partition> held, Epoch epoch, std::function<void()> ready);
  runtime::Task<Result<>> resume(Epoch epoch);

  TieredLogs& logs_;
  Partition& partition_;
  Epoch begun_ = no_epoch, done_ = no_epoch;
  RemoteFailure failure_;
};

}  // namespace cairn::partition
