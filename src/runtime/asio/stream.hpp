// SPDX-License-Identifier: Apache-2.0
// A TCP connection on an Asio socket. Reads wait through Asio and then take all that has arrived.
// Writes go straight to the socket with one gathered call, and wait only when the kernel takes no
// more. Owner: the caller of connect or accept.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <cairn/runtime/network.hpp>

#include "accepted_sockets.hpp"

namespace cairn::runtime::asio {

using Tcp = boost::asio::ip::tcp;
using Socket = boost::asio::basic_stream_socket<Tcp, Executor>;

Endpoint to_endpoint(const Tcp::endpoint& address);

/// Asio opens sockets without this flag, and a child process must not keep them open.
void close_on_exec(int descriptor);

class TcpStream : public Stream {
 public:
  /// Lists itself in `accepted_by` unless that is null.
  explicit TcpStream(Socket socket, std::shared_ptr<AcceptedSockets> accepted_by = nullptr);
  /// Continues a stream that another shard has detached.
  TcpStream(Context& context, DetachedSocket& detached);

  std::unique_ptr<DetachedSocket> depart() override;
  Task<Result<std::size_t>> read_some(MutableBytes into) override;
  Task<Result<>> wait_readable() override;
  void interrupt_read() override;
  Task<Result<>> write(std::span<const BytesView> parts) override;
  bool sends_files() const override { return true; }
  Task<Result<std::size_t>> write_cached(std::span<const BytesView> before,
                                         const FileRegion& region) override;
  std::uint64_t sent() const override { return sent_; }
  void close() override;
  void close_after(BytesView farewell) override;
  Endpoint peer() const override { return peer_; }
  Endpoint local() const override { return local_; }

 private:
  struct Detached;

  Task<Result<>> send(std::span<const BytesView> parts, int flags);
  Task<Result<>> wait_writable();

  Socket socket_;
  std::unique_ptr<AcceptedSockets::Entry> entry_;  // destroyed before the socket closes
  Endpoint peer_;
  Endpoint local_;
  std::uint64_t sent_ = 0;
  bool readable_ = false;  // a wait has ended, and no read has followed
  bool interrupted_ = false;
};

}  // namespace cairn::runtime::asio
