// SPDX-License-Identifier: Apache-2.0
// Reads the free space of the target's brokers, and makes an import wait before a disk is full.
// Owner: the restore.
#pragma once

#include <cairn/backup/restore_space.hpp>
#include <cairn/backup_client/clients.hpp>

namespace cairn::backup_client {

class SpaceWatch {
 public:
  SpaceWatch(Clients& target, const backup::RestoreRequest& request,
             const backup::RestorePlan& plan)
      : target_(target), request_(request), plan_(plan) {}

  runtime::Task<backup::TargetSpace> read();
  /// Returns how many bytes may be imported before the next call. Fails if no space is freed.
  runtime::Task<Result<std::int64_t>> await_space();

 private:
  runtime::Task<> read_segment_bytes(BrokerId broker);

  Clients& target_;
  const backup::RestoreRequest& request_;
  const backup::RestorePlan& plan_;
  std::optional<std::int64_t> segment_bytes_;
};

}  // namespace cairn::backup_client
