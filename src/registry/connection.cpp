// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/registry/connection.hpp>

namespace cairn::registry {
namespace {

using runtime::Task;

constexpr int status_ok = 200, status_unauthorized = 401, status_forbidden = 403,
              status_not_found = 404, status_internal_error = 500;
/// Those that Confluent's clients retry.
constexpr int transient_statuses[] = {408, 429, 500, 502, 503, 504};
constexpr int redirect_statuses[] = {301, 302, 303, 307, 308};

/// Of a response other than a success.
std::unexpected<Error> rejection_of(const runtime::HttpReply& reply, const std::string& url,
                                    std::string_view path) {
  constexpr std::int32_t first_registry_code = 40'000;
  const schema::RegistryError error = schema::parse_registry_error(as_text(reply.body));
  // Older registries have no GUIDs, and any binary record can look as if it had one.
  const bool is_absent = error.code > first_registry_code || path.starts_with("/schemas/guids/");
  // A registry may not offer, or not permit, the list of a schema's subjects.
  const bool is_unlisted = path.starts_with("/schemas/ids/") && path.contains("/versions?") &&
                           (reply.status == status_not_found || reply.status == status_forbidden);
  if ((reply.status == status_not_found && is_absent) || is_unlisted)
    return fail(ErrorCode::resource_not_found, "", "the registry does not have it");
  const bool is_denied = reply.status == status_unauthorized || reply.status == status_forbidden;
  return unusable(fmt::format("the schema registry at {} responds with the HTTP status {}{}{}", url,
                              reply.status, error.message.empty() ? "" : " (" + error.message + ")",
                              is_denied ? ": check basic.auth.user.info or the bearer.auth settings"
                              : reply.status == status_not_found ? ": check the URL and its path"
                                                                 : ""));
}

/// The scheme, the host and the port.
std::string origin_of(std::string_view url) {
  const std::size_t host = std::min(url.find("//"), url.size()) + 2;
  return text::lower(url.substr(0, url.find_first_of("/?#", host)));
}

Result<std::string> redirect_target(std::string_view from, std::string_view location) {
  const std::string origin = origin_of(from);
  if (location.starts_with('/') && !location.starts_with("//"))
    return origin + std::string(location);
  const std::string target = origin_of(location);
  if (target.starts_with("https://") ||
      (target.starts_with("http://") && origin.starts_with("http://")))
    return std::string(location);
  return invalid(
      fmt::format("it redirects to {:.200}, which is no URL or does not use https", location));
}

}  // namespace

std::unexpected<Error> unusable(const std::string& why) {
  return fail(ErrorCode::network_exception, "the schema registry cannot be used", why);
}

bool is_unusable(const Error& error) { return error.code == ErrorCode::network_exception; }

Task<Result<>> Connection::read(std::string path, Reader reader) {
  constexpr Duration first_backoff = std::chrono::milliseconds(500),
                     longest_wait = std::chrono::seconds(7);
  if (outage_ && clock_.now() - outage_->first < failure_lifetime)
    co_return std::unexpected(outage_->second);
  const Instant deadline = clock_.now() + longest_wait;
  for (Duration backoff = first_backoff;; backoff *= 2) {
    const Attempt attempt = co_await try_each_url(path, reader);
    if (attempt.result || !is_unusable(attempt.result.error())) co_return attempt.result;
    // A registry that has never responded probably has another URL, which is reported at once.
    const bool may_pass = attempt.status == 0
                              ? has_worked_
                              : std::ranges::count(transient_statuses, attempt.status) > 0;
    const Duration wait = std::max(backoff, attempt.retry_after);
    if (may_pass && clock_.now() + wait < deadline) {
      if (co_await clock_.sleep_for(wait)) continue;
    }
    // These two may concern only one schema.
    if (attempt.status != status_forbidden && attempt.status != status_internal_error)
      outage_.emplace(clock_.now(), attempt.result.error());
    co_return attempt.result;
  }
}

/// A single URL is tried twice, which replaces an expired token or a closed connection.
Task<Connection::Attempt> Connection::try_each_url(const std::string& path, const Reader& reader) {
  Attempt last;
  const std::size_t count = settings_.urls.size();
  for (std::size_t tried = 0; tried < std::max<std::size_t>(count, 2); ++tried) {
    if (tried == count && last.status != 0 && last.status != status_unauthorized) break;
    const std::size_t place = (working_url_ + tried) % count;
    const std::string& url = settings_.urls[place];
    const auto reply = co_await get_with_redirects(url + path);
    if (!reply) {
      last = {unusable(
          fmt::format("cannot use the schema registry at {}: {}", url, reply.error().message()))};
      continue;
    }
    last = {
        reply->status == status_ok ? reader(as_text(reply->body)) : rejection_of(*reply, url, path),
        reply->status,
        std::chrono::seconds(
            text::number<std::uint16_t>(reply->header("retry-after")).value_or(0))};
    if (code_of(last.result) == ErrorCode::invalid_config)
      last.result = unusable(
          fmt::format("{} is not a schema registry: {}", url, last.result.error().message()));
    if (last.result || !is_unusable(last.result.error())) {
      working_url_ = place;
      has_worked_ = true;
      break;
    }
    if (reply->status == status_forbidden) break;
  }
  co_return last;
}

Task<Result<runtime::HttpReply>> Connection::get_with_redirects(std::string url) {
  constexpr int most_redirects = 3;
  for (int followed = 0; followed <= most_redirects; ++followed) {
    CO_TRY(runtime::HttpReply reply, co_await get(url));
    if (std::ranges::count(redirect_statuses, reply.status) == 0) co_return reply;
    CO_TRY(url, redirect_target(url, reply.header("location")));
  }
  co_return invalid(fmt::format("it redirects more than {} times", most_redirects));
}

bool Connection::is_configured(std::string_view url) const {
  return std::ranges::count(settings_.urls, origin_of(url), origin_of) > 0;
}

runtime::HttpCall Connection::call_to(std::string url) const {
  constexpr std::chrono::seconds request_timeout(5);
  // JSON escapes can double the size of a schema.
  return {.method = "GET",
          .url = std::move(url),
          .max_response_bytes = 2 * schema::largest_sources,
          .ca_file = settings_.ca_file,
          .timeout = request_timeout};
}

Task<Result<runtime::HttpReply>> Connection::get(std::string url) {
  const bool authenticates = is_configured(url);
  const bool uses_oauth = authenticates && !settings_.token_url.empty();
  if (uses_oauth && settings_.authorization.empty()) {
    CO_TRY(co_await renew_token());
  }
  runtime::HttpCall call = call_to(std::move(url));
  if (authenticates) {
    call.headers = settings_.headers;
    if (!settings_.authorization.empty())
      call.headers["authorization"] = settings_.authorization.value;
    call.certificate_file = settings_.certificate_file;
    call.key_file = settings_.key_file;
  }
  call.headers["accept"] = "application/vnd.schemaregistry.v1+json, application/json";
  auto reply = co_await http_.send(call);
  if (!reply || reply->status != status_unauthorized) co_return reply;
  if (!authenticates) {
    co_return invalid(
        fmt::format("it redirects to {:.200}, which needs credentials: use that URL instead",
                    origin_of(call.url)));
  }
  // The token has expired, and the next attempt gets a new one.
  if (uses_oauth) settings_.authorization = {};
  co_return reply;
}

Task<Result<>> Connection::renew_token() {
  runtime::HttpCall call = call_to(settings_.token_url);
  call.method = "POST";
  call.headers = {{"authorization", settings_.token_authorization.value},
                  {"content-type", "application/x-www-form-urlencoded"}};
  call.body = as_bytes(settings_.token_request);
  call.certificate_file = settings_.certificate_file;
  call.key_file = settings_.key_file;
  auto reply = co_await http_.send(call);
  // A registry with a private CA can have a public identity provider.
  if (!reply && !std::exchange(call.ca_file, "").empty()) reply = co_await http_.send(call);
  const security::Secret token = reply && reply->status == status_ok
                                     ? schema::parse_access_token(as_text(reply->body))
                                     : security::Secret();
  if (token.empty()) {
    co_return invalid(fmt::format(
        "bearer.auth.issuer.endpoint.url returns no token: {}",
        reply ? fmt::format("the HTTP status is {}", reply->status) : reply.error().message()));
  }
  settings_.authorization = {"Bearer " + token.value};
  co_return Result<>{};
}

}  // namespace cairn::registry
