// SPDX-License-Identifier: Apache-2.0
// The inside of an Admin: its Cluster, and asking until an answer comes. It holds nothing between
// calls but connections and metadata. Owner: Admin.
#pragma once

#include <algorithm>

#include <cairn/base/text.hpp>
#include <cairn/client/admin.hpp>

#include "coordinator_link.hpp"
#include "errors.hpp"

namespace cairn::client {

class AdminState {
 public:
  AdminState(runtime::Shard& shard, runtime::Network& network, ClientOptions options)
      : cluster(shard, network, std::move(options)) {}

  /// Asks any broker, again after failures of the connection, until api_timeout. What was asked may
  /// then have been done twice: callers read "exists" and "unknown" with that in mind.
  template <class Request>
  runtime::Task<Result<typename Request::Response>> ask(Request request) {
    const Instant deadline = cluster.api_deadline();
    Backoff backoff(cluster.options());
    while (true) {
      auto response = co_await cluster.call_any(request, deadline);
      if (response || !is_retriable(response.error().code)) co_return response;
      if (!co_await cluster.pause(backoff, deadline)) co_return response;
    }
  }

  /// Asks whom a configuration is to be asked of: a broker's own values that broker alone, anything
  /// else whichever broker answers.
  template <class Request>
  runtime::Task<Result<typename Request::Response>> ask_about(ResourceKind kind, std::string name,
                                                              Request request) {
    const bool of_broker = kind == ResourceKind::broker || kind == ResourceKind::broker_logger;
    if (!of_broker || name.empty()) co_return co_await ask(std::move(request));
    const auto id = text::number<std::int32_t>(name);
    if (!id) {
      co_return fail(ErrorCode::invalid_request, "the broker ID must be a number");
    }
    const Instant deadline = cluster.api_deadline();
    CO_TRY(co_await cluster.refresh(deadline));
    co_return co_await cluster.call(BrokerId(*id), Channel::control, std::move(request), deadline);
  }

  /// Asks any broker for what the controller decides, and whom metadata names as the controller
  /// where that one may not forward it, until `error_in(response)` is no error that passes.
  template <class Request, class ErrorIn>
  runtime::Task<Result<typename Request::Response>> ask_controller(Request request,
                                                                   ErrorIn error_in);
  /// The same where the response says it of the whole request.
  template <class Request>
  runtime::Task<Result<typename Request::Response>> ask_controller(Request request) {
    return ask_controller(std::move(request),
                          [](const auto& response) { return response.error_code; });
  }

  /// Asks the coordinator of a group, or of a transactional id, until `error_in(response)` is not
  /// one that passes.
  template <class Request, class ErrorIn>
  runtime::Task<Result<typename Request::Response>> ask_coordinator(
      std::string key, Request request, ErrorIn error_in,
      CoordinatorKind kind = CoordinatorKind::group);

  std::int32_t timeout_ms() const {
    return static_cast<std::int32_t>(
        std::chrono::duration_cast<milliseconds>(cluster.options().request_timeout).count());
  }

  static Answered answered(std::string name, ErrorCode code,
                           const std::optional<std::string>& message) {
    const bool said = message && !message->empty();
    return {std::move(name), code, said ? *message : std::string(meaning_of(code))};
  }

  static PartitionAnswers::value_type answered(const std::string& topic, std::int32_t partition,
                                               ErrorCode code,
                                               const std::optional<std::string>& message) {
    const TopicPartition id{topic, PartitionIndex(partition)};
    return {id, answered(fmt::format("{}", id), code, message)};
  }

  Cluster cluster;
};

template <class Request, class ErrorIn>
runtime::Task<Result<typename Request::Response>> AdminState::ask_controller(Request request,
                                                                             ErrorIn error_in) {
  using Response = typename Request::Response;
  const Instant deadline = cluster.api_deadline();
  Backoff backoff(cluster.options());
  ErrorCode code = ErrorCode::none;
  while (true) {
    Result<Response> response = Response{};
    // Any broker forwards it, but for those under a ZooKeeper: they send us to the controller.
    BrokerId controller = no_broker;
    if (code == ErrorCode::not_controller && co_await cluster.refresh(deadline)) {
      controller = cluster.metadata().controller();
    }
    if (cluster.metadata().broker(controller)) {
      const Instant patience = std::min(deadline, cluster.call_deadline());
      response = co_await cluster.call(controller, Channel::control, request, patience);
    } else {
      response = co_await cluster.call_any(request, deadline);
    }
    code = response ? error_in(*response) : response.error().code;
    if (!is_retriable(code)) co_return response;
    if (!co_await cluster.pause(backoff, deadline)) co_return response;
  }
}

template <class Request, class ErrorIn>
runtime::Task<Result<typename Request::Response>> AdminState::ask_coordinator(
    std::string key, Request request, ErrorIn error_in, CoordinatorKind kind) {
  CoordinatorLink link(cluster, std::move(key), kind);
  const Instant deadline = cluster.api_deadline();
  Backoff backoff(cluster.options());
  while (true) {
    auto response = co_await link.call(request, deadline);
    const ErrorCode code = response ? error_in(*response) : response.error().code;
    if (!is_retriable(code)) co_return response;
    link.noticed(code);
    if (!co_await cluster.pause(backoff, deadline)) co_return response;
  }
}

}  // namespace cairn::client
