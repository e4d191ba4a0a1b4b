// SPDX-License-Identifier: Apache-2.0
// The node's HTTP servers: metrics, health and the web console. The servers run on the first data
// shard. The console and the lag survey run on a shard of their own, so that their work delays
// neither requests nor health probes. Owner: Node::Parts, which stops it before it is destroyed.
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
  void add_console(http::Routes& routes);
  std::unique_ptr<http::Server> make_server(http::Routes routes);
  runtime::Task<http::Response> serve_console(http::Request request);
  runtime::Task<> write_lag(http::MetricsText& text);
  std::shared_ptr<const metadata::Image> running_image() const;

  Exposed exposed_;
  const std::optional<DataSeams>& seams_;
  NodeSecurity& security_;
  console::Settings settings_;
  std::unique_ptr<console::Console> console_;  // used on its shard, as is the next
  std::unique_ptr<LagMetrics> lag_;
  std::vector<std::unique_ptr<http::Server>> servers_;
};

}  // namespace cairn::server
