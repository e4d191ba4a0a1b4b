// SPDX-License-Identifier: Apache-2.0
// A connection to a listener with SASL, frame by frame.
#include <gtest/gtest.h>

#include <cairn/protocol/message.hpp>
#include <cairn/protocol/messages/sasl_authenticate.hpp>
#include <cairn/protocol/messages/sasl_handshake.hpp>
#include <cairn/security/delegation_tokens.hpp>

#include "src/broker/session/sasl_session.hpp"

namespace cairn::broker {
namespace login_test {

using protocol::SaslAuthenticateRequest;
using protocol::SaslAuthenticateResponse;
using protocol::SaslHandshakeRequest;
using protocol::SaslHandshakeResponse;
using Then = SaslSession::Step::Then;
using namespace std::chrono_literals;

template <class Request>
Bytes frame_of(const Request& request, std::int16_t version) {
  protocol::Writer writer(protocol::Writer::never_splice);
  protocol::write_request_header(writer, Request::api_key, version, 1, "client");
  write(writer, request, version);
  return std::move(writer).finish_contiguous();
}

Bytes handshake(std::string mechanism, std::int16_t version = 1) {
  SaslHandshakeRequest request;
  request.mechanism = std::move(mechanism);
  return frame_of(request, version);
}

Bytes plain_token(std::string_view user, std::string_view password) {
  std::string text(1, '\0');
  text.append(user).append(1, '\0').append(password);
  return to_bytes(text);
}

Bytes authenticate(std::string_view user, std::string_view password) {
  SaslAuthenticateRequest request;
  request.auth_bytes = plain_token(user, password);
  return frame_of(request, 1);
}

struct Logins : ::testing::Test {
  Logins() {
    rules.mechanisms = {security::Mechanism::plain, security::Mechanism::scram_sha_256};
    rules.plain_users = {{"alice", {"one"}}, {"bob", {"two"}}};
    rules.max_request_bytes = 1000;
  }

  SaslSession::Step take(const Bytes& frame) { return login.take(frame, image, now, wall); }
  bool passes(std::int16_t key) {
    Bytes frame(20);
    store_big_endian(frame.data(), key);
    return login.can_bypass(frame, now);
  }
  template <class Response>
  Response decode_response(const SaslSession::Step& step) {
    const Bytes bytes = protocol::OutgoingFrame(*step.frame).contiguous();
    protocol::Reader reader(BytesView(bytes).subspan(4));
    EXPECT_TRUE(protocol::read_response_header(reader, Response::api_key, 1));
    return *protocol::decode<Response>(reader.rest(), 1);
  }

  security::LoginRules rules;
  std::shared_ptr<const metadata::Image> image = std::make_shared<metadata::Image>();
  Instant now{};
  WallTime wall{};
  SaslSession login{SaslSession::Rules(SaslSession::Rules(), &rules), now};
};

constexpr std::int16_t metadata_key = 3;

TEST_F(Logins, serve_requests_once_the_password_was_right) {
  EXPECT_FALSE(passes(metadata_key));
  EXPECT_EQ(login.max_request_bytes(), 1000u);
  const SaslSession::Step offered = take(handshake("PLAIN"));
  EXPECT_EQ(offered.then, Then::respond);
  EXPECT_EQ(decode_response<SaslHandshakeResponse>(offered).mechanisms.size(), 2u);
  EXPECT_EQ(take(authenticate("alice", "one")).then, Then::respond);
  EXPECT_EQ(login.principal(), "User:alice");
  EXPECT_TRUE(passes(metadata_key));
  EXPECT_GT(login.max_request_bytes(), 1'000'000u);
}

TEST_F(Logins, close_after_a_delay_and_a_rejection_with_the_cause) {
  take(handshake("PLAIN"));
  const SaslSession::Step refused = take(authenticate("alice", "two"));
  EXPECT_EQ(refused.then, Then::end_later);
  EXPECT_EQ(decode_response<SaslAuthenticateResponse>(refused).error_code,
            ErrorCode::sasl_authentication_failed);
  EXPECT_FALSE(passes(metadata_key));
}

TEST_F(Logins, name_the_mechanisms_there_are) {
  const SaslSession::Step refused = take(handshake("GSSAPI"));
  EXPECT_EQ(refused.then, Then::end_later);
  EXPECT_EQ(decode_response<SaslHandshakeResponse>(refused).error_code,
            ErrorCode::unsupported_sasl_mechanism);
}

TEST_F(Logins, end_at_once_with_any_other_request) {
  Bytes metadata = frame_of(SaslHandshakeRequest{}, 1);
  store_big_endian(metadata.data(), metadata_key);
  EXPECT_EQ(take(metadata).then, Then::end);
  EXPECT_EQ(take(authenticate("alice", "one")).then, Then::end) << "no mechanism was chosen";
}

TEST_F(Logins, of_old_clients_bring_a_token_without_a_header) {
  EXPECT_EQ(take(handshake("PLAIN", 0)).then, Then::respond);
  const SaslSession::Step done = take(plain_token("bob", "two"));
  ASSERT_EQ(done.then, Then::respond);
  EXPECT_EQ(protocol::OutgoingFrame(*done.frame).contiguous(), Bytes(4)) << "an empty frame";
  EXPECT_EQ(login.principal(), "User:bob");
}

TEST_F(Logins, run_out_and_are_renewed_by_the_same_user) {
  rules.longest_session[security::Mechanism::plain] = 10s;
  take(handshake("PLAIN"));
  const auto response =
      decode_response<SaslAuthenticateResponse>(take(authenticate("alice", "one")));
  EXPECT_EQ(response.session_lifetime_ms, 10'000);
  now += 9s;
  EXPECT_TRUE(passes(metadata_key));
  EXPECT_EQ(take(handshake("PLAIN")).then, Then::respond);
  EXPECT_FALSE(passes(metadata_key));
  EXPECT_EQ(take(authenticate("bob", "two")).then, Then::end_later);
}

TEST_F(Logins, that_run_out_serve_nothing_more) {
  rules.longest_session[security::Mechanism::plain] = 10s;
  take(handshake("PLAIN"));
  take(authenticate("alice", "one"));
  now += 10s;
  EXPECT_FALSE(passes(metadata_key));
  Bytes metadata = frame_of(SaslHandshakeRequest{}, 1);
  store_big_endian(metadata.data(), metadata_key);
  EXPECT_EQ(take(metadata).then, Then::end);
}

TEST_F(Logins, by_a_token_are_its_owners_until_it_expires) {
  const security::Secret key{"secret"};
  rules.token_keys = security::TokenKeys(key);
  protocol::DelegationTokenRecord token;
  token.token_id = "id";
  token.owner = "User:carol";
  token.expiration_timestamp = token.max_timestamp = 5000;
  auto with_token = std::make_shared<metadata::Image>();
  with_token->tokens.set("id", token);
  image = with_token;
  const security::Credentials credentials{security::Mechanism::scram_sha_256, "id",
                                          security::token_password(security::token_hmac(key, "id")),
                                          true};
  const auto try_it = [&] {
    const auto client = security::log_in_as(credentials, "nonce");
    SaslAuthenticateRequest request;
    take(handshake("SCRAM-SHA-256"));
    request.auth_bytes = client->first();
    const auto challenge = decode_response<SaslAuthenticateResponse>(take(frame_of(request, 1)));
    request.auth_bytes = client->next(challenge.auth_bytes)->value();
    return take(frame_of(request, 1));
  };
  EXPECT_EQ(decode_response<SaslAuthenticateResponse>(try_it()).session_lifetime_ms, 5000);
  EXPECT_EQ(login.principal(), "User:carol");
  EXPECT_TRUE(login.by_token());
  now += 5s;
  EXPECT_FALSE(passes(metadata_key));
  wall += 5001ms;
  EXPECT_EQ(try_it().then, Then::end_later) << "it is still in the metadata";
}

TEST_F(Logins, may_be_renewed_at_once_but_not_twice_in_a_second) {
  constexpr std::int16_t handshake_key = 17;
  rules.longest_session[security::Mechanism::plain] = 10s;
  for (const bool is_taken_as_login : {true, false}) {
    take(handshake("PLAIN"));
    take(authenticate("alice", "one"));
    EXPECT_NE(passes(handshake_key), is_taken_as_login);
  }
}

TEST_F(Logins, name_the_user_that_was_refused) {
  take(handshake("PLAIN"));
  EXPECT_EQ(take(authenticate("mallory", "x")).user, "mallory");
}

TEST_F(Logins, that_take_too_long_are_overdue) {
  EXPECT_FALSE(login.is_overdue(now + 20s));
  EXPECT_TRUE(login.is_overdue(now + 40s));
}

}  // namespace login_test
}  // namespace cairn::broker
