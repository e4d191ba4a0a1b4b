// SPDX-License-Identifier: Apache-2.0
// The keys by which a listener verifies tokens, kept up to date: read again every
// sasl.oauthbearer.jwks.endpoint.refresh.ms, a file every few seconds, and soon after a token has
// named a key that is not there. Without keys no token gets in; those that could not be confirmed
// for an hour are given up. Runs on the node's first shard; verify() is for any. Owner: SaslSetup.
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

  /// Fails where a file cannot be used. A provider may be away when a node starts: that is logged.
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
  std::string text_;     // that keys_ was made from
  std::string trouble_;  // that the log has told of
  Instant asked_{}, due_{}, trusted_until_{};
  bool is_retired_ = false;
  Duration pause_{};  // after the latest failure
};

}  // namespace cairn::server
