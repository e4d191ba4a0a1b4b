// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/security/delegation_tokens.hpp>
#include <cairn/security/sasl.hpp>

namespace cairn::security {
namespace delegation_tokens_test {

const Secret key{"s3cret"};
const std::string token_id = "UYV1eieaRKukVcWRGoiTGQ";

std::optional<ScramKeys> no_user(const std::string&) { return std::nullopt; }

/// The server's final step for a client that presents `word` as the token's password.
SaslStep log_in_by_token(Mechanism mechanism, const Secret& word, bool by_token) {
  const auto server = serve_scram(mechanism, "server", no_user, [&](const std::string& id) {
    return id == token_id ? std::optional(TokenKeys(key).of(digest_of(mechanism), id))
                          : std::nullopt;
  });
  const auto client = log_in_as({mechanism, token_id, word, by_token}, "client");
  const SaslStep challenge = server->take(client->first());
  const auto proof = client->next(challenge.answer);
  return proof && *proof ? server->take(**proof) : SaslStep{.refusal = "no proof"};
}

}  // namespace delegation_tokens_test

using namespace delegation_tokens_test;

TEST(DelegationToken, has_the_password_that_kafka_gives_it) {
  EXPECT_EQ(
      token_password(token_hmac(key, token_id)).value,
      "WpgFzem1ldwjK2PbOziw2289f/4SfCYESpzmrerb75mM06ESvWyHLsHFf8D8qzO3TfdJH0ukQjE7V5aGd+ULZQ==");
}

TEST(DelegationToken, logs_in_by_either_digest) {
  const Secret word = token_password(token_hmac(key, token_id));
  for (const Mechanism mechanism : {Mechanism::scram_sha_256, Mechanism::scram_sha_512}) {
    const SaslStep done = log_in_by_token(mechanism, word, true);
    EXPECT_EQ(done.user, token_id);
    EXPECT_TRUE(done.by_token);
    EXPECT_NE(log_in_by_token(mechanism, {"guess"}, true).refusal, "");
    EXPECT_NE(log_in_by_token(mechanism, word, false).refusal, "") << "it is no user's name";
  }
}

TEST(DelegationToken, is_known_by_its_secret) {
  const Bytes hmac = token_hmac(key, token_id);
  EXPECT_TRUE(is_token_hmac(key, token_id, hmac));
  EXPECT_FALSE(is_token_hmac(key, "other", hmac));
  EXPECT_FALSE(is_token_hmac({"another"}, token_id, hmac));
  EXPECT_FALSE(is_token_hmac(key, token_id, as_bytes("x")));
}

}  // namespace cairn::security
