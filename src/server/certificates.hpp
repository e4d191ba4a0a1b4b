// SPDX-License-Identifier: Apache-2.0
// The TLS contexts of a node: those of its listeners, and its own towards other nodes. A store that
// cannot be used never replaces one that works, and does not hold back the other settings. Used on
// the node's first shard, by one task at a time. Owner: NodeSecurity.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/security/node_settings.hpp>
#include <cairn/security/tls.hpp>

namespace cairn::server {

class Certificates {
 public:
  using Context = std::shared_ptr<const security::TlsContext>;

  Certificates(const config::ServerConfig& config, runtime::Shard& shard, runtime::Disk& disk);

  /// Loads the stores of the static configuration.
  runtime::Task<Result<>> load();
  /// The settings that the next renew() applies.
  void configure(const config::ServerConfig& effective);
  /// Loads the settings and files that have changed. True: some context is new.
  runtime::Task<bool> renew();
  /// Why the TLS settings that `proposed` changes cannot be used; empty if they can.
  runtime::Task<std::string> why_unusable(const config::ServerConfig& proposed);

  bool empty() const { return uses_.empty(); }
  /// Null for a plaintext listener.
  Context of_listener(const std::string& listener) const;
  Context towards(security::Towards to) const;
  /// A context with the listener's own stores, for connections to that listener on any broker.
  Result<Context> as_client_of(const std::string& listener);
  /// What was not applied, and each certificate in use that has expired.
  std::vector<std::string> problems() const;
  /// The first problem that leaves a rule for peers unapplied; empty if there is none.
  std::string unapplied_protection() const;
  /// Sets the expiry metric of each certificate, and logs those that expire soon.
  void report_ends();

 private:
  struct Stores {
    Bytes identity;
    Bytes trusted;
  };
  /// A listener, or this node as a client.
  struct Use {
    std::string name;      // for messages
    std::string listener;  // whose keys it has
    config::SecurityProtocol protocol;
    std::optional<security::Towards> to = {};  // empty for the listener itself
    security::TlsSettings wanted = {};
    Context context = nullptr;
    Stores stores = {};  // that the context was made from
    /// When the files were last changed; none: `wanted` was not tried yet.
    std::optional<std::vector<WallTime>> files = {};
    std::string unreadable = {};  // why the newest settings did not become `wanted`
    std::string rejected = {};    // why `wanted` is not in effect
  };
  struct Made {
    Context context;
    Stores stores;
  };
  enum class Keep : std::uint8_t { nothing, identity, both_stores };

  runtime::Task<std::vector<WallTime>> times_of(const security::TlsSettings& settings);
  runtime::Task<Result<Made>> make(const Use& use, security::TlsSettings settings, Keep keep);
  std::string why_not_valid(const Use& use, const security::TlsContext& made) const;
  runtime::Task<bool> renew(Use& use);

  const config::ServerConfig& config_;
  runtime::Shard& shard_;
  runtime::Disk& disk_;
  std::vector<Use> uses_;
  Context client_,
      client_made_from_;  // the last result of as_client_of(), and its listener's context
};

}  // namespace cairn::server
