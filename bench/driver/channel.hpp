// SPDX-License-Identifier: Apache-2.0
// The socket of a lane that never blocks, in plain text or with TLS by OpenSSL, which writes record
// by record as clients do. It believes any certificate. Any error ends the program.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "common/socket.hpp"

struct ssl_st;

namespace cairn::bench {

class Channel {
 public:
  Channel(Descriptor socket);  // in plain text
  /// To `plain`, or with TLS to "host:port" of `secure` where that is not empty.
  static Channel to(const HostPort& plain, const std::string& secure);

  int number() const { return socket_.number(); }
  /// How many bytes; none: it would have to wait.
  std::optional<std::size_t> send(BytesView bytes);
  std::optional<std::size_t> receive(MutableBytes into);
  /// Whether receive() has more though the socket is empty.
  bool holds_more() const;

 private:
  Descriptor socket_;
  std::shared_ptr<ssl_st> tls_;
};

}  // namespace cairn::bench
