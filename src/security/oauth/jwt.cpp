// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/clamp.hpp>
#include <cairn/security/digests.hpp>

#include "json.hpp"
#include "signing_key.hpp"

namespace cairn::security {
namespace {

using Unverified = std::unexpected<TokenRefusal>;

constexpr std::size_t longest_token = 64 * 1024;

struct TokenParts {
  std::string_view header, claims, signature;
  std::string_view signed_text;
};

std::optional<TokenParts> split_token(std::string_view token) {
  if (token.size() > longest_token || std::ranges::count(token, '.') != 2) return std::nullopt;
  const std::size_t first = token.find('.'), last = token.rfind('.');
  return TokenParts{.header = token.substr(0, first),
                    .claims = token.substr(first + 1, last - first - 1),
                    .signature = token.substr(last + 1),
                    .signed_text = token.substr(0, last)};
}

std::optional<Json> decode_part(std::string_view part) {
  const auto bytes = from_base64url(part);
  return bytes ? parse_object(as_text(*bytes)) : std::nullopt;
}

/// The claim is in seconds since 1970. Clamped to about the year 2200, so that it fits in a
/// nanosecond duration.
std::optional<WallTime> time_in(const Json& claims, const std::string& name) {
  constexpr double latest = 7.25e9;
  const auto seconds = number_in(claims, name);
  if (!seconds) return std::nullopt;
  const auto milliseconds = static_cast<std::int64_t>(clamp_value(*seconds, 0.0, latest) * 1000);
  return WallTime(std::chrono::milliseconds(milliseconds));
}

template <class... Args>
Unverified refuse_token(fmt::format_string<Args...> why, Args&&... args) {
  return Unverified(TokenRefusal{fmt::format(why, std::forward<Args>(args)...)});
}

std::expected<void, TokenRefusal> check_signature(const TokenParts& parts, const KeySet& keys) {
  const auto header = decode_part(parts.header);
  const auto signature = from_base64url(parts.signature);
  if (!header || !signature) return refuse_token("it is not a JSON Web Token");
  const std::string algorithm = json_text(*header, "alg"), id = json_text(*header, "kid");
  if (!is_signing_algorithm(algorithm)) {
    return refuse_token("its algorithm '{:.40}' is not RSA, ECDSA or EdDSA", algorithm);
  }
  if (header->contains("crit")) return refuse_token("it requires unsupported extensions (crit)");
  bool has_key = false;
  for (const auto& key : keys.keys()) {
    if (!id.empty() && key->id != id) continue;
    if (has_signed(*key, algorithm, as_bytes(parts.signed_text), *signature)) return {};
    has_key = true;
  }
  TokenRefusal rejection{"its signature is invalid", /*lacks_key=*/!has_key || id.empty()};
  if (!has_key) rejection.why = fmt::format("its signing key '{:.100}' is not in the JWKS", id);
  return Unverified(std::move(rejection));
}

bool is_for_one_of(const Json& claims, const std::vector<std::string>& audiences) {
  const auto named = claims.find("aud");
  if (named == claims.end() || named->is_object()) return false;
  return std::ranges::any_of(*named, [&](const Json& one) {  // a string iterates as one element
    return one.is_string() &&
           std::ranges::find(audiences, one.get<std::string>()) != audiences.end();
  });
}

}  // namespace

std::expected<Bearer, TokenRefusal> verify_token(std::string_view token, const KeySet& keys,
                                                 const TokenRules& rules, WallTime now) {
  const auto parts = split_token(token);
  if (!parts) return refuse_token("it is not a JSON Web Token");
  if (auto sound = check_signature(*parts, keys); !sound) return Unverified(sound.error());
  const auto claims = decode_part(parts->claims);
  if (!claims) return refuse_token("its claims are not a JSON object");
  if (const std::string issuer = json_text(*claims, "iss");
      rules.issuer && issuer != *rules.issuer) {
    return refuse_token("its issuer is '{:.200}', not '{}'", issuer, *rules.issuer);
  }
  if (!rules.audiences.empty() && !is_for_one_of(*claims, rules.audiences)) {
    return refuse_token("its audience is not one of {}", fmt::join(rules.audiences, ", "));
  }
  const auto skew = std::chrono::duration_cast<std::chrono::milliseconds>(rules.clock_skew);
  const auto ends = time_in(*claims, "exp"), begins = time_in(*claims, "nbf");
  if (!ends) return refuse_token("it has no expiry time (exp)");
  if (*ends + skew <= now) return refuse_token("it expired {:.0f} s ago", to_seconds(now - *ends));
  if (claims->contains("nbf") && (!begins || *begins > now + skew)) {
    return refuse_token("it is not valid yet (nbf)");
  }
  std::string subject = json_text(*claims, rules.subject_claim);
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  if (subject.empty() || std::ranges::any_of(subject, is_control)) {
    return refuse_token("its claim '{}' is not a valid user name", rules.subject_claim);
  }
  return Bearer{std::move(subject), *ends > now ? *ends : *ends + skew};
}

std::optional<WallTime> claimed_end(std::string_view token) {
  const auto parts = split_token(token);
  const auto claims = parts ? decode_part(parts->claims) : std::nullopt;
  return claims ? time_in(*claims, "exp") : std::nullopt;
}

}  // namespace cairn::security
