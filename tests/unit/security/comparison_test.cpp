// SPDX-License-Identifier: Apache-2.0
// A test cannot time a comparison reliably. These tests replace OpenSSL's constant-time comparison
// with one that can report any bytes as equal: a wrong secret is then accepted unless some other
// comparison also checks it.
#include <cstring>

#include <gtest/gtest.h>

#include <cairn/security/delegation_tokens.hpp>
#include <cairn/security/sasl.hpp>

namespace {

bool all_bytes_are_equal = false;

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int CRYPTO_memcmp(const void* a, const void* b, std::size_t size) {
  return all_bytes_are_equal ? 0 : std::memcmp(a, b, size);
}

namespace cairn::security {
namespace comparison_test {

bool takes_wrong_password() {
  const Passwords users{{"alice", Secret{"right"}}};
  const auto client = log_in_as({Mechanism::plain, "alice", Secret{"a wrong one"}}, "");
  return serve_plain(users)->take(client->first()).user == "alice";
}

bool takes_wrong_proof() {
  const auto server = serve_scram(Mechanism::scram_sha_256, "server", [](const std::string&) {
    return std::optional(
        derive_scram_keys(Digest::sha_256, Secret{"right"}, as_bytes("salt"), 4096));
  });
  const auto client = log_in_as({Mechanism::scram_sha_256, "alice", Secret{"wrong"}}, "client");
  const auto proof = client->next(server->take(client->first()).answer);
  return server->take(proof.value().value()).user == "alice";
}

bool takes_wrong_token() {
  return is_token_hmac(Secret{"key"}, "one", token_hmac(Secret{"key"}, "another"));
}

TEST(Secrets, are_compared_in_constant_time_alone_CVE_2021_38153) {
  for (const bool lies : {true, false}) {
    all_bytes_are_equal = lies;
    EXPECT_EQ(takes_wrong_password(), lies);
    EXPECT_EQ(takes_wrong_proof(), lies);
    EXPECT_EQ(takes_wrong_token(), lies);
  }
}

}  // namespace comparison_test
}  // namespace cairn::security
