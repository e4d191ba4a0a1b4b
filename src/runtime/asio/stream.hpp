// SPDX-License-Identifier: Apache-2.0
// A TCP connection on an Asio socket. Writes go straight to the socket with one gathered call and
// wait only when the kernel takes no more. Owner: whoever connected or accepted it.
#pragma once

#include <array>

#include <boost/asio/ip/tcp.hpp>

#include <cairn/runtime/network.hpp>

namespace cairn::runtime::asio {

using Tcp = boost::asio::ip::tcp;
using Socket = boost::asio::basic_stream_socket<Tcp, Executor>;

Endpoint to_endpoint(const Tcp::endpoint& address);

/// Asio opens sockets without this flag, and a child process must not keep them open.
void close_on_exec(int descriptor);

class TcpStream : public Stream {
 public:
  explicit TcpStream(Socket socket);
  /// Continues a stream that another shard has detached.
  TcpStream(Context& context, DetachedSocket& detached);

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
  struct Detached;

  /// wait_readable() reads into this buffer: Asio's async_wait would cost an epoll_ctl each time.
  struct ReadAhead {
    std::array<std::byte, 1024> bytes;
    std::size_t begin = 0, end = 0;

    bool empty() const { return begin == end; }
  };

  /// Asio reports the end of the input only once, and a later read would wait for ever.
  enum class Input : unsigned char { open, ended, failed };

  Task<Result<std::size_t>> receive(MutableBytes into);
  std::size_t take_read_ahead(MutableBytes into);

  Socket socket_;
  Endpoint peer_;
  Endpoint local_;
  std::uint64_t sent_ = 0;
  Input input_ = Input::open;
  bool interrupted_ = false;
  ReadAhead ahead_;
};

}  // namespace cairn::runtime::asio
