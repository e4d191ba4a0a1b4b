// SPDX-License-Identifier: Apache-2.0
// Envelope (key 58), version 0. A broker hands a client's request to the active controller: the
// request's own frame inside, and who the client is. The answer's frame goes back the same way.
// Only requests that brokers forward may come so.
#include <algorithm>

#include <cairn/base/ip_address.hpp>
#include <cairn/protocol/records/embedded/default_principal_data.hpp>

#include "apis.hpp"
#include "dispatch/route.hpp"
#include "forward.hpp"

namespace cairn::broker {
namespace {

constexpr std::int16_t principal_version = 0;
constexpr std::size_t of_ipv4 = 4;  // bytes of an address; a name becomes 0.0.0.0

/// Whom the bytes name; ANONYMOUS if they make no sense.
void take_principal(const Bytes& bytes, Caller& caller) {
  caller.principal = Caller{}.principal;
  caller.by_token = false;
  if (bytes.size() < sizeof principal_version) return;
  protocol::Reader reader(bytes);
  std::int16_t version = 0;
  protocol::DefaultPrincipalData principal;
  reader.read(version);
  read(reader, principal, principal_version);
  if (!reader.ok() || version != principal_version) return;
  caller.principal = principal.type + ":" + principal.name;
  caller.by_token = principal.token_authenticated;
}

}  // namespace

Bytes flatten(const protocol::OutgoingFrame& frame) {
  std::vector<BytesView> parts;
  frame.append_chunks(parts);
  Bytes bytes;
  for (const BytesView part : parts) append(bytes, part);
  return bytes;
}

protocol::EnvelopeRequest make_envelope(const RequestContext& context, Bytes request) {
  protocol::DefaultPrincipalData principal;
  const auto colon = context.caller.principal.find(':');
  principal.type = context.caller.principal.substr(0, colon);
  principal.name = colon == std::string::npos ? "" : context.caller.principal.substr(colon + 1);
  principal.token_authenticated = context.caller.by_token;
  protocol::Writer writer;
  writer.write(principal_version);
  write(writer, principal, principal_version);
  protocol::EnvelopeRequest envelope;
  envelope.request_data = std::move(request);
  envelope.request_principal = flatten(std::move(writer).finish());
  if (context.caller.is_this_node) envelope.request_principal.reset();
  envelope.client_host_address = parse_address(context.caller.host).value_or(Bytes(of_ipv4));
  return envelope;
}

runtime::Task<protocol::EnvelopeResponse> handle(Broker& broker, const RequestContext& context,
                                                 protocol::EnvelopeRequest request) {
  protocol::EnvelopeResponse response;
  const auto refuse = [&response](ErrorCode code) {
    response.error_code = code;
    return response;
  };
  protocol::Reader reader(request.request_data);
  const Result<protocol::RequestHeader> header = protocol::read_request_header(reader);
  if (!header) co_return refuse(ErrorCode::invalid_request);
  const Route* route = find_route(header->request_api_key);
  if (route == nullptr) co_return refuse(ErrorCode::unsupported_version);
  const protocol::ApiEntry& api = protocol::api_entry(route->key);
  if (!api.forwarded || !api.on_controller) co_return refuse(ErrorCode::invalid_request);
  if (!api.supported.contains(header->request_api_version)) {
    co_return refuse(ErrorCode::unsupported_version);
  }
  if (!broker.controller.is_active()) co_return refuse(ErrorCode::not_controller);

  RequestContext inner = context;
  inner.api_key = route->key;
  inner.version = header->request_api_version;
  inner.correlation_id = header->correlation_id;
  inner.caller.client_id = header->client_id.value_or("");
  inner.caller.host = address_text(request.client_host_address);
  // Without one the request is the broker's own.
  if (request.request_principal) take_principal(*request.request_principal, inner.caller);
  inner.resources.start_next = nullptr;
  inner.resources.charge = nullptr;  // the broker that forwards has its client's account
  inner.caller.forwarded = true;
  ClientSoftware software;
  Result<Served> served = co_await serve_route(*route, broker, inner, software, reader.rest());
  if (!served || !served->frame) co_return refuse(ErrorCode::invalid_request);
  if (std::ranges::find(served->errors, ErrorCode::not_controller) != served->errors.end()) {
    co_return refuse(ErrorCode::not_controller);
  }
  Bytes frame = flatten(*served->frame);
  constexpr std::size_t length_size = sizeof(std::int32_t);
  frame.erase(frame.begin(), frame.begin() + length_size);
  response.response_data = std::move(frame);
  co_return response;
}

}  // namespace cairn::broker
