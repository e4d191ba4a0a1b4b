// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/security/issue.hpp>
#include <cairn/security/tls.hpp>

namespace cairn::security {
namespace tls_test {

const WallTime now = std::chrono::sys_days(std::chrono::year(2026) / 12 / 1);

struct Authority {
  IssuedCertificate own = issue_authority({.name = "test authority", .hosts = {}, .from = now});

  IssuedCertificate issue(std::string name, std::vector<std::string> hosts) const {
    return *issue_certificate(own,
                              {.name = std::move(name), .hosts = std::move(hosts), .from = now});
  }
};

TlsSettings settings_with(const IssuedCertificate* shown, const Authority* trusted) {
  TlsSettings settings;
  settings.protocols = {"TLSv1.2", "TLSv1.3"};
  settings.principal_rules = "DEFAULT";
  settings.identity.key = "ssl.keystore";
  settings.trusted.key = "ssl.truststore";
  if (shown != nullptr) {
    settings.identity.certificates = shown->certificate;
    settings.identity.private_key = shown->key;
  }
  if (trusted != nullptr) settings.trusted.certificates = trusted->own.certificate;
  return settings;
}

std::shared_ptr<const TlsContext> context_of(TlsSide side, TlsSettings settings) {
  auto made = TlsContext::make(side, std::move(settings), {}, {});
  EXPECT_TRUE(made) << made.error();
  return made ? *made : nullptr;
}

void carry(TlsEngine& from, TlsEngine& to) {
  const Bytes bytes = from.take_output();
  std::ranges::copy(bytes, to.space(bytes.size()).begin());
  to.filled(bytes.size());
}

/// Returns which side failed and why; empty if the handshake succeeded.
std::string shake_hands(TlsEngine& server, TlsEngine& client) {
  for (int i = 0; i < 10; ++i) {
    const auto of_client = client.shake_hands();
    carry(client, server);
    const auto of_server = server.shake_hands();
    carry(server, client);
    if (of_client == TlsEngine::Handshake::failed) return "client: " + client.trouble();
    if (of_server == TlsEngine::Handshake::failed) return "server: " + server.trouble();
    if (of_client == TlsEngine::Handshake::done && of_server == TlsEngine::Handshake::done)
      return "";
  }
  return "no end";
}

std::string received(TlsEngine& engine) {
  Bytes text(100'000);
  const auto size = engine.read(text);
  if (!size) return size.error().message();
  if (!*size) return "waiting";
  return std::string(as_text(BytesView(text).first(**size)));
}

const Authority authority;
const IssuedCertificate of_server = authority.issue("broker", {"broker.example", "127.0.0.1"});
const IssuedCertificate of_client = authority.issue("alice", {});

}  // namespace tls_test

using namespace tls_test;

TEST(Tls, carries_text_both_ways_and_ends) {
  TlsEngine server(context_of(TlsSide::server, settings_with(&of_server, nullptr)), "");
  TlsEngine client(context_of(TlsSide::client, settings_with(nullptr, &authority)),
                   "broker.example");
  ASSERT_EQ(shake_hands(server, client), "");
  EXPECT_EQ(received(server), "waiting");
  const std::string large(50'000, 'x');
  ASSERT_TRUE(client.write(as_bytes(large)));
  carry(client, server);
  EXPECT_EQ(received(server), large);
  ASSERT_TRUE(server.write(as_bytes("answer")));
  carry(server, client);
  EXPECT_EQ(received(client), "answer");
  client.end();
  carry(client, server);
  EXPECT_EQ(received(server), "");
  EXPECT_EQ(server.peer_subject(), "");
}

TEST(Tls, a_client_names_the_host_that_it_expected) {
  const auto context = context_of(TlsSide::client, settings_with(nullptr, &authority));
  const auto server_context = context_of(TlsSide::server, settings_with(&of_server, nullptr));
  const auto met = [&](const std::string& host) {
    TlsEngine server(server_context, "");
    TlsEngine client(context, host);
    return shake_hands(server, client);
  };
  EXPECT_EQ(met("127.0.0.1"), "");
  EXPECT_EQ(met("other.example"),
            "client: the certificate is for broker.example, 127.0.0.1, not for other.example");
  EXPECT_EQ(met("127.0.0.2"),
            "client: the certificate is for broker.example, 127.0.0.1, not for 127.0.0.2");
}

TEST(Tls, a_client_rejects_an_unknown_ca) {
  const Authority another;
  TlsEngine server(context_of(TlsSide::server, settings_with(&of_server, nullptr)), "");
  TlsEngine client(context_of(TlsSide::client, settings_with(nullptr, &another)), "broker.example");
  EXPECT_TRUE(
      shake_hands(server, client).starts_with("client: the certificate of CN=broker was rejected"));
}

TEST(Tls, a_server_knows_a_client_by_its_certificate) {
  TlsSettings settings = settings_with(&of_server, &authority);
  settings.client_certificate = ClientCertificate::required;
  const auto server_context = context_of(TlsSide::server, settings);
  TlsEngine server(server_context, "");
  TlsEngine client(context_of(TlsSide::client, settings_with(&of_client, &authority)), "127.0.0.1");
  ASSERT_EQ(shake_hands(server, client), "");
  EXPECT_EQ(server.peer_subject(), "CN=alice");
  TlsEngine strict(server_context, "");
  TlsEngine nameless(context_of(TlsSide::client, settings_with(nullptr, &authority)), "127.0.0.1");
  EXPECT_TRUE(shake_hands(strict, nameless).starts_with("server: "));
}

TEST(Tls, an_exported_key_store_identifies_the_same_client) {
  const ExportedTls exported =
      context_of(TlsSide::client, settings_with(&of_client, &authority))->exported();
  const IssuedCertificate copy{exported.certificates, exported.key};
  TlsSettings settings = settings_with(&of_server, &authority);
  settings.client_certificate = ClientCertificate::required;
  TlsEngine server(context_of(TlsSide::server, settings), "");
  TlsEngine client(context_of(TlsSide::client, settings_with(&copy, &authority)), "127.0.0.1");
  ASSERT_EQ(shake_hands(server, client), "");
  EXPECT_EQ(server.peer_subject(), "CN=alice");
}

TEST(Tls, a_server_shows_what_its_key_store_holds_and_nothing_of_its_trust_store) {
  const auto first_response = [](const TlsSettings& settings) {
    TlsEngine server(context_of(TlsSide::server, settings), "");
    TlsEngine client(context_of(TlsSide::client, settings_with(nullptr, &authority)), "127.0.0.1");
    client.shake_hands();
    carry(client, server);
    server.shake_hands();
    return static_cast<double>(server.take_output().size());
  };
  constexpr double of_a_signature = 8;  // bytes by which two may differ
  const double alone = first_response(settings_with(&of_server, nullptr));
  TlsSettings settings = settings_with(&of_server, &authority);
  EXPECT_NEAR(first_response(settings), alone, of_a_signature);
  settings.identity.certificates += authority.own.certificate;
  EXPECT_GT(first_response(settings), alone + 200);
}

TEST(Tls, plain_text_is_no_handshake) {
  TlsEngine server(context_of(TlsSide::server, settings_with(&of_server, nullptr)), "");
  const std::string request("\0\0\0\x1a\0\x12\0\x03\0\0\0\1", 12);
  std::ranges::copy(as_bytes(request), server.space(request.size()).begin());
  server.filled(request.size());
  EXPECT_EQ(server.shake_hands(), TlsEngine::Handshake::failed);
}

TEST(Tls, keys_in_values_may_have_lost_their_lines) {
  TlsSettings settings = settings_with(&of_server, nullptr);
  for (std::string* text :
       {&settings.identity.certificates, &settings.identity.private_key.value}) {
    std::ranges::replace(*text, '\n', ' ');
  }
  const auto context = context_of(TlsSide::server, settings);
  ASSERT_NE(context, nullptr);
  EXPECT_EQ(context->own_certificate()->subject, "CN=broker");
  EXPECT_EQ(context->own_certificate()->expires, now + std::chrono::days(365));
}

TEST(Tls, a_wrong_store_is_refused_with_its_key) {
  const auto why = [](TlsSettings settings, BytesView file) {
    const auto made = TlsContext::make(TlsSide::server, std::move(settings), file, {});
    return made ? "nothing" : made.error();
  };
  EXPECT_EQ(
      why(settings_with(nullptr, nullptr), {}),
      "ssl.keystore.location is not set: a TLS listener needs a certificate and a private key");
  TlsSettings of_two = settings_with(&of_server, nullptr);
  of_two.identity.private_key = of_client.key;
  EXPECT_EQ(why(of_two, {}),
            "ssl.keystore: the private key does not match any of the certificates");
  TlsSettings by_file = settings_with(nullptr, nullptr);
  by_file.identity.location = "/x/store";
  EXPECT_EQ(why(by_file, as_bytes("no store")),
            "ssl.keystore.location /x/store: the file is not in PEM, PKCS#12, JKS or JCEKS format");
}

}  // namespace cairn::security
