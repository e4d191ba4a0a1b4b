// SPDX-License-Identifier: Apache-2.0
// A TCP connection. Writes go straight to the socket with one gathered call and wait only when the
// kernel takes no more. Owner: whoever connected or accepted it.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <cairn/runtime/network.hpp>
#include <cairn/runtime/use_task.hpp>

namespace cairn::runtime::asio {

using Tcp = boost::asio::ip::tcp;
using Socket = boost::asio::basic_stream_socket<Tcp, Executor>;

Endpoint to_endpoint(const Tcp::endpoint& address);

/// A descriptor without an owner.
struct DepartedSocket : Departed {
  DepartedSocket(Tcp protocol, int handle) : protocol(protocol), handle(handle) {}
  ~DepartedSocket() override;

  Tcp protocol;
  int handle;  // -1: taken over
};

class TcpStream : public Stream {
 public:
  explicit TcpStream(Socket socket);

  std::unique_ptr<Departed> depart() override;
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
  Socket socket_;
  Endpoint peer_;
  Endpoint local_;
  std::uint64_t sent_ = 0;
  bool interrupted_ = false;
  bool readable_ = false;  // as wait_readable() found it
};

}  // namespace cairn::runtime::asio
