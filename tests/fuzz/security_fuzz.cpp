// SPDX-License-Identifier: Apache-2.0
// Fuzzes input from unauthenticated clients, and TLS files from operators: SCRAM, PLAIN and
// OAUTHBEARER tokens, JAAS lines, mapping rules, key stores and key sets. The first byte selects
// the target.
#include <cairn/base/assert.hpp>
#include <cairn/base/ip_address.hpp>
#include <cairn/security/jaas.hpp>
#include <cairn/security/own_login.hpp>
#include <cairn/security/principal_rules.hpp>
#include <cairn/security/sasl.hpp>
#include <cairn/security/tls.hpp>

using namespace cairn;
using namespace cairn::security;

namespace {

const ScramKeys keys =
    derive_scram_keys(Digest::sha_256, {"secret"}, as_bytes("salt"), least_scram_iterations);

/// Authentication must fail without the password, whatever the two messages contain.
void log_in(std::string_view text) {
  const auto server = serve_scram(Mechanism::scram_sha_256, "nonce",
                                  [](const std::string&) { return std::optional(keys); });
  const auto cut = text.find('\n');
  const SaslStep first = server->take(as_bytes(text.substr(0, cut)));
  if (!first.refusal.empty() || cut == text.npos) return;
  const SaslStep second = server->take(as_bytes(text.substr(cut + 1)));
  ASSERT(second.user.empty(), "a guess was let in");
}

void open_store(std::string_view text) {
  TlsSettings settings;
  settings.protocols = {"TLSv1.3"};
  settings.identity = {.key = "ssl.keystore", .location = "x", .password = {"secret"}};
  settings.trusted = {.key = "ssl.truststore", .location = "x"};
  const BytesView file = as_bytes(text);
  static_cast<void>(TlsContext::make(TlsSide::server, std::move(settings), file, file));
}

/// Every token must be rejected, because the private key is unknown.
void show_token(std::string_view text) {
  static const KeySet known = *KeySet::parse(
      R"({"keys":[{"kty":"OKP","crv":"Ed25519","x":"cRE2S6bzUBdJRBIGTUmtJo_gVH3f7BzWZ0AwGGbDuGs"}]})");
  const auto verify = [](std::string_view token) -> Result<Bearer> {
    ASSERT(!verify_token(token, known, {}, WallTime()), "a guess was let in");
    return invalid("refused");
  };
  static_cast<void>(verify(text));
  static_cast<void>(serve_oauthbearer(verify)->take(as_bytes(text)));
  static_cast<void>(claimed_end(text));
}

void read_of_provider(std::string_view text) {
  static_cast<void>(KeySet::parse(text));
  static_cast<void>(token_in_answer(text, WallTime()));
  static_cast<void>(token_in_file(text));
  static_cast<void>(Url::parse(text));
}

void read_names(std::string_view text) {
  if (const auto entries = parse_jaas(text)) {
    const auto again = parse_jaas(to_text(*entries));
    ASSERT(again && again->size() == entries->size(), "what was read is not what is written");
  }
  static_cast<void>(parse_jaas_file(text));
  static_cast<void>(AddressRange::parse(text));
  const auto cut = std::min(text.find('\n'), text.size());
  if (const auto names = KerberosNames::parse(text.substr(0, cut))) {
    const auto user = names->user_of(text.substr(std::min(cut + 1, text.size())), "HOME");
    ASSERT(!user || (!user->empty() && !user->contains('@')), "a name is simple");
  }
  if (const auto rules = PrincipalRules::parse(text)) {
    static_cast<void>(rules->name_of("CN=a,OU=b,O=c"));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view text(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 6) {
    case 0:
      log_in(text);
      break;
    case 1:
      open_store(text);
      break;
    case 2: {
      const Passwords users = {{"alice", Secret{"secret"}}};
      const SaslStep step = serve_plain(users)->take(as_bytes(text));
      ASSERT(step.user.empty() || text.ends_with("secret"), "a guess was let in");
      break;
    }
    case 4:
      show_token(text);
      break;
    case 5:
      read_of_provider(text);
      break;
    default:
      read_names(text);
  }
  return 0;
}
