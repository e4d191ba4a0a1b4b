// SPDX-License-Identifier: Apache-2.0
#include "sessions.hpp"

#include <cairn/metadata/authorizer.hpp>

namespace cairn::console {
namespace {

using runtime::Task;
using security::Credentials;
using security::Mechanism;

constexpr std::size_t most_sessions = 1'000, most_workspaces = 16;
constexpr std::chrono::hours longest_session(8), longest_idle_session(1);
constexpr std::chrono::minutes longest_idle_workspace(2);

Bytes stored_key_of(const metadata::Image& image, const std::string& user, Mechanism mechanism) {
  if (mechanism != Mechanism::scram_sha_256 && mechanism != Mechanism::scram_sha_512) return {};
  const auto number = static_cast<std::int8_t>(mechanism == Mechanism::scram_sha_256 ? 1 : 2);
  const auto* const credential = image.scram.find(metadata::ScramKey{number, user});
  return credential == nullptr ? Bytes() : credential->stored_key;
}

/// PLAIN accepts the password of a SCRAM credential too, so a session depends on both kinds.
std::pair<Bytes, Bytes> stored_keys_of(const metadata::Image& image, const std::string& user) {
  return {stored_key_of(image, user, Mechanism::scram_sha_256),
          stored_key_of(image, user, Mechanism::scram_sha_512)};
}

/// One attempt with the right mechanism, so that a good login counts no failed one.
std::optional<Mechanism> choose_mechanism(const NodeState& node, const std::string& user) {
  std::optional<Mechanism> fallback;
  for (const Mechanism mechanism : node.mechanisms) {
    if (!stored_key_of(*node.image, user, mechanism).empty()) return mechanism;
    const bool takes_password =
        mechanism != Mechanism::oauthbearer && mechanism != Mechanism::gssapi;
    if (mechanism == Mechanism::plain || (takes_password && !fallback)) fallback = mechanism;
  }
  return fallback;
}

std::string new_token() {
  std::string token;
  const Bytes random = security::random_bytes(32);
  for (const std::byte byte : random) token += fmt::format("{:02x}", static_cast<unsigned>(byte));
  return token;
}

}  // namespace

bool depends_on_address(const config::ServerConfig& config, const metadata::Image& image,
                        const std::string& user) {
  const std::string principal = "User:" + user;
  if (!config.authorizer.enabled || metadata::is_super_user(config.authorizer, principal))
    return false;
  for (const auto& [id, acl] : image.acls) {
    if (acl.host != "*" && (acl.principal == principal || acl.principal == metadata::everybody))
      return true;
  }
  return false;
}

Sessions::Sessions(runtime::Shard& shard, runtime::Network& network,
                   const config::ServerConfig& config, std::string listener)
    : shard_(shard),
      network_(network),
      config_(config),
      listener_(std::move(listener)),
      tasks_(shard.context()) {}

Task<> Sessions::stop() {
  tasks_.cancel();
  co_await tasks_.join();
  const std::vector<Active> all = std::exchange(active_, {});
  for (const Active& one : all) co_await one.workspace->stop();
}

Result<client::ClientOptions> Sessions::options_for(const NodeState& node,
                                                    const Credentials* user) const {
  const metadata::Broker* const self = node.image->broker(config_.node_id);
  const metadata::Endpoint* const address = self == nullptr ? nullptr : self->endpoint(listener_);
  if (address == nullptr)
    return fail(ErrorCode::broker_not_available, "this broker is not registered");
  client::ClientOptions options;
  options.bootstrap = {{address->host, address->port}};
  options.client_id = client_id;
  options.request_timeout = std::chrono::seconds(5);
  options.api_timeout = std::chrono::seconds(8);
  options.security.tls = node.tls;
  if (user != nullptr) options.security.login = *user;
  return options;
}

Task<Result<std::string>> Sessions::log_in(const NodeState& node, Credentials credentials) {
  const auto mechanism = choose_mechanism(node, credentials.user);
  if (!mechanism)
    co_return fail(ErrorCode::unsupported_sasl_mechanism,
                   "the console's listener enables neither PLAIN nor SCRAM");
  credentials.mechanism = *mechanism;
  CO_TRY(const client::ClientOptions options, options_for(node, &credentials));
  transport::SecureNetwork network(shard_, network_, options.security);
  transport::PeerOptions named;
  named.client_id = client_id;
  transport::Peer peer(shard_, network, options.bootstrap.front(), named);
  const Result<> connected = co_await peer.ready(shard_.clock().now() + options.api_timeout);
  co_await peer.stop();
  if (!connected) co_return std::unexpected(connected.error());
  if (sessions_.size() >= most_sessions) {
    sessions_.erase(
        std::ranges::min_element(sessions_, {}, [](const auto& one) { return one.second.used; }));
  }
  const std::string token = new_token();
  const Instant now = shard_.clock().now();
  auto stored_keys = stored_keys_of(*node.image, credentials.user);
  sessions_[token] = {std::move(credentials), std::move(stored_keys), now, now};
  if (!releasing_.running()) tasks_.spawn(release_idle(), releasing_);
  co_return token;
}

bool Sessions::has_expired(const Session& session) const {
  const Instant now = shard_.clock().now();
  return now - session.begun > longest_session || now - session.used > longest_idle_session;
}

const Credentials* Sessions::find(const NodeState& node, const std::string& token) {
  const auto found = sessions_.find(token);
  if (found == sessions_.end()) return nullptr;
  Session& session = found->second;
  if (has_expired(session) ||
      session.stored_keys != stored_keys_of(*node.image, session.credentials.user)) {
    sessions_.erase(found);
    return nullptr;
  }
  session.used = shard_.clock().now();
  return &session.credentials;
}

Result<std::shared_ptr<Workspace>> Sessions::workspace(const NodeState& node,
                                                       const Credentials* user) {
  auto found = std::ranges::find_if(active_, [&](const Active& one) {
    if (one.tls != node.tls) return false;  // a renewed certificate needs new connections
    return user == nullptr ||
           (one.credentials->user == user->user && one.credentials->password == user->password);
  });
  if (found == active_.end()) {
    if (active_.size() >= most_workspaces) {
      return fail(ErrorCode::throttling_quota_exceeded,
                  "too many users are using this broker's console; use another broker's, or try "
                  "again in two minutes");
    }
    TRY(client::ClientOptions options, options_for(node, user));
    found = active_.insert(active_.end(),
                           {user == nullptr ? std::nullopt : std::optional(*user),
                            node.tls,
                            std::make_shared<Workspace>(shard_, network_, std::move(options)),
                            {}});
    if (!releasing_.running()) tasks_.spawn(release_idle(), releasing_);
  }
  found->used = shard_.clock().now();
  return found->workspace;
}

Task<> Sessions::release_idle() {
  while (!sessions_.empty() || !active_.empty()) {
    if (!co_await shard_.clock().sleep_for(std::chrono::seconds(15))) co_return;
    std::erase_if(sessions_, [this](const auto& one) { return has_expired(one.second); });
    std::vector<std::shared_ptr<Workspace>> idle;
    std::erase_if(active_, [&](const Active& one) {
      const bool is_idle = one.workspace.use_count() == 1 &&
                           shard_.clock().now() - one.used > longest_idle_workspace;
      if (is_idle) idle.push_back(one.workspace);
      return is_idle;
    });
    for (const auto& workspace : idle) co_await workspace->stop();
  }
}

}  // namespace cairn::console
