// SPDX-License-Identifier: Apache-2.0
#include "stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <limits.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>

namespace cairn::runtime::asio {
namespace {

constexpr std::size_t gather_limit = std::min(IOV_MAX, 256);

std::unexpected<Error> broken() {
  return fail(ErrorCode::network_exception, "the connection was closed or reset");
}

std::unexpected<Error> stopped() {
  return fail(ErrorCode::network_exception, "the task was cancelled");
}

/// What is left of a gathered write.
class Remaining {
 public:
  explicit Remaining(std::span<const BytesView> parts) : parts_(parts) { advance(0); }

  bool empty() const { return parts_.empty(); }
  /// Fills `batch` with the next pieces; how many.
  std::size_t gather(std::span<iovec> batch) const {
    const std::size_t count = std::min(batch.size(), parts_.size());
    for (std::size_t i = 0; i < count; ++i) {
      const BytesView part = parts_[i].subspan(i == 0 ? skip_ : 0);
      batch[i] = {const_cast<std::byte*>(part.data()), part.size()};
    }
    return count;
  }
  void advance(std::size_t written) {
    while (!parts_.empty() && written >= parts_.front().size() - skip_) {
      written -= parts_.front().size() - skip_;
      skip_ = 0;
      parts_ = parts_.subspan(1);
    }
    skip_ += written;
  }

 private:
  std::span<const BytesView> parts_;
  std::size_t skip_ = 0;  // bytes of the first part that are written
};

/// Writes what the socket takes at once, and counts it. 0 if that was everything, else the errno
/// that ended it. Not inlined: the array would lie in the frame of each task that writes.
[[gnu::noinline]] int write_at_once(int socket, Remaining& remaining, std::uint64_t& sent) {
  std::array<iovec, gather_limit> batch;
  while (!remaining.empty()) {
    msghdr message{};
    message.msg_iov = batch.data();
    message.msg_iovlen = remaining.gather(batch);
    const ssize_t n = message.msg_iovlen == 1
                          ? ::send(socket, batch[0].iov_base, batch[0].iov_len, MSG_NOSIGNAL)
                          : ::sendmsg(socket, &message, MSG_NOSIGNAL);
    if (n >= 0) {
      remaining.advance(static_cast<std::size_t>(n));
      sent += static_cast<std::uint64_t>(n);
    } else if (errno != EINTR) {
      return errno;
    }
  }
  return 0;
}

/// `name` is getsockname or getpeername.
template <class Name>
Endpoint endpoint_by(Name name, int socket) {
  Tcp::endpoint address;
  auto size = static_cast<socklen_t>(address.capacity());
  return name(socket, address.data(), &size) == 0 ? to_endpoint(address) : Endpoint{};
}

}  // namespace

Endpoint to_endpoint(const Tcp::endpoint& address) {
  auto ip = address.address();
  if (ip.is_v6() && ip.to_v6().is_v4_mapped()) {
    ip = boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, ip.to_v6());
  }
  return {ip.to_string(), address.port()};
}

Endpoint local_endpoint(int socket) { return endpoint_by(::getsockname, socket); }

void set_option(int socket, int level, int option, int value) {
  ::setsockopt(socket, level, option, &value, sizeof value);
}

/// A peer that is gone already shows at the first read.
TcpStream::TcpStream(Poller& poller, Descriptor socket)
    : socket_(poller, std::move(socket)),
      peer_(endpoint_by(::getpeername, socket_.number())),
      local_(local_endpoint(socket_.number())) {
  set_option(socket_.number(), IPPROTO_TCP, TCP_NODELAY, 1);
  // A peer that vanished without a word is found out, even where idle connections stay for ever.
  set_option(socket_.number(), SOL_SOCKET, SO_KEEPALIVE, 1);
}

Task<Result<std::size_t>> TcpStream::read_some(MutableBytes into) {
  if (co_await cancelled()) co_return stopped();
  interrupted_ = false;
  if (socket_.input() == Socket::Input::unknown) {
    co_await let_others();  // a peer that always has more must not keep the shard to itself
    CO_TRY(go_on_reading(!co_await cancelled()));
  }
  for (;;) {
    if (socket_.input() == Socket::Input::none) {
      CO_TRY(go_on_reading(co_await socket_.wait_for_input()));
    }
    const ssize_t n = ::recv(socket_.number(), into.data(), into.size(), 0);
    if (n >= 0) {
      socket_.note_read(static_cast<std::size_t>(n), into.size());
      co_return static_cast<std::size_t>(n);
    }
    if (errno != EAGAIN) co_return broken();
    socket_.note_nothing_to_read();
  }
}

Task<Result<>> TcpStream::wait_readable() {
  if (co_await cancelled()) co_return stopped();
  interrupted_ = false;
  if (socket_.input() == Socket::Input::unknown) {
    char next = 0;
    if (::recv(socket_.number(), &next, 1, MSG_PEEK) < 0) {
      if (errno != EAGAIN) co_return broken();
      socket_.note_nothing_to_read();
    }
  }
  if (socket_.input() != Socket::Input::none) co_return Result<>{};
  co_return go_on_reading(co_await socket_.wait_for_input());
}

/// After a wait of the reader.
Result<> TcpStream::go_on_reading(bool woken) const {
  if (!woken) return broken();
  if (interrupted_) return fail(ErrorCode::network_exception, Cause::interrupted);
  return {};
}

void TcpStream::interrupt_read() {
  interrupted_ = true;
  socket_.wake_reader();
}

Task<Result<>> TcpStream::write(std::span<const BytesView> parts) {
  Remaining remaining(parts);
  while (const int stopped_by = write_at_once(socket_.number(), remaining, sent_)) {
    if (stopped_by != EAGAIN) co_return broken();
    if (co_await cancelled()) co_return stopped();
    if (!co_await socket_.wait_for_room()) co_return broken();
  }
  co_return Result<>{};
}

std::unique_ptr<DetachedSocket> TcpStream::depart() {
  return std::make_unique<DetachedTcpSocket>(socket_.release());
}

void TcpStream::close_after(BytesView farewell) {
  Remaining remaining({&farewell, 1});
  write_at_once(socket_.number(), remaining, sent_);
  close();
}

void TcpStream::close() {
  const Descriptor closing = socket_.release();
  if (closing.is_open()) ::shutdown(closing.number(), SHUT_RDWR);
}

}  // namespace cairn::runtime::asio
