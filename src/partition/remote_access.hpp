// SPDX-License-Identifier: Apache-2.0
// What the parts of a RemoteLog share: the view of the replica that they send to the remote shard,
// and their last failure, for the log and the diagnosis. Owner: each part has its own
// RemoteFailure.
#pragma once

#include <cairn/partition/tiered_logs.hpp>

namespace cairn::partition {

tiering::ReplicaView replica_view(const Partition& partition);

/// Looks for the copies of the replica's records in [from, to). Fails if the log is truncated
/// meanwhile.
runtime::Task<Result<remote::Verification>> verify_copies(TieredLogs& logs, Partition& partition,
                                                          tiering::OffsetRange records,
                                                          tiering::Agreement agreement,
                                                          tiering::Purpose purpose);

class RemoteFailure {
 public:
  /// Logs a new message once. The node logs failures of the whole store itself.
  void note(const Partition& partition, std::string_view what, const Error& error, WallTime now);
  void clear() { message_.clear(); }

  /// A failure that nothing repeats is forgotten after a while.
  bool is_current(WallTime now) const {
    return !message_.empty() && now - last_ < std::chrono::minutes(15);
  }
  const std::string& message() const { return message_; }
  WallTime since() const { return since_; }
  std::chrono::milliseconds duration() const { return last_ - since_; }

 private:
  std::string message_;
  WallTime since_, last_;
};

}  // namespace cairn::partition
