// SPDX-License-Identifier: Apache-2.0
// The table from API key to handler. A Route decodes a request of one API, calls its handler (the
// overload of `handle` for that request) and encodes the response. An API is served, and
// advertised, if and only if it has a Route. Each dispatch_*.cpp lists one slice of the table.
#pragma once

#include <array>
#include <span>

#include <cairn/base/log.hpp>
#include <cairn/broker/broker.hpp>
#include <cairn/protocol/header.hpp>
#include <cairn/protocol/messages/api_versions.hpp>
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/protocol/messages/produce.hpp>
#include <cairn/transport/session.hpp>

#include "authorization/audit.hpp"
#include "authorization/permits.hpp"
#include "quota/fetch_quota.hpp"
#include "sharding/scatter_gather.hpp"

namespace cairn::broker {

/// What a session learns from its ApiVersions request.
struct ClientSoftware {
  std::string name;
  std::string version;
};

/// The outcome of a decoded and handled request. An Error in its place closes the connection.
struct Served {
  std::optional<protocol::OutgoingFrame> frame{};  // empty: no response is sent
  std::vector<ErrorCode> errors{};                 // the response's error codes, for the metrics
  bool close = false;                              // an acks=0 produce failed
  bool from_follower = false;                      // a Fetch from another broker
  Duration pause{};                                // the client's throttle time
};

struct Route {
  using Serve = runtime::Task<Result<Served>> (*)(Broker&, RequestContext&, ClientSoftware&,
                                                  BytesView body);

  protocol::ApiKey key;
  Serve serve;
};

/// Whether an API that has a Route is served on such a listener.
inline bool is_served(const protocol::ApiEntry& api, bool controller_listener) {
  return controller_listener ? api.on_controller : api.on_broker;
}

/// All routes, sorted by API key.
std::span<const Route> routes();
/// Null if the API is not served.
const Route* find_route(std::int16_t key);

std::span<const Route> session_routes();
std::span<const Route> data_routes();
std::span<const Route> group_routes();
std::span<const Route> share_and_streams_routes();
std::span<const Route> admin_routes();
std::span<const Route> quorum_routes();

namespace detail {

inline void remember(ClientSoftware& software, const protocol::ApiVersionsRequest& request) {
  software = {request.client_software_name, request.client_software_version};
}
template <class Request>
void remember(ClientSoftware&, const Request&) {}

/// A Produce with acks=0 has no response. A failure is reported by closing the connection.
template <class Request>
bool expects_response(const Request&) {
  return true;
}
inline bool expects_response(const protocol::ProduceRequest& request) { return request.acks != 0; }

template <class Response>
bool failed(const Response&) {
  return false;
}
bool failed(const protocol::ProduceResponse& response);

template <class Request>
bool is_from_follower(const Request&) {
  return false;
}
inline bool is_from_follower(const protocol::FetchRequest& request) {
  return request.replica_id >= 0 || request.replica_state.replica_id >= 0;
}

/// Whether the request counts against the client's quotas. Inter-broker requests do not. Without an
/// authorizer, only the listener distinguishes a follower from a client that claims to be one.
inline bool counts(const Broker& broker, const RequestContext& context, bool from_follower) {
  if (context.resources.charge == nullptr || !broker.has_quotas()) return false;
  if (protocol::api_entry(context.api_key).cluster_action) return false;
  return !from_follower || !(broker.config.authorizer.enabled ||
                             context.caller.listener == broker.config.inter_broker_listener_name);
}

template <class Response>
Served encode(const Response& response, std::int16_t version, std::int32_t correlation_id) {
  protocol::Writer writer;
  const std::size_t length = writer.reserve_length();
  protocol::write_response_header(writer, Response::api_key, version, correlation_id);
  write(writer, response, version);
  // A field that this version cannot encode is omitted: a partial response is better than none.
  if (!writer.ok()) {
    logging::warn("response omits a field that this version cannot encode version={} field={}",
                  version, writer.refusal());
  }
  writer.set_length(length);
  Served served{.errors = writer.take_errors()};
  served.frame = std::move(writer).finish();
  return served;
}

/// Trailing bytes are ignored, as in Kafka: librdkafka 2.16 sends some after Metadata v13.
template <class Request>
Result<Request> decode_request(BytesView body, std::int16_t version) {
  protocol::Reader reader(body, protocol::request_memory(body.size()));
  Request request;
  read(reader, request, version);
  if (!reader.ok()) return fail(ErrorCode::invalid_request, reader.why());
  return request;
}

}  // namespace detail

template <class Request>
runtime::Task<typename Request::Response> answer_permitted(Broker& broker, Access access,
                                                           const RequestContext& context,
                                                           Request request) {
  auto permitted = authorize(access, request, context.version);
  if (permitted.refusal) co_return *std::move(permitted.refusal);
  auto response = co_await answer(broker, context, std::move(request));
  if (permitted.amend) permitted.amend(response);
  co_return response;
}

template <class Request>
runtime::Task<typename Request::Response> answer_caller(Broker& broker,
                                                        const RequestContext& context,
                                                        Request request) {
  if constexpr (PermittedByBroker<Request>) {
    if (broker.config.authorizer.enabled) {
      Access access(broker.config, broker.image(), context, DecidedBy::broker);
      access.count_denials_in(broker.refusals, broker.now());
      access.record_denials_on(broker.shard);
      if (access.is_limited()) {
        return answer_permitted(broker, std::move(access), context, std::move(request));
      }
    }
  }
  return answer(broker, context, std::move(request));
}

/// Sets the throttle time to the longer of the client's and the controller's. The response's size
/// counts against the quota, so the response is encoded again if the throttle time rises.
template <class Response>
void apply_throttle(Broker& broker, const RequestContext& context, bool counts, Response& response,
                    Served& served) {
  using std::chrono::milliseconds;
  if constexpr (requires { response.throttle_time_ms; }) {
    served.pause = milliseconds(response.throttle_time_ms);
  }
  if (!counts) return;
  const std::size_t bytes = served.frame ? served.frame->size() : 0;
  const Duration wait = context.resources.charge->close(broker, context.api_key, bytes);
  if (wait <= served.pause) return;
  served.pause = wait;
  if constexpr (requires { response.throttle_time_ms; }) {
    response.throttle_time_ms =
        static_cast<std::int32_t>(std::chrono::ceil<milliseconds>(wait).count());
    if (!served.frame) return;
    Served again = detail::encode(response, context.version, context.correlation_id);
    served.frame = std::move(again.frame);
  }
}

template <class Request>
runtime::Task<Result<Served>> serve(Broker& broker, RequestContext& context,
                                    ClientSoftware& software, BytesView body) {
  CO_TRY(Request request, detail::decode_request<Request>(body, context.version));
  detail::remember(software, request);
  const bool wanted = detail::expects_response(request);
  const bool from_follower = detail::is_from_follower(request);
  const bool counts = detail::counts(broker, context, from_follower);
  if (counts) {
    ClientQuotas& account = context.resources.charge->account;
    if (!account.is_current(broker, context.caller)) {
      co_await account.look_up(broker, context.caller);
    }
    detail::bound(request, context.resources, broker.now());
    context.resources.charge->open(broker, context.api_key);
  }
  AuditActions actions;
  if constexpr (Administrative<Request>) {
    if (is_audited(broker.config, context.caller)) actions = actions_to_audit(request);
  }
  typename Request::Response response = co_await answer_caller(broker, context, std::move(request));
  if (counts) detail::withhold(response, context.resources, broker.now());
  Served served;
  if (wanted || detail::failed(response)) {
    served = detail::encode(response, context.version, context.correlation_id);
  }
  if constexpr (Administrative<Request>) audit_actions(context, std::move(actions), served.errors);
  served.from_follower = from_follower;
  apply_throttle(broker, context, counts, response, served);
  if (!wanted && served.frame) {
    served.frame.reset();
    served.close = true;
  }
  co_return served;
}

template <class... Requests>
constexpr std::array<Route, sizeof...(Requests)> routes_of() {
  return {Route{Requests::api_key, &serve<Requests>}...};
}

}  // namespace cairn::broker
