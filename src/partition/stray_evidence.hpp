// SPDX-License-Identifier: Apache-2.0
// Fetches what one replica can show about a stray's records (log/stray_proof.hpp). It uses only
// Kafka's Fetch, which every replica serves. Used by StraySweeper.
#pragma once

#include <cairn/log/stray_proof.hpp>
#include <cairn/replication/fetcher_session.hpp>
#include <cairn/transport/peer.hpp>

namespace cairn::partition {

struct StrayInquiry {
  replication::ReplicaKey key;
  Epoch leader_epoch;
  log::EpochEnd stray_end;
  std::int16_t version = 0;
  Instant deadline;
  bool needs_batch = true;
  /// A replica was corrupt here. It forgets that in a restart, so the offset is read again.
  std::optional<Offset> suspect = {};
};

/// Fails if another attempt may succeed.
runtime::Task<Result<log::ReplicaEvidence>> fetch_stray_evidence(transport::Peer& peer,
                                                                 StrayInquiry inquiry);

}  // namespace cairn::partition
