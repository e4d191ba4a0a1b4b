// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/clamp.hpp>
#include <cairn/base/text_encoding.hpp>
#include <cairn/config/option.hpp>
#include <cairn/security/digests.hpp>
#include <cairn/security/oauth.hpp>

#include "json.hpp"
#include "sasl/key_values.hpp"

namespace cairn::security {
namespace {

Result<ProviderEndpoint> read_endpoint(const Keys& keys, const JaasEntry& entry,
                                       std::string_view key, std::string_view needed_for) {
  const std::string text = keys(key).value_or("");
  if (text.empty()) {
    return invalid(
        fmt::format("{} is not set: {}. Unsigned tokens are not supported", key, needed_for));
  }
  auto url = Url::parse(text);
  if (!url) return invalid(fmt::format("{}: {}", key, url.error()));
  auto tls = read_tls_settings([&entry](std::string_view option) {
    const auto found = entry.options.find(option);
    return found == entry.options.end() ? std::nullopt : std::optional(found->second);
  });
  if (!tls) return invalid(fmt::format("sasl.jaas.config: {}", tls.error()));
  constexpr std::int64_t usual_ms = 5'000;
  return ProviderEndpoint{
      .url = *std::move(url),
      .tls = *std::move(tls),
      .patience = milliseconds_of(keys, "sasl.login.connect.timeout.ms", usual_ms) +
                  milliseconds_of(keys, "sasl.login.read.timeout.ms", usual_ms)};
}

/// A provider also signs tokens for other services. Without this key, those would be accepted too.
Result<std::string> read_expected(const Keys& keys, std::string_view what) {
  std::string value = keys(fmt::format("sasl.oauthbearer.expected.{}", what)).value_or("");
  const std::string waiver = fmt::format("sasl.oauthbearer.allow.unverified.{}", what);
  if (!config::split_list(value).empty()) return value;
  if (is_true(keys(waiver).value_or(""))) return std::string();
  return invalid(
      fmt::format("sasl.oauthbearer.expected.{} is not set; set it, or set {}=true to accept "
                  "tokens with any {}",
                  what, waiver, what));
}

/// Whether the text may follow "Bearer" (RFC 6750 §2.1).
bool is_token_text(std::string_view text) {
  return !text.empty() &&
         std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c < 0x7f; });
}

}  // namespace

Result<OAuthRules> read_oauth_rules(const Keys& keys, const JaasEntry& entry) {
  TRY(auto endpoint, read_endpoint(keys, entry, "sasl.oauthbearer.jwks.endpoint.url",
                                   "OAUTHBEARER needs the token signing keys"));
  TRY(const auto issuer, read_expected(keys, "issuer"));
  TRY(const auto audiences, read_expected(keys, "audience"));
  const auto time = [&keys](std::string_view name, std::int64_t otherwise) {
    return milliseconds_of(keys, fmt::format("sasl.oauthbearer.jwks.endpoint.{}.ms", name),
                           otherwise);
  };
  const int skew = std::max(number_of(keys, "sasl.oauthbearer.clock.skew.seconds", 30), 0);
  return OAuthRules{
      .keys = std::move(endpoint),
      .tokens = {.issuer = issuer.empty() ? std::nullopt : std::optional(issuer),
                 .audiences = config::split_list(audiences),
                 .subject_claim = keys("sasl.oauthbearer.sub.claim.name").value_or("sub"),
                 .clock_skew = std::chrono::seconds(skew)},
      .refresh = time("refresh", 3'600'000),
      .first_retry = time("retry.backoff", 100),
      .longest_retry = time("retry.backoff.max", 10'000)};
}

std::expected<OAuthLogin, std::string> read_oauth_login(const Keys& keys, const JaasEntry& entry) {
  auto endpoint = read_endpoint(keys, entry, "sasl.oauthbearer.token.endpoint.url",
                                "OAUTHBEARER needs a token endpoint, or a file: URL of a token");
  if (!endpoint) return std::unexpected(endpoint.error().message());
  const auto text = [&](std::string_view key, std::string_view option) {
    return keys(fmt::format("sasl.oauthbearer.{}", key))
        .value_or(std::string(entry.option(option)));
  };
  OAuthLogin login{
      .tokens = *std::move(endpoint),
      .client_id = text("client.credentials.client.id", "clientId"),
      .client_secret = {text("client.credentials.client.secret", "clientSecret")},
      .scope = text("scope", "scope"),
      .encodes_credentials = is_true(keys("sasl.oauthbearer.header.urlencode").value_or("")),
      .renewed_after =
          clamp_value(number_of(keys, "sasl.login.refresh.window.factor", 0.8), 0.5, 0.8)};
  const bool uses_endpoint = login.tokens.url.scheme != Url::Scheme::file;
  if (uses_endpoint && (login.client_id.empty() || login.client_secret.empty())) {
    return std::unexpected(
        "set sasl.oauthbearer.client.credentials.client.id and .secret, or clientId and "
        "clientSecret in sasl.jaas.config; only the client_credentials grant is supported");
  }
  constexpr std::string_view extension = "extension_";
  for (const auto& [name, value] : entry.options) {
    if (name.starts_with(extension)) login.extensions[name.substr(extension.size())] = value;
  }
  return login;
}

TokenRequest token_request(const OAuthLogin& login) {
  const auto part = [&](const std::string& text) {
    return login.encodes_credentials ? url_encoded(text) : text;
  };
  const std::string both = part(login.client_id) + ":" + part(login.client_secret.value);
  TokenRequest request{{"Basic " + to_base64(as_bytes(both))}, "grant_type=client_credentials"};
  if (!login.scope.empty()) request.form += "&scope=" + url_encoded(login.scope);
  return request;
}

Result<IssuedToken> token_in_file(std::string_view text) {
  TRY(auto token, decode_text(text));
  constexpr std::string_view around = " \t\r\n";
  token.erase(0, token.find_first_not_of(around));
  token.erase(token.find_last_not_of(around) + 1);
  if (!is_token_text(token)) return invalid("the file must contain exactly one token");
  const auto ends = claimed_end(token);
  return IssuedToken{{std::move(token)}, ends};
}

Result<IssuedToken> token_in_answer(std::string_view json, WallTime now) {
  const auto response = parse_object(json);
  if (!response) return invalid("the response is not a JSON object");
  if (const std::string error = json_text(*response, "error"); !error.empty()) {
    return invalid(fmt::format("the provider returned the error {:.100}", error));
  }
  IssuedToken issued{{json_text(*response, "access_token")}, std::nullopt};
  if (issued.token.empty()) issued.token = {json_text(*response, "id_token")};
  if (!is_token_text(issued.token.value)) return invalid("the response has no access_token");
  issued.ends = claimed_end(issued.token.value);
  if (const auto life = number_in(*response, "expires_in"); life && !issued.ends) {
    constexpr double a_year = 365 * 86'400.0;
    issued.ends = now + std::chrono::seconds(static_cast<int>(clamp_value(*life, 0.0, a_year)));
  }
  return issued;
}

}  // namespace cairn::security
