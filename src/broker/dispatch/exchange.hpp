// SPDX-License-Identifier: Apache-2.0
// The part of serving a request that depends on its type: decoding, authorization, the handler's
// call and encoding. It has no coroutine, because it is compiled once per API.
// Owner: serve_route(), for the length of one request.
#pragma once

#include <array>
#include <memory>
#include <optional>

#include <cairn/base/required.hpp>

#include "repetitions.hpp"
#include "route.hpp"

namespace cairn::broker {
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

/// Sets `access` and returns true if ACLs limit what the caller may do.
bool open_limited_access(std::optional<Access>& access, Broker& broker,
                         const RequestContext& context);

}  // namespace detail

template <class Request>
class ExchangeOf final : public Exchange {
 public:
  static std::unique_ptr<Exchange> create() {
    return std::unique_ptr<Exchange>(static_cast<Exchange*>(new ExchangeOf));
  }

  /// Trailing bytes are ignored, as in Kafka: librdkafka 2.16 sends some after Metadata v13.
  Result<Traits> decode(BytesView body, std::int16_t version, ClientSoftware& software) override {
    protocol::Reader reader(body, protocol::request_memory(body.size()));
    read(reader, request_, version);
    if (!reader.ok()) return fail(ErrorCode::invalid_request, reader.why());
    if (detail::repeats_a_name(request_))
      return fail(ErrorCode::invalid_request, detail::too_many_repetitions);
    detail::remember(software, request_);
    return Traits{.expects_response = detail::expects_response(request_),
                  .from_follower = detail::is_from_follower(request_),
                  .subject = subject_of_request(request_)};
  }

  void bound(RequestResources& resources, Instant now) override {
    detail::bound(request_, resources, now);
  }

  std::optional<AuditActions> actions(const Broker& broker, const Caller& caller) const override {
    if constexpr (Administrative<Request>) {
      return is_audited(broker.config, caller) ? actions_to_audit(request_) : AuditActions();
    }
    return std::nullopt;
  }

  runtime::TaskEnd start(Broker& broker, const RequestContext& context) override {
    if constexpr (PermittedByBroker<Request>) {
      if (detail::open_limited_access(access_, broker, context)) {
        PermitFor<Request> permit = authorize(required(access_), request_, context.version);
        if (permit.rejection) {
          response_ = *std::move(permit.rejection);
          return {};
        }
        amend_ = std::move(permit.amend);
      }
    }
    handler_ = route_request(broker, context, std::move(request_));
    return handler_.end();
  }

  void finish() override {
    if (handler_.valid()) response_ = handler_.take_result();
    if (amend_) amend_(response_);
  }

  void withhold(RequestResources& resources, Instant now) override {
    detail::withhold(response_, resources, now);
  }

  bool has_failed() const override { return detail::failed(response_); }

  Served encode(const RequestContext& context) const override {
    return detail::encode(response_, context.version, context.correlation_id);
  }

  std::vector<FailedTopic> failed_topics() const override { return failed_topics_of(response_); }

  std::int32_t* throttle_time_ms() override {
    if constexpr (requires { response_.throttle_time_ms; }) return &response_.throttle_time_ms;
    return nullptr;
  }

 private:
  using Response = typename Request::Response;

  Request request_;
  std::optional<Access> access_;  // amend_ may refer to it
  std::function<void(Response&)> amend_;
  runtime::Task<Response> handler_;
  Response response_;
};

template <class... Requests>
constexpr std::array<Route, sizeof...(Requests)> routes_of() {
  return {Route{Requests::api_key, &ExchangeOf<Requests>::create}...};
}

}  // namespace cairn::broker
