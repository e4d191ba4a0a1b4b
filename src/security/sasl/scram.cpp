// SPDX-License-Identifier: Apache-2.0
// SCRAM (RFC 5802):
//
//   client  n,,n=USER,r=CLIENT
//   server  r=CLIENT+SERVER,s=SALT,i=ITERATIONS
//   client  c=biws,r=CLIENT+SERVER,p=PROOF
//   server  v=SIGNATURE
//
// Both sign the first message without its head, the second, and the third without its proof, as
// they were sent.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/assert.hpp>
#include <cairn/base/text.hpp>
#include <cairn/security/digests.hpp>

#include "exchanges.hpp"

namespace cairn::security {
namespace {

/// The value of the attribute "name=value" in a comma-separated message, if present.
std::optional<std::string_view> attribute(std::string_view message, std::string_view name) {
  while (!message.empty()) {
    const auto comma = std::min(message.find(','), message.size());
    const std::string_view part = message.substr(0, comma);
    if (part.size() > name.size() && part.starts_with(name) && part[name.size()] == '=') {
      return part.substr(name.size() + 1);
    }
    message.remove_prefix(std::min(comma + 1, message.size()));
  }
  return std::nullopt;
}

/// Nullopt if an '=' starts neither =2C nor =3D.
std::optional<std::string> decode_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    if (text.front() != '=') {
      name += text.front();
      text.remove_prefix(1);
      continue;
    }
    const std::string_view code = text.substr(0, 3);
    if (code != "=2C" && code != "=3D") return std::nullopt;
    name += code == "=2C" ? ',' : '=';
    text.remove_prefix(3);
  }
  return name;
}

std::string encode_name(std::string_view name) {
  std::string text;
  for (const char c : name) {
    if (c == ',') {
      text += "=2C";
    } else if (c == '=') {
      text += "=3D";
    } else {
      text += c;
    }
  }
  return text;
}

/// The third message up to its proof, which is its last part.
std::string_view without_proof(std::string_view final) {
  return final.substr(0, std::min(final.rfind(",p="), final.size()));
}

struct FirstMessage {
  std::string bare;  // without "n,AUTHZID,"
  std::string user;
  std::string nonce;
  bool by_token = false;
  std::string authorized;
};

std::optional<FirstMessage> read_first(std::string_view message) {
  if (!message.starts_with("n,")) return std::nullopt;  // no channel binding
  const auto second_comma = message.find(',', 2);
  if (second_comma == message.npos) return std::nullopt;
  const std::string_view authorized = message.substr(2, second_comma - 2);
  if (!authorized.empty() && !authorized.starts_with("a=")) return std::nullopt;
  const std::string_view bare = message.substr(second_comma + 1);
  const auto user = decode_name(attribute(bare, "n").value_or(""));
  const auto authorized_name =
      decode_name(authorized.substr(std::min<std::size_t>(2, authorized.size())));
  const auto nonce = attribute(bare, "r");
  if (!user || user->empty() || !authorized_name || !nonce || nonce->empty()) return std::nullopt;
  return FirstMessage{.bare = std::string(bare),
                      .user = *user,
                      .nonce = std::string(*nonce),
                      .by_token = attribute(bare, "tokenauth") == "true",
                      .authorized = *authorized_name};
}

/// Decoy keys that match no password, so that a client cannot learn which users exist. The salt has
/// the length and alphabet of the model's (Kafka's tools write base 36, `cairn` random bytes). It
/// is derived from the model's secret, so like a real salt it is the same on every node and after a
/// restart.
ScramKeys decoy_keys(Digest digest, std::string_view user, const std::optional<ScramKeys>& found) {
  static const ScramKeys usual{.salt = Bytes(usual_salt_size),
                               .stored_key = {},
                               .server_key = random_bytes(32),
                               .iterations = least_scram_iterations};
  constexpr std::string_view base36 = "0123456789abcdefghijklmnopqrstuvwxyz";
  const ScramKeys& model = found ? *found : usual;
  Bytes salt;
  while (salt.size() < model.salt.size()) {
    const std::string block = fmt::format("salt {} {}", salt.size(), user);
    append(salt, hmac(digest, model.server_key, as_bytes(block)));
  }
  salt.resize(model.salt.size());
  if (!salt.empty() && as_text(model.salt).find_first_not_of(base36) == base36.npos) {
    for (std::byte& each : salt) each = std::byte(base36[std::to_integer<unsigned>(each) % 36]);
    salt.front() = model.salt.front();  // the first digit of a 130-bit number is not uniform
  }
  const Bytes none = hash(digest, salt);
  return {.salt = salt, .stored_key = none, .server_key = none, .iterations = model.iterations};
}

class ScramServer : public SaslServer {
 public:
  ScramServer(Mechanism mechanism, std::string nonce, ScramSources sources)
      : mechanism_(mechanism), nonce_(std::move(nonce)), sources_(std::move(sources)) {}

  std::string attempted_user() const override { return first_.user; }

  SaslStep take(BytesView token) override {
    return server_first_.empty() ? take_first(as_text(token)) : take_final(as_text(token));
  }

 private:
  SaslStep refuse() const {
    return {.refusal = fmt::format("Authentication failed during authentication due to invalid "
                                   "credentials with SASL mechanism {}",
                                   to_string(mechanism_))};
  }

  SaslStep take_first(std::string_view message) {
    auto first = read_first(message);
    if (!first) return refuse();
    first_ = *std::move(first);
    if (first_.by_token && !sources_.token) {
      return {.refusal =
                  "Authentication failed: delegation tokens are not enabled "
                  "(delegation.token.secret.key)"};
    }
    if (!first_.authorized.empty() && first_.authorized != first_.user) {
      return {.refusal =
                  "Authentication failed: Client requested an authorization id that is "
                  "different from username"};
    }
    const bool of_user = !first_.by_token;
    const auto found = of_user ? sources_.user(first_.user) : sources_.token(first_.user);
    const auto model = of_user && sources_.model ? sources_.model(first_.user) : std::nullopt;
    const ScramKeys decoy = decoy_keys(digest_of(mechanism_), first_.user, model);
    exists_ = found.has_value();
    keys_ = found.value_or(decoy);
    if (of_user && sources_.configured) configured_ = sources_.configured(first_.user, keys_);
    server_first_ = fmt::format("r={}{},s={},i={}", first_.nonce, nonce_, to_base64(keys_.salt),
                                keys_.iterations);
    return {.answer = to_bytes(server_first_)};
  }

  /// librdkafka before 2.6.1 repeats the client nonce before the combined nonce. Either form proves
  /// that the client has seen the server's nonce.
  bool is_our_nonce(std::string_view nonce) const {
    const std::string both = first_.nonce + nonce_;
    return nonce == both || nonce == first_.nonce + both;
  }

  SaslStep take_final(std::string_view message) {
    const Digest digest = digest_of(mechanism_);
    const std::string_view signed_part = without_proof(message);
    const auto nonce = attribute(signed_part, "r");
    const auto proof = from_base64(message.substr(
        std::min(signed_part.size() + std::string_view(",p=").size(), message.size())));
    if (!nonce || !is_our_nonce(*nonce) || !proof || proof->size() != keys_.stored_key.size()) {
      return refuse();
    }
    const std::string exchanged = fmt::format("{},{},{}", first_.bare, server_first_, signed_part);
    const auto fits = [&](const ScramKeys& keys) {
      const Bytes signature = hmac(digest, keys.stored_key, as_bytes(exchanged));
      return equal_in_constant_time(hash(digest, exclusive_or(signature, *proof)), keys.stored_key);
    };
    const bool is_stored = fits(keys_) && exists_;
    if (!is_stored && !(configured_ && fits(*configured_))) return refuse();
    const Bytes own =
        hmac(digest, (is_stored ? keys_ : *configured_).server_key, as_bytes(exchanged));
    return {.answer = to_bytes("v=" + to_base64(own)),
            .user = first_.user,
            .by_token = first_.by_token};
  }

  Mechanism mechanism_;
  std::string nonce_;
  ScramSources sources_;
  FirstMessage first_;
  std::string server_first_;  // the server's first message; empty until it is sent
  ScramKeys keys_;
  std::optional<ScramKeys> configured_;
  bool exists_ = false;
};

class ScramClient : public SaslClient {
 public:
  ScramClient(Credentials credentials, std::string nonce)
      : credentials_(std::move(credentials)),
        nonce_(std::move(nonce)),
        bare_(fmt::format("n={},r={}{}", encode_name(credentials_.user), nonce_,
                          credentials_.by_token ? ",tokenauth=true" : "")) {}

  Bytes first() override { return to_bytes("n,," + bare_); }

  Result<std::optional<Bytes>> next(BytesView token) override {
    const std::string_view message = as_text(token);
    if (expected_signature_.empty()) return prove(message);
    const auto signature = from_base64(attribute(message, "v").value_or("?"));
    if (signature && equal_in_constant_time(*signature, expected_signature_)) return std::nullopt;
    return invalid("the server's SCRAM signature is invalid: it may not be the intended server");
  }

 private:
  Result<std::optional<Bytes>> prove(std::string_view server_first) {
    const auto nonce = attribute(server_first, "r");
    const auto salt = from_base64(attribute(server_first, "s").value_or("?"));
    const std::string_view count = attribute(server_first, "i").value_or("");
    const std::int32_t iterations = text::leading_number<std::int32_t>(count).value_or(0);
    const bool goes_on = nonce && nonce->size() > nonce_.size() && nonce->starts_with(nonce_);
    if (!goes_on || !salt || iterations < least_scram_iterations || iterations > max_iterations) {
      return invalid("the server's response is not a valid SCRAM message");
    }
    const Digest digest = digest_of(credentials_.mechanism);
    const Bytes salted = salted_password(digest, credentials_.password, *salt, iterations);
    const ScramKeys keys = keys_of_salted(digest, salted, *salt, iterations);
    const std::string final = fmt::format("c=biws,r={}", *nonce);
    const std::string exchanged = fmt::format("{},{},{}", bare_, server_first, final);
    const Bytes client_key = hmac(digest, salted, as_bytes("Client Key"));
    const Bytes proof =
        exclusive_or(client_key, hmac(digest, keys.stored_key, as_bytes(exchanged)));
    expected_signature_ = hmac(digest, keys.server_key, as_bytes(exchanged));
    return to_bytes(fmt::format("{},p={}", final, to_base64(proof)));
  }

  static constexpr std::int32_t max_iterations = 1'000'000;  // iterations: about a second

  Credentials credentials_;
  std::string nonce_;
  std::string bare_;
  Bytes expected_signature_;  // empty until the server's first message arrives
};

}  // namespace

std::unique_ptr<SaslServer> serve_scram(Mechanism mechanism, std::string nonce, FindScramKeys find,
                                        FindScramKeys find_token) {
  return serve_scram(mechanism, std::move(nonce),
                     ScramSources{.user = std::move(find), .token = std::move(find_token)});
}

std::unique_ptr<SaslServer> serve_scram(Mechanism mechanism, std::string nonce,
                                        ScramSources sources) {
  return std::make_unique<ScramServer>(mechanism, std::move(nonce), std::move(sources));
}

std::unique_ptr<SaslClient> log_in_by_scram(Credentials credentials, std::string nonce) {
  return std::make_unique<ScramClient>(std::move(credentials), std::move(nonce));
}

}  // namespace cairn::security
