// SPDX-License-Identifier: Apache-2.0
// One connection per broker, opened on first use and reopened when the broker's address changes.
// The owner passes the address from the metadata with each call. stop() it before it is destroyed.
#pragma once

#include <map>
#include <memory>
#include <string_view>

#include <cairn/base/ids.hpp>
#include <cairn/transport/peer.hpp>

namespace cairn::transport {

class PeerPool {
 public:
  /// The other brokers see the client id "broker-SELF-PURPOSE".
  PeerPool(runtime::Shard& shard, runtime::Network& network, BrokerId self,
           std::string_view purpose);

  /// The result keeps the connection alive for its caller, even if the broker's address changes.
  std::shared_ptr<Peer> to(BrokerId broker, const runtime::Endpoint& at);
  /// Fails the calls in flight to a broker that is lost and would never respond.
  void give_up(BrokerId broker);
  runtime::Task<> stop();

 private:
  runtime::Shard& shard_;
  runtime::Network& network_;
  PeerOptions options_;
  std::map<BrokerId, std::shared_ptr<Peer>> peers_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::transport
