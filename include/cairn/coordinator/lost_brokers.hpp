// SPDX-License-Identifier: Apache-2.0
// Ends the calls to brokers that an image shows to be lost. A stalled broker never responds, and
// its successor should get the request at once. Used by the owner of a PeerPool, on its shard.
#pragma once

#include <cairn/metadata/image.hpp>
#include <cairn/transport/peer_pool.hpp>

namespace cairn::coordinator {

/// A broker is lost if it was fenced or unregistered, or has restarted.
inline void give_up_lost_brokers(transport::PeerPool& peers, const metadata::Image& before,
                                 const metadata::Image& after) {
  for (const auto& [id, old] : before.brokers) {
    const metadata::Broker* now = after.broker(id);
    if (!now || now->epoch != old.epoch || (now->fenced && !old.fenced)) peers.give_up(id);
  }
}

}  // namespace cairn::coordinator
