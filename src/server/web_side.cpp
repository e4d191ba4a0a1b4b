// SPDX-License-Identifier: Apache-2.0
#include "web_side.hpp"

#include <cairn/base/log.hpp>
#include <cairn/base/required.hpp>

namespace cairn::server {

using runtime::Task;

namespace {

/// A search may occupy the console's shard. A scrape then goes without the lag.
constexpr Duration longest_lag_wait = std::chrono::milliseconds(1500);

Task<http::Response> respond_with(http::Response response) { co_return response; }

}  // namespace

WebSide::WebSide(Exposed exposed, const std::optional<DataSeams>& seams, NodeSecurity& security,
                 console::Settings settings)
    : exposed_(std::move(exposed)),
      seams_(seams),
      security_(security),
      settings_(std::move(settings)),
      data_tasks_(exposed_.data.context()),
      control_tasks_(exposed_.control.context()) {
  if (!seams_ || !exposed_.config.broker_role) return;
  lag_ = std::make_unique<LagMetrics>(seams_->shard, seams_->network, exposed_.config.node_id);
  exposed_.write_lag = [this](http::MetricsText& text) { return write_lag(text); };
  if (settings_.is_on())
    console_ = std::make_unique<console::Console>(seams_->shard, seams_->network, seams_->http,
                                                  exposed_.config, settings_);
}

void WebSide::add_console(http::Routes& routes, runtime::Shard& shard) {
  const std::string prefix(console::path_prefix);
  if (console_ != nullptr) {
    routes.mount(prefix, [this, &shard](http::Request request) {
      return forward_to_console(shard, std::move(request));
    });
    const http::Response redirect{
        .status = 302, .body = "", .headers = {{"Location", prefix.substr(1) + "/"}}};
    routes.add("/", [redirect](const http::Request&) { return respond_with(redirect); });
  } else if (!settings_.is_on()) {
    const http::Response off{
        .status = 404, .body = fmt::format("the web console is off: {}\n", settings_.why_off)};
    routes.mount(prefix, [off](const http::Request&) { return respond_with(off); });
  }
}

Task<std::expected<void, std::string>> WebSide::start() {
  const config::HttpConfig& shared = exposed_.config.http;
  const auto cannot_listen = [](const runtime::Endpoint& at, const char* key, const Error& error) {
    return fmt::format("cannot listen on {} (key {}): {}", to_string(at), key, error.why);
  };
  std::optional<runtime::Endpoint> console_address;
  if (shared.enabled) {
    exposure_ = std::make_unique<Exposure>(exposed_);
    if (settings_.requires_tls) shared_tls_ = security_.tls_of(settings_.listener);
    auto listen = [this] { return start_shared(); };
    const auto local = co_await runtime::call_on(exposed_.data, exposed_.control, listen);
    if (local) {
      console_address = *local;
    } else {
      const std::string why =
          cannot_listen({shared.host, shared.port}, "cairn.http.listener", local.error());
      if (shared.configured) co_return std::unexpected(why);
      logging::warn("metrics and health checks are disabled: {}", why);
    }
  }
  if (has_separate_console()) {
    http::Routes routes;
    add_console(routes, exposed_.data);
    separate_ = std::make_unique<http::Server>(
        exposed_.data, exposed_.shards.front()->seams.network, std::move(routes));
    if (settings_.requires_tls)
      separate_->offer_tls([this] { return security_.tls_of(settings_.listener); });
    const runtime::Endpoint at{required(settings_.own_address).host,
                               required(settings_.own_address).port};
    const Result<> listening = co_await separate_->listen(at);
    if (!listening)
      co_return std::unexpected(
          cannot_listen(at, "cairn.console.http.listener", listening.error()));
    console_address = separate_->local();
  }
  if (console_ != nullptr && console_address) {
    logging::info("web console at {}://{}{}/", settings_.requires_tls ? "https" : "http",
                  to_string(*console_address), console::path_prefix);
  }
  co_return std::expected<void, std::string>{};
}

Task<Result<runtime::Endpoint>> WebSide::start_shared() {
  http::Routes routes = exposure_->start();
  if (!has_separate_console()) add_console(routes, exposed_.control);
  const bool offers_tls = settings_.requires_tls && routes.has_application();
  shared_ =
      std::make_unique<http::Server>(exposed_.control, exposed_.control_network, std::move(routes));
  if (offers_tls) shared_->offer_tls([this] { return shared_tls_; });
  const runtime::Endpoint at{exposed_.config.http.host, exposed_.config.http.port};
  CO_TRY(co_await shared_->listen(at));
  if (offers_tls) control_tasks_.spawn(follow_certificate());
  co_return shared_->local();
}

/// The certificates belong to the first data shard, for which a new connection must not wait.
Task<> WebSide::follow_certificate() {
  auto current = [this] { return security_.tls_of(settings_.listener); };
  while (co_await exposed_.control.clock().sleep_for(std::chrono::seconds(1)))
    shared_tls_ = co_await runtime::call_on(exposed_.control, exposed_.data, current);
}

Task<> WebSide::stop_shared() {
  if (shared_ != nullptr) co_await shared_->stop();
  shared_.reset();
  control_tasks_.cancel();
  co_await control_tasks_.join();
  co_await exposure_->stop();
}

Task<> WebSide::stop() {
  auto stop_server = [this] { return stop_shared(); };
  if (exposure_ != nullptr) co_await runtime::call_on(exposed_.data, exposed_.control, stop_server);
  if (separate_ != nullptr) co_await separate_->stop();
  auto stop_console = [this] { return console_->stop(); };
  if (console_ != nullptr)
    co_await runtime::call_on(exposed_.data, required(seams_).shard, stop_console);
  co_await data_tasks_.join();
  auto stop_lag = [this] { return lag_->stop(); };
  if (lag_ != nullptr) co_await runtime::call_on(exposed_.data, required(seams_).shard, stop_lag);
}

std::shared_ptr<const metadata::Image> WebSide::running_image() const {
  return exposed_.state == NodeState::running ? exposed_.shards.front()->broker->image() : nullptr;
}

Task<http::Response> WebSide::forward_to_console(runtime::Shard& from, http::Request request) {
  auto serve = [this, &request] { return serve_console(std::move(request)); };
  co_return co_await runtime::call_on(from, exposed_.data, serve);
}

Task<http::Response> WebSide::serve_console(http::Request request) {
  const auto tls = security_.as_client_of(settings_.listener);
  if (!tls)
    co_return http::Response{.status = 503,
                             .body = fmt::format("the console cannot connect to its listener: {}\n",
                                                 tls.error().message())};
  const console::NodeState node{running_image(), *tls, security_.mechanisms_of(settings_.listener)};
  auto serve = [this, &request, &node] { return console_->serve(std::move(request), node); };
  co_return co_await runtime::call_on(exposed_.data, required(seams_).shard, serve);
}

Task<> WebSide::write_lag(http::MetricsText& text) {
  const auto image = running_image();
  const config::ServerConfig& config = exposed_.config;
  const metadata::Broker* const self = image == nullptr ? nullptr : image->broker(config.node_id);
  const metadata::Endpoint* const address =
      self == nullptr ? nullptr : self->endpoint(config.inter_broker_listener_name);
  if (address == nullptr || image->topic(coordinator::offsets_topic) == nullptr) co_return;
  client::ClientOptions options;
  options.bootstrap = {{address->host, address->port}};
  options.client_id = fmt::format("broker-{}-lag", config.node_id);
  options.security = security_.towards(security::Towards::brokers, required(seams_).disk);
  const bool is_new = lag_query_ == nullptr;
  if (is_new) lag_query_ = std::make_shared<LagQuery>();
  const std::shared_ptr<LagQuery> query = lag_query_;
  if (is_new) data_tasks_.spawn(query_lag(std::move(options)));
  runtime::Clock& clock = exposed_.data.clock();
  if (co_await query->done.wait_until(clock, clock.now() + longest_lag_wait))
    text.append(query->families);
}

Task<> WebSide::query_lag(client::ClientOptions options) {
  auto query = [this, &options] { return lag_->text(std::move(options)); };
  std::string families = co_await runtime::call_on(exposed_.data, required(seams_).shard, query);
  lag_query_->families = std::move(families);
  std::exchange(lag_query_, nullptr)->done.set();
}

}  // namespace cairn::server
