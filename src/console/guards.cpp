// SPDX-License-Identifier: Apache-2.0
#include "guards.hpp"

#include <algorithm>

#include <cairn/base/ip_address.hpp>
#include <cairn/base/json.hpp>
#include <cairn/base/text.hpp>

namespace cairn::console {
namespace {

/// Of "name:port" or "[address]:port".
std::string host_of(std::string_view authority) {
  const std::size_t colon = authority.rfind(':');
  const bool has_port =
      colon != std::string_view::npos &&
      authority.find_first_not_of("0123456789", colon + 1) == std::string_view::npos;
  if (has_port) authority = authority.substr(0, colon);
  if (authority.starts_with('[') && authority.ends_with(']'))
    authority = authority.substr(1, authority.size() - 2);
  return text::lower(authority);
}

bool is_listed(std::span<const std::string> names, const std::string& name) {
  return std::ranges::any_of(names,
                             [&](const std::string& one) { return text::lower(one) == name; });
}

/// Browsers send Origin with every request that could change something, and with cross-origin ones.
bool is_same_origin(const http::Request& request, const Settings& settings) {
  const std::string_view origin = request.header("origin");
  if (origin.empty()) {
    const std::string_view site = request.header("sec-fetch-site");
    return site != "cross-site" && site != "same-site";
  }
  const std::size_t separator = origin.find("://");
  if (separator == std::string_view::npos) return false;
  const std::string_view authority = origin.substr(separator + 3);
  return text::lower(authority) == text::lower(request.header("host")) ||
         is_listed(settings.hosts, host_of(authority));
}

}  // namespace

http::Response error_response(int status, std::string_view code, std::string_view message) {
  Json json;
  json.begin_object().key("error").begin_object().field("code", code).field("message", message);
  return {.status = status,
          .content_type = "application/json",
          .body = std::move(json.end_object().end_object().text())};
}

std::optional<http::Response> check_request(const http::Request& request, const Settings& settings,
                                            std::span<const std::string> own_names) {
  // DNS rebinding needs a name that the attacker controls, so every IP address is safe.
  const std::string host = host_of(request.header("host"));
  if (host != "localhost" && !parse_address(host) && !is_listed(settings.hosts, host) &&
      !is_listed(own_names, host)) {
    return error_response(403, "FORBIDDEN",
                          fmt::format("the console is not served under the host name '{:.100}': "
                                      "add it to cairn.console.hosts",
                                      host));
  }
  if (settings.requires_tls && !request.is_tls)
    return error_response(403, "FORBIDDEN",
                          "the console requires HTTPS: use https:// with the same address");
  // A link from another site may open the page, which by itself holds no data.
  if (request.path.contains("/api/") && !is_same_origin(request, settings)) {
    return error_response(403, "FORBIDDEN",
                          "the request comes from another origin; behind a reverse proxy, add the "
                          "proxy's host name to cairn.console.hosts");
  }
  if (request.method == "POST" &&
      !text::lower(request.header("content-type")).starts_with("application/json")) {
    return error_response(415, "INVALID_REQUEST",
                          "the request's Content-Type must be application/json");
  }
  return std::nullopt;
}

void add_protective_headers(http::Response& response) {
  response.headers.emplace_back(
      "Content-Security-Policy",
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src "
      "'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
      "require-trusted-types-for 'script'");
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
  response.headers.emplace_back("X-Frame-Options", "DENY");
  response.headers.emplace_back("Referrer-Policy", "same-origin");
  response.headers.emplace_back("Cross-Origin-Resource-Policy", "same-origin");
}

}  // namespace cairn::console
