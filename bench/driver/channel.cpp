// SPDX-License-Identifier: Apache-2.0
#include "channel.hpp"

#include <cerrno>

#include <fcntl.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

namespace cairn::bench {
namespace {

void never_block(int socket) { fcntl(socket, F_SETFL, fcntl(socket, F_GETFL) | O_NONBLOCK); }

std::optional<std::size_t> moved(ssize_t count) {
  if (count > 0) return static_cast<std::size_t>(count);
  if (count < 0 && errno == EAGAIN) return std::nullopt;
  if (count == 0) errno = 0;
  give_up("the server closed a connection");
}

}  // namespace

Channel::Channel(Descriptor socket) : socket_(std::move(socket)) { never_block(number()); }

Channel Channel::to(const HostPort& plain, const std::string& secure) {
  const HostPort address = secure.empty() ? plain : parse_host_port(secure);
  Descriptor socket = connect_to(address.host, address.port);
  if (secure.empty()) return socket;
  static SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
  std::shared_ptr<SSL> tls(SSL_new(context), SSL_free);
  SSL_set_mode(tls.get(), SSL_MODE_ENABLE_PARTIAL_WRITE);
  SSL_set_fd(tls.get(), socket.number());
  if (SSL_connect(tls.get()) != 1) give_up("no TLS at " + secure);
  Channel channel(std::move(socket));
  channel.tls_ = std::move(tls);
  return channel;
}

std::optional<std::size_t> Channel::send(BytesView bytes) {
  if (!tls_) return moved(::send(number(), bytes.data(), bytes.size(), MSG_NOSIGNAL));
  return moved(SSL_write(tls_.get(), bytes.data(), static_cast<int>(bytes.size())));
}

std::optional<std::size_t> Channel::receive(MutableBytes into) {
  if (!tls_) return moved(::recv(number(), into.data(), into.size(), 0));
  std::size_t all = 0;
  while (all < into.size()) {
    const auto some =
        moved(SSL_read(tls_.get(), into.data() + all, static_cast<int>(into.size() - all)));
    if (!some) break;
    all += *some;
  }
  return all == 0 ? std::nullopt : std::optional(all);
}

bool Channel::holds_more() const { return tls_ && SSL_pending(tls_.get()) > 0; }

}  // namespace cairn::bench
