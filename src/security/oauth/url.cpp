// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/security/url.hpp>

namespace cairn::security {
namespace {

constexpr std::uint16_t http_port = 80, https_port = 443;

/// "host", "host:port" or "[::1]:port".
bool take_authority(Url& url) {
  std::string_view host = url.authority;
  const std::size_t colon = host.rfind(':');
  if (colon != host.npos && !host.ends_with(']')) {
    const auto port = text::number<decltype(url.port)>(host.substr(colon + 1));
    if (!port) return false;
    url.port = *port;
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  url.host = host;
  return !host.empty() && url.port != 0;
}

}  // namespace

std::expected<Url, std::string> Url::parse(std::string_view text) {
  Url url{.text = std::string(text)};
  std::string_view rest = text;
  const auto take = [&rest](std::string_view prefix) {
    const bool there = rest.starts_with(prefix);
    if (there) rest.remove_prefix(prefix.size());
    return there;
  };
  if (take("file://") || take("file:")) {
    url.path = text::percent_decoded(rest);
    if (url.path.empty()) return std::unexpected("the URL has no file path; use file:/PATH");
    return url;
  }
  if (take("https://")) {
    url.scheme = Scheme::https;
  } else if (take("http://")) {
    url.scheme = Scheme::http;
  } else {
    return std::unexpected("the URL must begin with https://, http:// or file:");
  }
  if (std::ranges::any_of(rest, [](unsigned char c) { return c <= ' ' || c >= 0x7f; })) {
    return std::unexpected(
        "the URL contains a space or another character that must be percent-encoded");
  }
  rest = rest.substr(0, rest.find('#'));
  const std::size_t path = std::min(rest.find_first_of("/?"), rest.size());
  url.authority = rest.substr(0, path);
  rest.remove_prefix(path);
  url.path = fmt::format("{}{}", rest.starts_with('/') ? "" : "/", rest);
  url.port = url.scheme == Scheme::https ? https_port : http_port;
  if (url.authority.contains('@'))
    return std::unexpected("the URL must not contain a user name or password");
  if (!take_authority(url))
    return std::unexpected("the URL needs a host, and a port from 1 to 65535");
  return url;
}

std::string url_encoded(std::string_view text) {
  constexpr std::string_view kept =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._*";
  std::string encoded;
  for (const char c : text) {
    encoded += kept.contains(c) ? std::string(1, c)
               : c == ' '       ? "+"
                                : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return encoded;
}

}  // namespace cairn::security
