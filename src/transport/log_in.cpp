// SPDX-License-Identifier: Apache-2.0
#include "log_in.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/protocol/header.hpp>
#include <cairn/protocol/message.hpp>
#include <cairn/protocol/messages/sasl_authenticate.hpp>
#include <cairn/protocol/messages/sasl_handshake.hpp>
#include <cairn/transport/frame.hpp>

#include "tls_alert.hpp"

namespace cairn::transport {

using runtime::Task;

namespace {

// Versions that every broker since Kafka 2.2 has; newer ones add nothing.
constexpr std::int16_t handshake_version = 1;
constexpr std::int16_t authenticate_version = 1;
constexpr std::size_t max_login_response_bytes = 1 << 20;

constexpr std::int64_t longest_session_ms = std::int64_t{1} << 40;  // must fit in nanoseconds

Task<Result<Frame>> call_alone(runtime::Stream& stream, protocol::ApiKey key, std::int16_t version,
                               Bytes body) {
  protocol::Writer writer;
  const std::size_t length = writer.reserve_length();
  protocol::write_request_header(writer, key, version, 0, "cairn");
  writer.write_bytes(body);
  writer.set_length(length);
  const protocol::OutgoingFrame request = std::move(writer).finish();
  const std::vector<BytesView> parts = request.chunks();
  CO_TRY(co_await stream.write(parts));
  FrameBuffer frames(max_login_response_bytes);
  for (;;) {
    CO_TRY(std::optional<Frame> frame, frames.next());
    if (frame) {
      protocol::Reader reader(frame->bytes);
      CO_TRY(protocol::read_response_header(reader, key, version));
      co_return Frame{reader.rest(), std::move(frame->owner)};
    }
    const MutableBytes space = frames.space();
    CO_TRY(const std::size_t size, co_await stream.read_some(space));
    if (size == 0) {
      co_return fail(ErrorCode::sasl_authentication_failed,
                     "the node closed the connection during authentication; check that its "
                     "listener uses SASL");
    }
    frames.filled(size);
    if (answers_in_tls(frames)) {
      co_return fail(ErrorCode::network_exception,
                     "the listener uses TLS: security.protocol must be SASL_SSL");
    }
  }
}

template <class Request>
Task<Result<typename Request::Response>> send_login_request(const LoginCall& call, Request request,
                                                            std::int16_t version) {
  protocol::Writer writer(protocol::Writer::never_splice);
  write(writer, request, version);
  Bytes body = std::move(writer).finish_contiguous();
  CO_TRY(const Frame response, co_await call(Request::api_key, version, std::move(body)));
  co_return protocol::decode<typename Request::Response>(response.bytes, version);
}

std::unexpected<Error> refused(ErrorCode code, std::string_view detail) {
  return fail(code, "SASL authentication failed", detail);
}

}  // namespace

LoginCall calls_on(runtime::Stream& stream) {
  return [&stream](protocol::ApiKey key, std::int16_t version, Bytes body) {
    return call_alone(stream, key, version, std::move(body));
  };
}

Task<Result<std::optional<Duration>>> log_in(LoginCall call, security::Mechanism mechanism,
                                             security::SaslClient& client) {
  protocol::SaslHandshakeRequest choice;
  choice.mechanism = to_string(mechanism);
  CO_TRY(const auto offered,
         co_await send_login_request(call, std::move(choice), handshake_version));
  if (offered.error_code == ErrorCode::illegal_sasl_state) {
    co_return refused(offered.error_code,
                      "the listener does not use SASL: security.protocol must be PLAINTEXT or SSL");
  }
  if (offered.error_code != ErrorCode::none) {
    co_return refused(offered.error_code,
                      fmt::format("the listener does not enable {}; it offers {}",
                                  to_string(mechanism), fmt::join(offered.mechanisms, ", ")));
  }
  Bytes token = client.first();
  for (;;) {
    protocol::SaslAuthenticateRequest request;
    request.auth_bytes = std::move(token);
    CO_TRY(const auto response,
           co_await send_login_request(call, std::move(request), authenticate_version));
    if (response.error_code != ErrorCode::none) {
      co_return refused(response.error_code,
                        response.error_message.value_or("authentication was rejected"));
    }
    auto next = client.next(response.auth_bytes);
    if (!next) co_return refused(ErrorCode::sasl_authentication_failed, next.error().message());
    if (!*next) {
      if (response.session_lifetime_ms <= 0) co_return std::nullopt;
      co_return std::chrono::milliseconds(
          std::min(response.session_lifetime_ms, longest_session_ms));
    }
    token = **std::move(next);
  }
}

}  // namespace cairn::transport
