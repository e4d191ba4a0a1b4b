// SPDX-License-Identifier: Apache-2.0
#include "sasl_session.hpp"

#include <algorithm>

#include <cairn/base/required.hpp>
#include <cairn/metadata/delegation_tokens.hpp>
#include <cairn/metadata/scram_users.hpp>
#include <cairn/protocol/message.hpp>
#include <cairn/protocol/messages/sasl_authenticate.hpp>
#include <cairn/protocol/messages/sasl_handshake.hpp>
#include <cairn/security/delegation_tokens.hpp>

#include "dispatch/route.hpp"
#include "frame_key.hpp"
#include "listener_users.hpp"

namespace cairn::broker {
namespace {

using protocol::ApiKey;
using security::Mechanism;
using Then = SaslSession::Step::Then;

constexpr Duration time_to_log_in = std::chrono::seconds(30);
constexpr Duration between_renewals = std::chrono::seconds(1);
constexpr int max_requests_before_login = 5;  // clients retry ApiVersions with a lower version

/// Length and bytes, without a header: the response to a bare token.
protocol::OutgoingFrame bare_frame(BytesView bytes) {
  protocol::Writer writer;
  const std::size_t length = writer.reserve_length();
  writer.write_bytes(bytes);
  writer.set_length(length);
  return std::move(writer).finish();
}

}  // namespace

/// The cause is reported once per login: OAUTHBEARER knows it one step before it fails.
SaslSession::Step SaslSession::after(const security::SaslStep& step, Then then,
                                     std::optional<protocol::OutgoingFrame> frame) {
  std::string why = step.cause.empty() ? step.refusal : step.cause;
  if (!why.empty() && std::exchange(is_refused_, true)) why.clear();
  return {.then = then, .frame = std::move(frame), .why = std::move(why), .user = attempted_};
}

/// The image of another shard may be older than the one that the login used.
bool SaslSession::is_revoked(const metadata::Image& image) {
  if (stored_as_.empty() || image.offset <= seen_at_) return false;
  const bool exists = by_token_ ? image.tokens.find(stored_as_) != nullptr
                                : metadata::has_scram_credential(image, stored_as_);
  if (exists) seen_at_ = image.offset;
  return !exists;
}

bool SaslSession::is_overdue(Instant now) const {
  return state_ != State::done && now - opened_ > time_to_log_in;
}

bool SaslSession::can_bypass(BytesView frame, Instant now) const {
  if (state_ != State::done) return false;
  if (!expires_) return true;
  const bool may_renew = !was_renewed_ || now - opened_ >= between_renewals;
  const bool begins_anew = may_renew && key_of(frame) == ApiKey::sasl_handshake;
  return !begins_anew && !has_expired(now);
}

SaslSession::Step SaslSession::take(BytesView frame, std::shared_ptr<const metadata::Image> image,
                                    Instant now, WallTime wall) {
  if (state_ == State::bare_exchange) return take_bare_token(frame, now);
  protocol::Reader reader(frame);
  const Result<protocol::RequestHeader> header = protocol::read_request_header(reader);
  if (!header) return {.then = Then::end, .why = header.error().why};
  client_id_ = header->client_id.value_or("").substr(0, History::longest_text);
  const auto key = static_cast<ApiKey>(header->request_api_key);
  if (key == ApiKey::sasl_handshake) {
    return choose_mechanism(*header, reader.rest(), std::move(image), now, wall);
  }
  if (key == ApiKey::sasl_authenticate && state_ == State::exchange) {
    return authenticate(*header, reader.rest(), now);
  }
  const bool allows_api_versions = state_ == State::start && key == ApiKey::api_versions;
  if (allows_api_versions && ++requests_before_ <= max_requests_before_login)
    return {.then = Then::serve};
  if (state_ == State::done) return {.then = Then::end, .why = "SASL session expired"};
  if (state_ == State::exchange && key == ApiKey::api_versions) {
    const protocol::ApiVersionsResponse response{.error_code = ErrorCode::illegal_sasl_state};
    const bool is_known =
        protocol::ApiVersionsRequest::versions.contains(header->request_api_version);
    return {
        .then = Then::end,
        .frame = detail::encode(response, is_known ? header->request_api_version : std::int16_t{0},
                                header->correlation_id)
                     .frame,
        .why = "client sent ApiVersions during SASL authentication"};
  }
  return {.then = Then::end, .why = "client sent a request before SASL authentication"};
}

SaslSession::Step SaslSession::choose_mechanism(const protocol::RequestHeader& header,
                                                BytesView body,
                                                std::shared_ptr<const metadata::Image> image,
                                                Instant now, WallTime wall) {
  using protocol::SaslHandshakeRequest;
  const std::int16_t version = header.request_api_version;
  if (!SaslHandshakeRequest::versions.contains(version) || state_ == State::exchange) {
    return {.then = Then::end, .why = "unexpected SaslHandshake request"};
  }
  const auto request = protocol::decode<SaslHandshakeRequest>(body, version);
  if (!request) return {.then = Then::end, .why = request.error().why};
  protocol::SaslHandshakeResponse response;
  for (const Mechanism each : rules_->mechanisms) response.mechanisms.emplace_back(to_string(each));
  const auto mechanism = security::mechanism_named(request->mechanism);
  const bool has_it =
      mechanism && std::ranges::find(rules_->mechanisms, *mechanism) != rules_->mechanisms.end();
  if (!has_it) response.error_code = ErrorCode::unsupported_sasl_mechanism;
  auto frame = detail::encode(response, version, header.correlation_id).frame;
  if (!has_it) {
    return {.then = Then::end_later,
            .frame = std::move(frame),
            .why = fmt::format("SASL mechanism {} is not enabled on this listener, which has {}",
                               request->mechanism, fmt::join(response.mechanisms, ", "))};
  }
  const bool is_other = !principal_.empty() && mechanism_ != mechanism;
  if (is_other) {
    return {.then = Then::end_later, .why = "re-authentication must use the same SASL mechanism"};
  }
  was_renewed_ = !principal_.empty();
  of_exchange_ = rules_;
  mechanism_ = mechanism;
  opened_ = now;
  opened_wall_ = wall;
  image_ = std::move(image);
  state_ = version == 0 ? State::bare_exchange : State::exchange;
  sasl_ = begin_exchange();
  return {.then = Then::respond, .frame = std::move(frame)};
}

std::unique_ptr<security::SaslServer> SaslSession::begin_exchange() const {
  if (const auto own = rules_->servers.find(required(mechanism_)); own != rules_->servers.end()) {
    return own->second(opened_wall_);
  }
  // The connection may change shards before a function is called, so each reads rules_ then.
  const auto users = [this] { return ListenerUsers(*rules_, *image_, *mechanism_); };
  if (required(mechanism_) == Mechanism::plain) {
    return security::serve_plain(
        rules_->plain_users, [users](const std::string& user, const security::Secret& password) {
          return users().has_stored_password(user, password);
        });
  }
  return security::serve_scram(
      *mechanism_, security::random_nonce(),
      security::ScramSources{
          .user = [users](const std::string& user) { return users().stored_keys(user); },
          .token = find_token_keys(),
          .model = [users](const std::string& user) { return users().model_for(user); },
          .configured =
              [users](const std::string& user, const security::ScramKeys& shown) {
                return users().node_keys(user, shown);
              }});
}

/// Expired tokens are ignored even if they are still in the metadata. The connection may move to
/// another shard's rules before the function is called.
security::FindScramKeys SaslSession::find_token_keys() const {
  if (rules_->token_keys.empty()) return {};
  return [this](const std::string& id) -> std::optional<security::ScramKeys> {
    const metadata::Token* token = image_->tokens.find(id);
    if (token == nullptr || metadata::is_expired(*token, opened_wall_)) return std::nullopt;
    if (!ListenerUsers(*rules_, *image_, *mechanism_).allows(user_of(token->owner))) {
      return std::nullopt;
    }
    return rules_->token_keys.of(security::digest_of(*mechanism_), id);
  };
}

/// Runs the next step of the exchange, and sets the principal when the exchange completes.
security::SaslStep SaslSession::exchange(BytesView token, Instant now) {
  security::SaslStep step = sasl_->take(token);
  attempted_ = sasl_->attempted_user();
  if (step.user.empty()) return step;
  std::string principal = "User:" + step.user;
  std::optional<Instant> end;
  if (step.ends) end = opened_ + (*step.ends - opened_wall_);
  if (step.by_token) {
    const metadata::Token& token = *image_->tokens.find(step.user);
    principal = token.owner;
    end = opened_ + metadata::time_left(token, opened_wall_);
  }
  if (!principal_.empty() && principal != principal_) {
    return {.refusal =
                fmt::format("Cannot change principals during re-authentication from {} to {}",
                            principal_, principal)};
  }
  principal_ = std::move(principal);
  const auto longest = rules_->longest_session.find(required(mechanism_));
  if (longest != rules_->longest_session.end()) {
    end = std::min(end.value_or(Instant::max()), now + longest->second);
  }
  expires_ = end;
  by_token_ = step.by_token;
  const bool is_stored =
      by_token_ ||
      ListenerUsers(*rules_, *image_, required(mechanism_)).depends_on_metadata(step.user);
  stored_as_ = is_stored ? step.user : "";
  seen_at_ = image_->offset;
  state_ = State::done;
  sasl_.reset();
  of_exchange_.reset();
  image_.reset();
  return step;
}

SaslSession::Step SaslSession::authenticate(const protocol::RequestHeader& header, BytesView body,
                                            Instant now) {
  using protocol::SaslAuthenticateRequest;
  const std::int16_t version = header.request_api_version;
  if (!SaslAuthenticateRequest::versions.contains(version)) {
    return {.then = Then::end, .why = "unsupported SaslAuthenticate version"};
  }
  const auto request = protocol::decode<SaslAuthenticateRequest>(body, version);
  if (!request) return {.then = Then::end, .why = request.error().why};
  security::SaslStep step = exchange(request->auth_bytes, now);
  protocol::SaslAuthenticateResponse response;
  const bool refused = !step.refusal.empty();
  if (refused) {
    response.error_code = ErrorCode::sasl_authentication_failed;
    response.error_message = step.refusal;
  }
  response.auth_bytes = std::move(step.answer);
  if (is_done() && expires_) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(*expires_ - now);
    response.session_lifetime_ms = std::max<std::int64_t>(left.count(), 1);  // 0 means no expiry
  }
  return after(step, refused ? Then::end_later : Then::respond,
               detail::encode(response, version, header.correlation_id).frame);
}

SaslSession::Step SaslSession::take_bare_token(BytesView token, Instant now) {
  security::SaslStep step = exchange(token, now);
  if (!step.refusal.empty()) return after(step, Then::end_later, std::nullopt);
  // sends no response
  if (is_done() && mechanism_ == Mechanism::gssapi) return {.then = Then::respond};
  return after(step, Then::respond, bare_frame(step.answer));
}

}  // namespace cairn::broker
