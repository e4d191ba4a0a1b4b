// SPDX-License-Identifier: Apache-2.0
// Requests to a Confluent-compatible schema registry: its URLs, credentials, redirects and retries.
// It only reads. Invariants: credentials go only to the configured servers; an outage is remembered
// briefly, so that many lookups cause few requests. Used on one shard. Owner: the Registry.
#pragma once

#include <functional>

#include <cairn/runtime/http_client.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/schema/registry_api.hpp>

namespace cairn::registry {

/// How long a failure is remembered.
inline constexpr Duration failure_lifetime = std::chrono::seconds(10);

/// Whether the error concerns the registry, and not the schema that was requested.
bool is_unusable(const Error& error);
std::unexpected<Error> unusable(const std::string& why);

class Connection {
 public:
  /// Takes the body of a success. invalid_config means that the server is no schema registry.
  using Reader = std::function<Result<>(std::string_view body)>;

  /// `http` and `clock` outlive this.
  Connection(runtime::HttpClient& http, runtime::Clock& clock, schema::RegistrySettings settings)
      : http_(http), clock_(clock), settings_(std::move(settings)) {}

  /// Fails with resource_not_found if the registry lacks what the path names.
  runtime::Task<Result<>> read(std::string path, Reader reader);

 private:
  struct Attempt {
    Result<> result = {};
    int status = 0;  // 0 without a response
    Duration retry_after = {};
  };

  runtime::Task<Attempt> try_each_url(const std::string& path, const Reader& reader);
  runtime::Task<Result<runtime::HttpReply>> get_with_redirects(std::string url);
  runtime::Task<Result<runtime::HttpReply>> get(std::string url);
  runtime::Task<Result<>> renew_token();
  runtime::HttpCall call_to(std::string url) const;
  bool is_configured(std::string_view url) const;

  runtime::HttpClient& http_;
  runtime::Clock& clock_;
  schema::RegistrySettings settings_;
  std::optional<std::pair<Instant, Error>> outage_;
  std::size_t working_url_ = 0;
  bool has_worked_ = false;
};

}  // namespace cairn::registry
