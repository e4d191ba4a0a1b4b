// SPDX-License-Identifier: Apache-2.0
// The keys with which a listener verifies tokens. They are reloaded every
// sasl.oauthbearer.jwks.endpoint.refresh.ms (a file: every few seconds), and soon after a token
// names an unknown key. Without keys every token is rejected; keys that could not be refreshed for
// an hour are dropped. Runs on the node's first shard; verify() may be called on any. Owner:
// SaslSetup.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

#include <cairn/base/result.hpp>
#include <cairn/transport/provider.hpp>

namespace cairn::server {

class SigningKeys {
 public:
  SigningKeys(transport::ProviderSeams seams, security::OAuthRules rules)
      : seams_(seams), rules_(std::move(rules)) {}

  /// Fails if a key file is unusable. An unavailable provider is only logged, so the node can
  /// start.
  runtime::Task<Result<>> load();
  /// Until it is cancelled, or the keys are retired.
  static runtime::Task<> watch(std::shared_ptr<SigningKeys> keys);
  void retire() { is_retired_ = true; }
  Result<security::Bearer> verify(std::string_view token, WallTime now);

 private:
  bool is_file() const { return rules_.keys.url.scheme == security::Url::Scheme::file; }
  runtime::Task<> keep_current();
  runtime::Task<Result<>> read();
  void note_failure(const std::string& why);

  transport::ProviderSeams seams_;
  const security::OAuthRules rules_;
  std::atomic<std::shared_ptr<const security::KeySet>> keys_;  // null: there are none
  std::atomic<bool> one_is_missed_ = false;
  std::string text_;          // that keys_ was made from
  std::string last_problem_;  // the last problem that was logged
  Instant requested_at_{}, due_{}, trusted_until_{};
  bool is_retired_ = false;
  Duration pause_{};  // after the latest failure
};

}  // namespace cairn::server
