// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/transport/connection_host.hpp>
#include <cairn/transport/tls_stream.hpp>

#include "closed_connections.hpp"

namespace cairn::transport {

using runtime::Task;

namespace {

constexpr Duration sweep_interval = std::chrono::seconds(1);
constexpr Duration longest_handshake = std::chrono::seconds(10);
constexpr Duration between_complaints = std::chrono::seconds(10);

}  // namespace

/// A connection in its TLS handshake. It lives in the frame of its task.
struct ConnectionHost::Entering : runtime::Hook<InHost> {
  Entering(runtime::Stream& begun, Instant now) : stream(begun), since(now) {}

  runtime::Stream& stream;
  Instant since;
};

/// Counts a connection until it has logged in. It lives in the frame of its task.
class ConnectionHost::Stranger {
 public:
  Stranger(ConnectionHost& host, const std::string& address)
      : all_(host.strangers_), own_(all_.try_emplace(address).first) {
    ++own_->second;
  }
  Stranger(const Stranger&) = delete;
  Stranger& operator=(const Stranger&) = delete;
  ~Stranger() {
    if (--own_->second == 0) all_.erase(own_);
  }

 private:
  std::map<std::string, std::size_t>& all_;
  std::map<std::string, std::size_t>::iterator own_;
};

/// Without this bound a host that cannot log in could take all descriptors from those that can.
bool ConnectionHost::has_room_for(const std::string& address) {
  const auto found = strangers_.find(address);
  // connections are distributed round-robin
  const std::size_t shards = std::max<std::size_t>(all_.size(), 1);
  if (found == strangers_.end() || found->second * shards < limits_.max_before_login) return true;
  record_close(shard_, event_code::connection_limit, address,
               "cairn.max.connections.before.login.per.ip is reached");
  if (const Instant now = shard_.clock().now(); now >= next_complaint_) {
    next_complaint_ = now + between_complaints;
    logging::warn(
        "refused connections latest={}: too many unauthenticated connections from this address "
        "(cairn.max.connections.before.login.per.ip)",
        address);
  }
  return false;
}

void ConnectionHost::take(ArrivingConnection connection) {
  runtime::post(shard_, [this, connection = std::move(connection)]() mutable {
    if (!std::exchange(sweeping_, true)) tasks_.spawn(sweep());
    tasks_.spawn(serve(std::move(connection)));
  });
}

Task<> ConnectionHost::serve(ArrivingConnection arriving) {
  auto stream = TlsStream::arrived(network_, std::move(arriving.stream));
  const bool is_new = arriving.session == nullptr;
  if (is_new && !has_room_for(stream->peer().host)) co_return arriving.on_end();
  auto session = is_new ? service_.open_session(stream->peer())
                        : service_.take_over(std::move(arriving.session));
  std::optional<Stranger> stranger;
  if (is_new) {
    stranger.emplace(*this, stream->peer().host);
    if (tls_ != nullptr) stream = co_await enter(std::move(stream), *session);
    if (stream == nullptr) co_return arriving.on_end();
    // it cannot change shards before the login
    session->after_login([&stranger] { stranger.reset(); });
  }
  Connection connection(shard_, tasks_, std::move(stream), std::move(session), memory_, limits_);
  connection.put(std::exchange(arriving.begun, {}));
  open_.push_back(connection);
  if (draining_) connection.drain();
  co_await connection.run();
  if (const auto shard = connection.moves_to()) {
    ArrivingConnection leaving = connection.leave();
    leaving.on_end = std::move(arriving.on_end);
    all_[static_cast<std::size_t>(*shard)]->take(std::move(leaving));
  } else {
    arriving.on_end();
  }
}

/// Runs the TLS handshake. Null if it fails, or no mapping rule gives the client a principal.
Task<std::unique_ptr<runtime::Stream>> ConnectionHost::enter(std::unique_ptr<runtime::Stream> plain,
                                                             Session& session) {
  const std::shared_ptr<const security::TlsContext> tls = tls_;
  auto secured =
      std::make_unique<TlsStream>(std::move(plain), std::make_unique<security::TlsEngine>(tls, ""));
  Entering entering(*secured, shard_.clock().now());
  entering_.push_back(entering);
  const runtime::Endpoint peer = secured->peer();
  const std::string client = to_string(peer);
  const Result<> agreed = co_await secured->shake_hands();
  if (!agreed) {
    if (secured->was_asked_for_sign()) co_return nullptr;
    if (secured->has_received()) {  // port scans and TCP health checks send nothing
      record_close(shard_, event_code::tls_handshake, peer.host, agreed.error().message());
    }
    logging::warn("closing connection client={}: TLS handshake failed: {}", client,
                  agreed.error().message());
    co_return nullptr;
  }
  if (const std::string subject = secured->peer_subject(); !subject.empty()) {
    const auto name = tls->principal_rules().name_of(subject);
    if (!name) {
      logging::warn(
          "closing connection client={}: no rule in ssl.principal.mapping.rules matches the "
          "certificate {}",
          client, subject);
      record_close(shard_, event_code::tls_handshake, peer.host,
                   "no rule in ssl.principal.mapping.rules matches the certificate " + subject);
      co_return nullptr;
    }
    session.introduce("User:" + *name);
  }
  co_return std::move(secured);
}

Task<> ConnectionHost::sweep() {
  while (co_await shard_.clock().sleep_for(sweep_interval)) {
    const Instant now = shard_.clock().now();
    for (Connection* each = open_.first(); each != nullptr; each = open_.next(*each)) {
      each->look_after(now);
    }
    for (Entering* each = entering_.first(); each != nullptr; each = entering_.next(*each)) {
      if (now - each->since > longest_handshake) each->stream.close();
    }
  }
}

void ConnectionHost::drain() {
  draining_ = true;
  for (Connection* each = open_.first(); each != nullptr; each = open_.next(*each)) each->drain();
}

void ConnectionHost::close() {
  for (Entering* each = entering_.first(); each != nullptr; each = entering_.next(*each)) {
    each->stream.close();
  }
  for (Connection* each = open_.first(); each != nullptr; each = open_.next(*each)) each->close();
  tasks_.cancel();
}

}  // namespace cairn::transport
