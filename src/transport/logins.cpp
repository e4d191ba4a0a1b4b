// SPDX-License-Identifier: Apache-2.0
#include "logins.hpp"

#include <fmt/format.h>

#include <cairn/base/assert.hpp>
#include <cairn/base/required.hpp>
#include <cairn/transport/kerberos.hpp>

namespace cairn::transport {

using runtime::Task;

namespace {

/// A fraction of the session lifetime. Later than token renewal, so that a new token is used.
constexpr double logs_in_again_after = 0.85;

}  // namespace

Task<Result<Instant>> Logins::log_in_at(std::string host, ConnectionSecurity security,
                                        LoginCall call) {
  CO_TRY(const auto client, co_await begin(host, security));
  const Instant began = shard_.clock().now();
  const auto holds =
      co_await log_in(std::move(call), mechanism_of(required(security.login)), *client);
  if (!holds) {
    // The provider may have revoked its signing key, so the next attempt requests a new token.
    if (holds.error().code == ErrorCode::sasl_authentication_failed) held_.reset();
    co_return std::unexpected(holds.error());
  }
  if (!*holds) co_return Instant::max();
  co_return began + std::chrono::duration_cast<Duration>(required(*holds) * logs_in_again_after);
}

Task<Logins::Begun> Logins::begin(const std::string& host, const ConnectionSecurity& security) {
  if (const auto* credentials = std::get_if<security::Credentials>(&required(security.login))) {
    co_return security::log_in_as(*credentials, security::random_nonce());
  }
  ASSERT(security.disk != nullptr, "a login by token or ticket comes with a disk");
  if (const auto* oauth = std::get_if<security::OAuthLogin>(&required(security.login))) {
    CO_TRY(security::Secret token, co_await token_for(*oauth, *security.disk));
    co_return security::log_in_by_token(std::move(token), oauth->extensions);
  }
  Result<std::unique_ptr<security::SaslClient>> client;
  const auto& kerberos = std::get<security::KerberosLogin>(required(security.login));
  co_await security.disk->compute_for(runtime::Work::blocking,
                                      [&] { client = log_in_by_kerberos(kerberos, host); });
  if (!client) {
    co_return fail(ErrorCode::sasl_authentication_failed, "the Kerberos login failed",
                   client.error().message());
  }
  co_return *std::move(client);
}

Task<Result<security::Secret>> Logins::token_for(const security::OAuthLogin& login,
                                                 runtime::Disk& disk) {
  const auto turn = co_await token_requests_.begin();
  const WallTime now = shard_.clock().wall();
  if (held_ && now < held_->renewal) co_return held_->token;
  auto issued = co_await new_token(login, disk);
  if (!issued) {
    if (held_ && shard_.clock().wall() < held_->ends) co_return held_->token;
    co_return std::unexpected(issued.error());
  }
  // A token file is read each time, because its writer decides when the token changes.
  if (issued->ends && login.tokens.url.scheme != security::Url::Scheme::file) {
    const auto kept = (required(issued->ends) - now) * login.renewed_after;
    held_ = {issued->token, now + std::chrono::duration_cast<std::chrono::milliseconds>(kept),
             required(issued->ends)};
  }
  co_return std::move(issued->token);
}

Task<Result<security::IssuedToken>> Logins::new_token(const security::OAuthLogin& login,
                                                      runtime::Disk& disk) {
  const security::Url& url = login.tokens.url;
  const bool is_file = url.scheme == security::Url::Scheme::file;
  const auto none = [&url](bool for_now, std::string_view why) {
    return fail(for_now ? ErrorCode::network_exception : ErrorCode::sasl_authentication_failed,
                "no OAuth token could be obtained",
                fmt::format("cannot get a token from {}: {}", url.text, why));
  };
  const ProviderSeams seams{shard_, plain_, disk};
  const auto response = co_await ask_provider(seams, login.tokens, token_request(login));
  if (!response) co_return none(!is_file, response.error().message());
  auto issued = is_file ? security::token_in_file(response->body)
                        : security::token_in_answer(response->body, shard_.clock().wall());
  if (issued && response->status == ProviderAnswer::ok) co_return *std::move(issued);
  if (is_file) co_return none(false, issued.error().message());
  constexpr unsigned too_many_requests = 429, first_of_servers = 500;
  co_return none(response->status == too_many_requests || response->status >= first_of_servers,
                 fmt::format("HTTP {}, {}", response->status,
                             issued ? "unexpected status" : issued.error().message()));
}

}  // namespace cairn::transport
