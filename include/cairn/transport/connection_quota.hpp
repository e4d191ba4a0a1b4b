// SPDX-License-Identifier: Apache-2.0
// The caps on connections that hold over all listeners of a node: max.connections in all,
// max.connections.per.ip for each address, with its overrides, and connection_creation_rate.
// Whoever accepts asks first; a client listener that finds the total used up stops accepting, and
// the socket's backlog holds the others. Owner: the node, one a shard; it outlives the acceptors.
#pragma once

#include <atomic>
#include <cstddef>
#include <limits>
#include <map>
#include <optional>
#include <string>

#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shared_rates.hpp>

namespace cairn::transport {

struct ConnectionCaps {
  static constexpr std::size_t none = std::numeric_limits<std::int32_t>::max();

  std::size_t in_all = none;
  std::size_t per_address = none;
  Rate rate{};  // of new ones: max.connection.creation.rate
};

/// Of new connections, by the quotas of addresses.
struct AddressRates {
  std::map<std::string, Rate> by_address = {};  // as address_text() writes them
  std::optional<Rate> of_others = {};           // from each other address
};

/// How many connections a node has descriptors for, over all its shards: more are refused. Other
/// nodes find room where clients find none.
struct ConnectionDescriptors {
  const std::size_t for_clients = ConnectionCaps::none, for_all = ConnectionCaps::none;
  std::atomic<std::size_t> used = 0;
};

class ConnectionQuota {
 public:
  /// `descriptors`, if they are known, outlive this.
  explicit ConnectionQuota(ConnectionCaps caps = {}, ConnectionDescriptors* descriptors = nullptr)
      : caps_(caps), descriptors_(descriptors), rate_(caps_.rate) {}

  /// New caps, for connections to come; those that are open stay.
  void configure(ConnectionCaps caps, Instant now);
  /// A cap of its own for an address, until configure().
  void limit(const std::string& address, std::size_t cap) { overrides_[address] = cap; }
  /// Connections that the addresses of other brokers may open beyond the caps, for replication.
  void reserve(std::map<std::string, std::size_t> by_address);
  std::size_t reserved() const { return reserved_in_all_; }
  std::size_t reserved_for(const std::string& address) const;
  bool full(std::size_t extra = 0) const { return open_ >= caps_.in_all + extra; }
  bool out_of_descriptors(bool for_node) const {
    if (descriptors_ == nullptr) return false;
    return descriptors_->used >= (for_node ? descriptors_->for_all : descriptors_->for_clients);
  }
  /// Counts a connection in; false if its address has as many as it may, plus `extra`.
  bool admit(const std::string& address, std::size_t extra = 0);
  /// The rate of all listeners that clients use.
  RateLimiter& rate() { return rate_; }
  void limit_rates(AddressRates rates) { address_rates_ = std::move(rates); }
  /// Counts a new connection by the rate of its address. Zero: it is in time; else it is refused,
  /// and one may come after so long.
  Duration too_early(const std::string& address, Instant now);
  void release(const std::string& address);
  std::size_t open() const { return open_; }
  /// Woken whenever a connection has gone or the caps have changed.
  runtime::Event& released() { return released_; }

 private:
  ConnectionCaps caps_;
  ConnectionDescriptors* descriptors_;
  std::map<std::string, std::size_t> overrides_;
  std::map<std::string, std::size_t> reserved_;
  std::size_t reserved_in_all_ = 0;
  RateLimiter rate_;
  AddressRates address_rates_;
  runtime::NamedRates rates_;  // by address
  std::size_t open_ = 0;
  std::map<std::string, std::size_t> by_address_;
  runtime::Event released_;
};

}  // namespace cairn::transport
