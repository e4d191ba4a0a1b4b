// SPDX-License-Identifier: Apache-2.0
#include "signing_keys.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/text_encoding.hpp>

namespace cairn::server {

using runtime::Task;

namespace {

constexpr Duration between_looks_at_keys = std::chrono::milliseconds(250);
constexpr Duration between_reads_of_a_file = std::chrono::seconds(3);
/// Unauthenticated clients can name any key, so the reloads that they cause are rate-limited.
constexpr Duration between_searches = std::chrono::seconds(5);
constexpr Duration trusted_when_overdue = std::chrono::hours(1);

}  // namespace

Task<Result<>> SigningKeys::load() {
  const auto first = co_await read();
  if (first || is_file()) co_return first;
  note_failure(first.error().message());
  co_return Result<>{};
}

Task<> SigningKeys::watch(std::shared_ptr<SigningKeys> keys) { co_await keys->keep_current(); }

Task<> SigningKeys::keep_current() {
  runtime::Clock& clock = seams_.shard.clock();
  while (co_await clock.sleep_for(between_looks_at_keys) && !is_retired_) {
    const bool searches = one_is_missed_ && clock.now() >= requested_at_ + between_searches;
    if (!searches && clock.now() < due_) continue;
    const auto again = co_await read();
    if (!again && !co_await runtime::cancelled()) note_failure(again.error().message());
  }
}

Task<Result<>> SigningKeys::read() {
  const std::string& url = rules_.keys.url.text;
  const auto unusable = [&url](std::string_view why) {
    return invalid(fmt::format("sasl.oauthbearer.jwks.endpoint.url {}: {}", url, why));
  };
  one_is_missed_ = false;
  requested_at_ = seams_.shard.clock().now();
  auto response = co_await transport::ask_provider(seams_, rules_.keys, std::nullopt);
  if (!response) co_return unusable(response.error().message());
  if (response->status != response->ok)
    co_return unusable(fmt::format("HTTP {}", response->status));
  auto text = decode_text(response->body);
  if (!text) co_return unusable(text.error().message());
  if (*text != text_ || keys_.load() == nullptr) {
    auto keys = security::KeySet::parse(*text);
    if (!keys) co_return unusable(keys.error().message());
    const std::size_t count = keys->keys().size();
    logging::log(count == 0 ? logging::Level::error : logging::Level::info,
                 "loaded {} token signing keys from {}{}", count, url,
                 count == 0 ? ": no key is RSA (2048 bits or more), ECDSA or Ed25519" : "");
    keys_ = std::make_shared<const security::KeySet>(*std::move(keys));
    text_ = *std::move(text);
  }
  due_ = requested_at_ +
         (is_file() ? std::min(rules_.refresh, between_reads_of_a_file) : rules_.refresh);
  trusted_until_ = due_ + trusted_when_overdue;
  pause_ = {};
  last_problem_.clear();
  co_return Result<>{};
}

void SigningKeys::note_failure(const std::string& why) {
  const Instant now = seams_.shard.clock().now();
  pause_ = std::min(std::max(2 * pause_, rules_.first_retry), rules_.longest_retry);
  due_ = now + pause_;
  if (now > trusted_until_) keys_ = std::shared_ptr<const security::KeySet>();
  const std::string trouble =
      fmt::format("{}; {}", why,
                  keys_.load() != nullptr ? "the cached keys remain in use for up to an hour"
                                          : "all tokens are rejected until a retry succeeds");
  if (std::exchange(last_problem_, trouble) != trouble) {
    logging::error("cannot fetch the token signing keys, will retry: {}", trouble);
  }
}

Result<security::Bearer> SigningKeys::verify(std::string_view token, WallTime now) {
  const auto keys = keys_.load();
  if (keys == nullptr) return invalid("no signing keys are loaded from " + rules_.keys.url.text);
  auto bearer = security::verify_token(token, *keys, rules_.tokens, now);
  if (bearer) return *std::move(bearer);
  if (bearer.error().lacks_key) one_is_missed_ = true;
  return invalid(bearer.error().why);
}

}  // namespace cairn::server
