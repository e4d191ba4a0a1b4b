// SPDX-License-Identifier: Apache-2.0
// The logins of browsers, and a workspace for each user who is active. A session holds the user's
// password in memory, because the console authenticates as that user at every broker. Invariants: a
// token is random; sessions and workspaces are bounded in number and in time. Owner: Console.
#pragma once

#include <map>

#include <cairn/console/console.hpp>

#include "workspace.hpp"

namespace cairn::console {

class Sessions {
 public:
  Sessions(runtime::Shard& shard, runtime::Network& network, const config::ServerConfig& config,
           std::string listener);
  runtime::Task<> stop();

  /// Authenticates at this node's listener, and returns the token of a new session.
  runtime::Task<Result<std::string>> log_in(const NodeState& node,
                                            security::Credentials credentials);
  void log_out(const std::string& token) { sessions_.erase(token); }
  /// Null if there is no such session, it has expired, or its SCRAM password was changed.
  const security::Credentials* find(const NodeState& node, const std::string& token);

  /// `user` is null on a cluster without logins. Fails while too many users are active.
  Result<std::shared_ptr<Workspace>> workspace(const NodeState& node,
                                               const security::Credentials* user);

 private:
  struct Session {
    security::Credentials credentials;
    std::pair<Bytes, Bytes> stored_keys;  // of the user's SCRAM credentials at the login
    Instant begun, used;
  };
  struct Active {
    std::optional<security::Credentials> credentials;
    std::shared_ptr<const security::TlsContext> tls;
    std::shared_ptr<Workspace> workspace;
    Instant used;
  };

  Result<client::ClientOptions> options_for(const NodeState& node,
                                            const security::Credentials* user) const;
  runtime::Task<> release_idle();
  bool has_expired(const Session& session) const;

  runtime::Shard& shard_;
  runtime::Network& network_;
  const config::ServerConfig& config_;
  std::string listener_;
  std::map<std::string, Session> sessions_;
  std::vector<Active> active_;
  runtime::Canceller releasing_;
  runtime::TaskGroup tasks_;
};

/// Whether an ACL that applies to the user names a host. Brokers see the console's requests come
/// from a broker's address, so they could not apply such an ACL to the browser's.
bool depends_on_address(const config::ServerConfig& config, const metadata::Image& image,
                        const std::string& user);

}  // namespace cairn::console
