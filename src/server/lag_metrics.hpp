// SPDX-License-Identifier: Apache-2.0
// The lag of the groups that this broker coordinates, for /metrics. The ends of the logs are on
// other brokers, so it surveys them as a client with the node's own identity, when it is scraped.
// Invariant: a scrape waits for at most a second. Used on the console's shard. Owner: WebSide.
#pragma once

#include <cairn/http/metrics.hpp>
#include <cairn/survey/surveyor.hpp>

namespace cairn::server {

class LagMetrics {
 public:
  LagMetrics(runtime::Shard& shard, runtime::Network& network, BrokerId self)
      : shard_(shard), network_(network), self_(self), tasks_(shard.context()) {}
  runtime::Task<> stop();

  /// The families in Prometheus' text format; empty if no recent survey has succeeded. `options`
  /// say how the node connects to brokers now.
  runtime::Task<std::string> text(client::ClientOptions options);

 private:
  runtime::Task<> refresh(client::ClientOptions options);

  runtime::Shard& shard_;
  runtime::Network& network_;
  BrokerId self_;
  std::unique_ptr<survey::Surveyor> surveyor_;  // null before the first scrape, and after a failure
  std::shared_ptr<const security::TlsContext> tls_;  // that the surveyor has
  std::string text_;
  Instant written_{};
  bool is_refreshing_ = false;
  runtime::Event refreshed_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::server
