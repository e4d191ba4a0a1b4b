// SPDX-License-Identifier: Apache-2.0
// A TCP connection. Writes go straight to the socket with one gathered call and wait only when the
// kernel takes no more. Owner: whoever connected or accepted it.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <cairn/runtime/network.hpp>

#include "socket.hpp"

namespace cairn::runtime::asio {

using Tcp = boost::asio::ip::tcp;

Endpoint to_endpoint(const Tcp::endpoint& address);
/// Empty if the system does not know it any more.
Endpoint local_endpoint(int socket);

/// The kernel takes what it can give: a value that it cannot is no reason to refuse a connection.
void set_option(int socket, int level, int option, int value);

struct DetachedTcpSocket : DetachedSocket {
  explicit DetachedTcpSocket(Descriptor of) : descriptor(std::move(of)) {}

  Descriptor descriptor;
};

class TcpStream : public Stream {
 public:
  /// REQUIRES: the socket does not block.
  TcpStream(Poller& poller, Descriptor socket);

  std::unique_ptr<DetachedSocket> depart() override;
  Task<Result<std::size_t>> read_some(MutableBytes into) override;
  Task<Result<>> wait_readable() override;
  void interrupt_read() override;
  Task<Result<>> write(std::span<const BytesView> parts) override;
  std::uint64_t sent() const override { return sent_; }
  void close() override;
  void close_after(BytesView farewell) override;
  Endpoint peer() const override { return peer_; }
  Endpoint local() const override { return local_; }

 private:
  Result<> go_on_reading(bool woken) const;

  Socket socket_;
  Endpoint peer_;
  Endpoint local_;
  std::uint64_t sent_ = 0;
  bool interrupted_ = false;
};

}  // namespace cairn::runtime::asio
