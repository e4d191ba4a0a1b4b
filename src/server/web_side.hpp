// SPDX-License-Identifier: Apache-2.0
// The node's HTTP servers: metrics, health and the web console. The server with the health probes
// runs on the controller's shard, and a separate one for the console on the first data shard. The
// console and the lag survey run on a shard of their own, so that their work delays neither
// requests nor health probes. Owner: Node::Parts, which stops it before it is destroyed.
#pragma once

#include <cairn/console/console.hpp>
#include <cairn/http/server.hpp>

#include "exposure.hpp"
#include "lag_metrics.hpp"
#include "node_security.hpp"

namespace cairn::server {

class WebSide {
 public:
  /// Without `seams`, there is no console and no lag metric. All arguments outlive this.
  WebSide(Exposed exposed, const std::optional<DataSeams>& seams, NodeSecurity& security,
          console::Settings settings);

  runtime::Task<std::expected<void, std::string>> start();
  runtime::Task<> stop();

 private:
  struct LagQuery {
    runtime::Latch done;
    std::string families;
  };

  bool has_separate_console() const { return console_ != nullptr && settings_.own_address; }
  /// `shard` is that of the server.
  void add_console(http::Routes& routes, runtime::Shard& shard);
  // On the controller's shard.
  runtime::Task<Result<runtime::Endpoint>> start_shared();
  runtime::Task<> follow_certificate();
  runtime::Task<> stop_shared();

  runtime::Task<http::Response> forward_to_console(runtime::Shard& from, http::Request request);
  runtime::Task<http::Response> serve_console(http::Request request);
  runtime::Task<> write_lag(http::MetricsText& text);
  runtime::Task<> query_lag(client::ClientOptions options);
  std::shared_ptr<const metadata::Image> running_image() const;

  Exposed exposed_;
  const std::optional<DataSeams>& seams_;
  NodeSecurity& security_;
  console::Settings settings_;
  std::unique_ptr<console::Console> console_;  // used on its shard, as is the next
  std::unique_ptr<LagMetrics> lag_;
  std::unique_ptr<http::Server> separate_;  // of the console
  std::shared_ptr<LagQuery> lag_query_;     // null if none is under way
  runtime::TaskGroup data_tasks_;
  // Used on the controller's shard.
  std::unique_ptr<Exposure> exposure_;
  std::unique_ptr<http::Server> shared_;
  Certificates::Context shared_tls_;
  runtime::TaskGroup control_tasks_;
};

}  // namespace cairn::server
