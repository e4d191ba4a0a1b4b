// SPDX-License-Identifier: Apache-2.0
// A follower's requests for the offsets of its leader's log, in one leader epoch. Owner: the
// fetcher's task, in its frame; the peer outlives it.
#pragma once

#include <cairn/log/epoch_cache.hpp>
#include <cairn/transport/peer.hpp>

namespace cairn::partition {

class LeaderOffsets {
 public:
  /// The timestamps of ListOffsets.
  enum class Mark : std::int8_t { latest = -1, earliest = -2, local_start = -4, uploaded_end = -6 };

  LeaderOffsets(transport::Peer& peer, BrokerId self, TopicPartition partition, Epoch leader_epoch,
                std::int16_t list_offsets_version);

  /// The offset, with the epoch of its record.
  runtime::Task<Result<log::EpochEntry>> offset_of(Mark mark);
  runtime::Task<Result<log::EpochEnd>> end_of(Epoch epoch);

  Epoch leader_epoch() const { return leader_epoch_; }
  bool knows(Mark mark) const;

 private:
  transport::Peer& peer_;
  BrokerId self_;
  TopicPartition partition_;
  Epoch leader_epoch_;
  std::int16_t version_;
};

}  // namespace cairn::partition
