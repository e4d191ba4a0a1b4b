// SPDX-License-Identifier: Apache-2.0
// Enforces one connection's quotas: produced bytes, fetched bytes and request time. All connections
// that share a quota count against it together, across all data shards. A client that exceeds a
// quota gets its response with a throttle time, and its connection is not read for that long. While
// a quota is exceeded, fetches return no records and produce requests are not pipelined, so the
// excess stays small. Owner: ClientSession.
#pragma once

#include <array>
#include <memory>
#include <string>

#include <cairn/broker/broker.hpp>
#include <cairn/broker/request_metrics.hpp>
#include <cairn/runtime/shared_rates.hpp>

namespace cairn::broker {

class ClientQuotas {
 public:
  /// The resources that one request used.
  struct Usage {
    std::size_t produced = 0;
    std::size_t fetched = 0;
    Duration worked{};
    bool withheld = false;  // a fetch returned no records because the quota was exceeded
  };

  /// Whether the cached limits still apply to the client.
  bool is_current(const Broker& broker, const Caller& caller) const;
  /// Looks up and caches the client's limits.
  runtime::Task<> look_up(Broker& broker, const Caller& caller);
  /// Records the usage and returns the throttle time.
  Duration charge(Broker& broker, const Usage& usage);
  /// The maximum size of a fetch, so that a single response cannot cause a long throttle time.
  std::size_t most_fetched() const;
  bool exceeds_fetch_quota(Instant now) const;

 private:
  struct Limit {
    std::shared_ptr<runtime::SharedRate> rate;  // null: no quota
    double at_once = 0;
    std::string description = {};  // the limit, and which clients share it
  };
  using Limits = std::array<Limit, 3>;  // in the order of Usage

  static Limits find(Broker& first, const metadata::Image& image, const std::string& user,
                     const std::string& client_id);
  Duration charge_fetch(const Broker& broker, const Usage& usage);

  std::shared_ptr<const void> quotas_;  // identity of the quotas that the limits came from
  std::string principal_, client_id_, host_;
  Limits limits_;
  int withheld_fetches_ = 0;  // in a row
};

/// Charges one request to the quotas of its connection. Owner: the task that serves the request.
class QuotaUsage {
 public:
  QuotaUsage(ClientQuotas& account, std::size_t request_bytes, Instant begun,
             const RequestTimes& times)
      : account(account), request_bytes_(request_bytes), begun_(begun), times_(times) {}

  /// Charges a produce request before it is served, because the next may start before the response.
  void open(Broker& broker, protocol::ApiKey api);
  bool holds_next_back() const { return free_at_ != Instant{}; }
  void note_withheld() { withheld_ = true; }
  /// Charges the response and returns the throttle time.
  Duration close(Broker& broker, protocol::ApiKey api, std::size_t response_bytes);

  ClientQuotas& account;

 private:
  std::size_t request_bytes_;
  Instant begun_;
  Instant free_at_{};  // by the produce quota; zero: this request did not exceed it
  const RequestTimes& times_;
  bool withheld_ = false;
};

}  // namespace cairn::broker
