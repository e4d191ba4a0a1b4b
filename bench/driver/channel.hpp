// SPDX-License-Identifier: Apache-2.0
// A lane's non-blocking socket, in plaintext or with TLS. OpenSSL writes one TLS record at a time,
// as in real clients. Certificates are not verified. Any error ends the program.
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
  /// Connects to `plain`, or with TLS to `secure` ("host:port") if that is not empty.
  static Channel to(const HostPort& plain, const std::string& secure);

  int number() const { return socket_.number(); }
  /// Returns the number of bytes transferred, or nullopt if the call would block.
  std::optional<std::size_t> send(BytesView bytes);
  std::optional<std::size_t> receive(MutableBytes into);
  /// Whether receive() has buffered data even though the socket is empty.
  bool holds_more() const;

 private:
  Descriptor socket_;
  std::shared_ptr<ssl_st> tls_;
};

}  // namespace cairn::bench
