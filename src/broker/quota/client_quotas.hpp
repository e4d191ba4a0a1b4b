// SPDX-License-Identifier: Apache-2.0
// What the client of one connection may take by its quotas: bytes produced, bytes fetched, time of
// the threads that serve it. All connections that share a quota count against it together, over
// all data shards. A client that took too much gets its answer, which tells it how long to wait,
// and its connection is not read for that long. While a quota is exceeded, fetches return no
// records and produce requests are not pipelined, so the debt stays small. Owner: ClientSession.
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
  /// What one request took.
  struct Usage {
    std::size_t produced = 0;
    std::size_t fetched = 0;
    Duration worked{};
    bool withheld = false;  // a fetch returned no records because the quota was exceeded
  };

  /// Whether the limits are known that hold for the client now.
  bool is_current(const Broker& broker, const Caller& caller) const;
  /// Finds them.
  runtime::Task<> look_up(Broker& broker, const Caller& caller);
  /// How long the client has to wait.
  Duration charge(Broker& broker, const Usage& usage);
  /// The most bytes that a fetch may bring, so that none has to be paid for too long.
  std::size_t most_fetched() const;
  bool exceeds_fetch_quota(Instant now) const;

 private:
  struct Limit {
    std::shared_ptr<runtime::SharedRate> rate;  // null: there is none
    double at_once = 0;
    std::string description = {};  // the limit, and which clients share it
  };
  using Limits = std::array<Limit, 3>;  // in the order of Usage

  static Limits find(Broker& first, const metadata::Image& image, const std::string& user,
                     const std::string& client_id);
  Duration charge_fetch(const Broker& broker, const Usage& usage);

  std::shared_ptr<const void> quotas_;  // by which the limits were found
  std::string principal_, client_id_, host_;
  Limits limits_;
  int withheld_fetches_ = 0;  // in a row
};

/// One request on the account of its connection. Owner: the task that serves it.
class QuotaUsage {
 public:
  QuotaUsage(ClientQuotas& account, std::size_t request_bytes, Instant begun,
             const RequestTimes& times)
      : account(account), request_bytes_(request_bytes), begun_(begun), times_(times) {}

  /// Counts a produce request before it is served, for the next one may begin before its answer.
  void open(Broker& broker, protocol::ApiKey api);
  bool holds_next_back() const { return free_at_ != Instant{}; }
  void note_withheld() { withheld_ = true; }
  /// How long the client has to wait after the answer of so many bytes.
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
