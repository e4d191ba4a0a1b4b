// SPDX-License-Identifier: Apache-2.0
// A request that the active controller decides, wherever that is: by a call on this node, or in an
// Envelope to the node that leads (KIP-590). While nobody leads, or leadership moves, it is tried
// again; after a minute the answer says NOT_CONTROLLER. On a controller listener nothing is
// forwarded: whoever asks there looks for the active controller himself.
#pragma once

#include <algorithm>

#include <cairn/protocol/header.hpp>
#include <cairn/protocol/messages/envelope.hpp>

#include "authorization/permits.hpp"
#include "on_controller.hpp"

namespace cairn::broker {

inline constexpr Duration forwarding_limit = std::chrono::seconds(60);
inline constexpr Duration forwarding_pause = std::chrono::milliseconds(50);

/// What the envelope says of the client, and around the request.
protocol::EnvelopeRequest make_envelope(const RequestContext& context, Bytes request);
Bytes flatten(const protocol::OutgoingFrame& frame);

namespace detail {

/// Whom the controller's quota on changes counts for.
inline controller::ChangeCaller change_caller(const RequestContext& context) {
  controller::ChangeCaller caller{.version = context.version};
  if (context.caller.is_this_node) return caller;
  caller.user = user_of(context.caller.principal);
  caller.client_id = context.caller.client_id;
  return caller;
}

template <class Response>
bool names_not_controller(const Response& response) {
  const auto any = [](const auto& results) {
    return std::ranges::any_of(
        results, [](const auto& result) { return result.error_code == ErrorCode::not_controller; });
  };
  if constexpr (requires { response.error_code; }) {
    if (response.error_code == ErrorCode::not_controller) return true;
  }
  if constexpr (requires { response.topics.front().error_code; }) {
    return any(response.topics);
  } else if constexpr (requires { response.responses.front().error_code; }) {
    return any(response.responses);
  } else if constexpr (requires { response.entries.front().error_code; }) {
    return any(response.entries);
  } else if constexpr (requires { response.results.front().error_code; }) {
    return any(response.results);
  } else if constexpr (requires { response.filter_results.front().error_code; }) {
    return any(response.filter_results);
  }
  return false;
}

template <class Request>
protocol::EnvelopeRequest wrap(const RequestContext& context, const Request& request) {
  protocol::Writer writer;
  protocol::write_request_header(writer, Request::api_key, context.version, context.correlation_id,
                                 context.caller.client_id);
  write(writer, request, context.version);
  return make_envelope(context, flatten(std::move(writer).finish()));
}

template <class Response>
Result<Response> unwrap(BytesView bytes, std::int16_t version) {
  protocol::Reader reader(bytes);
  TRY(protocol::read_response_header(reader, Response::api_key, version));
  return protocol::decode<Response>(reader.rest(), version);
}

/// What the caller may ask for.
template <class Method, class Request>
  requires PermittedByController<Request>
runtime::Task<typename Request::Response> decide(const config::ServerConfig& config,
                                                 controller::Controller& controller, Method method,
                                                 const RequestContext& context, Request request) {
  Access access(config, controller.image(), context, DecidedBy::controller);
  access.record_denials_on(controller.shard());
  PermitFor<Request> permitted;
  if (access.is_limited()) permitted = authorize(access, request, context.version);
  if (permitted.rejection) co_return *std::move(permitted.rejection);
  typename Request::Response response;
  if constexpr (std::is_invocable_v<Method, controller::Controller&, Request, std::int16_t>) {
    response = co_await (controller.*method)(std::move(request), context.version);
  } else if constexpr (std::is_invocable_v<Method, controller::Controller&, Request,
                                           controller::ChangeCaller>) {
    response = co_await (controller.*method)(std::move(request), change_caller(context));
  } else if constexpr (std::is_invocable_v<Method, controller::Controller&, Request, std::string>) {
    response = co_await (controller.*method)(std::move(request), context.caller.principal);
  } else {
    response = co_await (controller.*method)(std::move(request));
  }
  if (permitted.amend) permitted.amend(response);
  co_return response;
}

/// On the controller's shard.
template <class Method, class Request>
runtime::Task<typename Request::Response> decide_or_forward(const config::ServerConfig& config,
                                                            controller::Controller& controller,
                                                            Method method,
                                                            const RequestContext& context,
                                                            Request& request, Duration limit) {
  using Response = typename Request::Response;
  runtime::Clock& clock = controller.shard().clock();
  const Instant deadline = clock.now() + limit;
  for (;;) {
    if (context.caller.on_controller_listener || controller.is_active()) {
      Response response = co_await decide(config, controller, method, context, request);
      if (context.caller.on_controller_listener || !names_not_controller(response))
        co_return response;
    } else {
      auto answer = co_await controller.forward(wrap(context, request), limit);
      if (answer && answer->error_code == ErrorCode::none && answer->response_data) {
        Result<Response> response = unwrap<Response>(*answer->response_data, context.version);
        if (response && !names_not_controller(*response)) co_return *std::move(response);
      }
    }
    if (clock.now() >= deadline || !co_await clock.sleep_for(forwarding_pause)) {
      co_return co_await decide(config, controller, method, context, std::move(request));
    }
  }
}

}  // namespace detail

/// `method` of the Controller decides; it takes the request, and its version or who asks if it
/// wants that.
template <class Method, class Request>
runtime::Task<typename Request::Response> on_active_controller(Broker& broker, Method method,
                                                               RequestContext context,
                                                               Request request,
                                                               Duration limit = forwarding_limit) {
  const Instant began = broker.now();
  Duration* const waited = std::exchange(context.resources, {}).waited;
  auto call = [&config = broker.config, &controller = broker.controller, method, &context, &request,
               limit] {
    return detail::decide_or_forward(config, controller, method, context, request, limit);
  };
  auto task = on_controller(broker, std::move(call));
  auto answer = co_await std::move(task);
  if (waited != nullptr) *waited += broker.now() - began;
  co_return answer;
}

}  // namespace cairn::broker
