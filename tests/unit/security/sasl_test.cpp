// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/security/sasl.hpp>

namespace cairn::security {
namespace sasl_test {

constexpr Mechanism both[] = {Mechanism::scram_sha_256, Mechanism::scram_sha_512};
const std::string client_nonce = "cairnclient0001";
const std::string server_nonce = "cairnserver0001";
const Secret password{"alice-secret"};

FindScramKeys only_alice(Mechanism mechanism) {
  return [mechanism](const std::string& user) -> std::optional<ScramKeys> {
    if (user != "alice") return std::nullopt;
    return derive_scram_keys(digest_of(mechanism), password, as_bytes("cairnsalt0123456"), 4096);
  };
}

std::unique_ptr<SaslServer> server_of(Mechanism mechanism) {
  return serve_scram(mechanism, server_nonce, only_alice(mechanism));
}

std::string said(const SaslStep& step) { return std::string(as_text(step.answer)); }

/// Runs both sides to completion. Returns the user, or "refused".
std::string log_in(SaslServer& server, SaslClient& client) {
  Bytes token = client.first();
  for (;;) {
    const SaslStep step = server.take(token);
    if (!step.refusal.empty()) return "refused";
    const auto next = client.next(step.answer);
    if (!next) return "the server is refused";
    if (!step.user.empty()) return *next ? "the client goes on" : step.user;
    token = **next;
  }
}

std::string log_in(Mechanism mechanism, const std::string& user, const std::string& with) {
  const auto server = server_of(mechanism);
  const auto client = log_in_as({mechanism, user, Secret{with}}, client_nonce);
  return log_in(*server, *client);
}

}  // namespace sasl_test

using namespace sasl_test;

TEST(Scram, exchanges_the_bytes_of_the_reference_example) {
  const auto server = server_of(Mechanism::scram_sha_256);
  EXPECT_EQ(said(server->take(as_bytes("n,,n=alice,r=cairnclient0001"))),
            "r=cairnclient0001cairnserver0001,s=Y2Fpcm5zYWx0MDEyMzQ1Ng==,i=4096");
  const SaslStep done = server->take(as_bytes(
      "c=biws,r=cairnclient0001cairnserver0001,p=mrPiS8HpzmVaiJilVLySamDq5PrDF+AjIvhb7EPf/1s="));
  EXPECT_EQ(said(done), "v=tfNjKMPhnF7oBf74V12U08G1fkIylH/fTn4Dw3D6pXE=");
  EXPECT_EQ(done.user, "alice");
}

TEST(Scram, logs_in_with_the_right_password_alone) {
  for (const Mechanism mechanism : both) {
    EXPECT_EQ(log_in(mechanism, "alice", "alice-secret"), "alice");
    EXPECT_EQ(log_in(mechanism, "alice", "Alice-secret"), "refused");
    EXPECT_EQ(log_in(mechanism, "bob", "alice-secret"), "refused");
  }
}

TEST(Scram, refuses_a_proof_with_any_byte_changed) {
  const std::string good =
      "c=biws,r=cairnclient0001cairnserver0001,p=mrPiS8HpzmVaiJilVLySamDq5PrDF+AjIvhb7EPf/1s=";
  for (std::size_t i = good.size() - 44; i + 1 < good.size(); ++i) {
    std::string changed = good;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    const auto server = server_of(Mechanism::scram_sha_256);
    server->take(as_bytes("n,,n=alice,r=cairnclient0001"));
    EXPECT_FALSE(server->take(as_bytes(changed)).refusal.empty()) << changed;
  }
}

TEST(Scram, refuses_a_nonce_that_is_not_the_servers) {
  for (const std::string nonce : {"cairnclient0001cairnserver000", "cairnserver0001",
                                  "cairnclient0001", "cairnclient0001cairnserver00011", ""}) {
    const auto server = server_of(Mechanism::scram_sha_256);
    server->take(as_bytes("n,,n=alice,r=cairnclient0001"));
    const auto step = server->take(
        as_bytes("c=biws,r=" + nonce + ",p=mrPiS8HpzmVaiJilVLySamDq5PrDF+AjIvhb7EPf/1s="));
    EXPECT_FALSE(step.refusal.empty()) << nonce;
  }
}

/// The behaviour of librdkafka before 2.6.1, which Kafka 4 rejects.
TEST(Scram, takes_the_clients_nonce_a_second_time_before_both) {
  const auto server = server_of(Mechanism::scram_sha_256);
  server->take(as_bytes("n,,n=alice,r=cairnclient0001"));
  const SaslStep done =
      server->take(as_bytes("c=biws,r=cairnclient0001cairnclient0001cairnserver0001,"
                            "p=o+A+uQDoj6+khjv8cVZOsIcG0Fy2B3F/p5VVKmulQCc="));
  EXPECT_EQ(done.user, "alice");
}

TEST(Scram, refuses_what_it_cannot_read) {
  for (const std::string_view message :
       {"", "n", "n,", "n,,", "n,,n=,r=x", "n,,n=alice", "n,,r=x", "y,,n=alice,r=x",
        "p=tls,,n=alice,r=x", "n,,n=a=3,r=x", "n,bob,n=alice,r=x", "n,a=bob,n=alice,r=x",
        "n,,n=alice,r=x,tokenauth=true", "c=biws,r=x,p=AA=="}) {
    EXPECT_FALSE(server_of(Mechanism::scram_sha_512)->take(as_bytes(message)).refusal.empty())
        << message;
  }
}

TEST(Scram, takes_extensions_and_an_equal_authorization_id) {
  for (const std::string_view message :
       {"n,,n=alice,r=x,tokenauth=false", "n,a=alice,n=alice,r=x", "n,,n=alice,r=x,b=1,a=2"}) {
    EXPECT_TRUE(server_of(Mechanism::scram_sha_256)->take(as_bytes(message)).refusal.empty())
        << message;
  }
}

TEST(Scram, hides_which_users_exist) {
  const auto salt_of = [](std::string_view user) {
    const auto server = server_of(Mechanism::scram_sha_256);
    return said(server->take(as_bytes(fmt::format("n,,n={},r=x", user))));
  };
  EXPECT_EQ(salt_of("bob"), salt_of("bob"));
  EXPECT_NE(salt_of("bob"), salt_of("carol"));
}

TEST(Scram, lets_names_hold_commas_and_equals_signs) {
  const auto server =
      serve_scram(Mechanism::scram_sha_256, server_nonce, [](const std::string& user) {
        EXPECT_EQ(user, "CN=a,O=b");
        return derive_scram_keys(Digest::sha_256, password, as_bytes("salt"), 4096);
      });
  const auto client = log_in_as({Mechanism::scram_sha_256, "CN=a,O=b", password}, client_nonce);
  EXPECT_EQ(log_in(*server, *client), "CN=a,O=b");
}

TEST(Scram, a_client_refuses_a_server_without_the_password) {
  const auto client = log_in_as({Mechanism::scram_sha_256, "alice", password}, client_nonce);
  ASSERT_TRUE(client->next(as_bytes("r=cairnclient0001x,s=Y2Fpcm4=,i=4096")));
  EXPECT_FALSE(client->next(as_bytes("v=tfNjKMPhnF7oBf74V12U08G1fkIylH/fTn4Dw3D6pXE=")));
  const auto other = log_in_as({Mechanism::scram_sha_256, "alice", password}, client_nonce);
  EXPECT_FALSE(other->next(as_bytes("r=somebodyelse,s=Y2Fpcm4=,i=4096")));
}

TEST(Plain, compares_user_and_password) {
  const Passwords users = {{"alice", Secret{"one"}}, {"bob", Secret{"two"}}};
  const auto rejection_of = [&](std::string_view token) {
    return serve_plain(users)->take(as_bytes(token)).refusal;
  };
  using namespace std::string_view_literals;
  EXPECT_EQ(serve_plain(users)->take(as_bytes("\0alice\0one"sv)).user, "alice");
  EXPECT_EQ(serve_plain(users)->take(as_bytes("alice\0alice\0one"sv)).user, "alice");
  EXPECT_EQ(rejection_of("\0alice\0two"sv), "Authentication failed: Invalid username or password");
  EXPECT_EQ(rejection_of("\0carol\0one"sv), "Authentication failed: Invalid username or password");
  EXPECT_NE(rejection_of("bob\0alice\0one"sv), "");
  EXPECT_NE(rejection_of("\0\0one"sv), "");
  EXPECT_NE(rejection_of("\0alice\0"sv), "");
  EXPECT_NE(rejection_of("\0alice\0one\0"sv), "");
  EXPECT_NE(rejection_of("alice"sv), "");
  const auto client = log_in_as({Mechanism::plain, "bob", Secret{"two"}}, "");
  EXPECT_EQ(log_in(*serve_plain(users), *client), "bob");
}

}  // namespace cairn::security
