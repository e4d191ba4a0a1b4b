// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

#include <cairn/security/aws_signature.hpp>
#include <cairn/security/digests.hpp>

namespace cairn::security {
namespace {

/// Percent-encodes all but the unreserved characters of RFC 3986 and those in `kept`.
std::string aws_encoded(std::string_view text, std::string_view kept = "") {
  std::string encoded;
  for (const char c : text) {
    const bool is_alphanumeric =
        (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    if (is_alphanumeric || std::string_view("-._~").contains(c) || kept.contains(c)) {
      encoded += c;
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

std::string canonical_query(const AwsRequest& request) {
  std::set<std::pair<std::string, std::string>> sorted;
  for (const auto& [name, value] : request.query)
    sorted.emplace(aws_encoded(name), aws_encoded(value));
  std::string query;
  for (const auto& [name, value] : sorted)
    query += fmt::format("{}{}={}", query.empty() ? "" : "&", name, value);
  return query;
}

std::string hex_digits(BytesView bytes) {
  std::string text;
  for (const std::byte one : bytes) text += fmt::format("{:02x}", std::to_integer<unsigned>(one));
  return text;
}

std::string amz_date(WallTime time) {
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     clock.hours().count(), clock.minutes().count(), clock.seconds().count());
}

}  // namespace

std::string AwsRequest::target() const {
  return aws_encoded(path, "/") + (query.empty() ? "" : "?") + canonical_query(*this);
}

void sign_for_s3(AwsRequest& request, const AwsCredentials& credentials, std::string_view region,
                 WallTime now) {
  const std::string time = amz_date(now);
  request.headers["x-amz-date"] = time;
  if (!credentials.session_token.empty())
    request.headers["x-amz-security-token"] = credentials.session_token.value;
  std::string headers, names;
  for (const auto& [name, value] : request.headers) {
    headers += fmt::format("{}:{}\n", name, value);
    names += names.empty() ? name : ";" + name;
  }
  const std::string canonical = fmt::format(
      "{}\n{}\n{}\n{}\n{}\n{}", request.method, aws_encoded(request.path, "/"),
      canonical_query(request), headers, names, request.headers.at("x-amz-content-sha256"));
  const std::array<std::string_view, 4> scope{std::string_view(time).substr(0, 8), region, "s3",
                                              "aws4_request"};
  Bytes key = to_bytes("AWS4" + credentials.secret_access_key.value);
  for (const std::string_view part : scope) key = hmac(Digest::sha_256, key, as_bytes(part));
  const std::string signed_text = fmt::format(
      "AWS4-HMAC-SHA256\n{}\n{}\n{}", time, fmt::join(scope, "/"), sha256_hex(as_bytes(canonical)));
  request.headers["authorization"] =
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                  credentials.access_key_id, fmt::join(scope, "/"), names,
                  hex_digits(hmac(Digest::sha_256, key, as_bytes(signed_text))));
}

std::string sha256_hex(BytesView content) { return hex_digits(hash(Digest::sha_256, content)); }

std::string md5_base64(BytesView content) {
  constexpr std::size_t md5_size = 16;
  Bytes digest(md5_size);
  auto* const out = reinterpret_cast<unsigned char*>(digest.data());
  // MD5 only detects transmission errors here, so it may come from outside a FIPS provider.
  const int done =
      EVP_Q_digest(nullptr, "MD5", "-fips", content.data(), content.size(), out, nullptr);
  return done == 1 ? to_base64(digest) : std::string();
}

}  // namespace cairn::security
