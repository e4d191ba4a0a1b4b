// SPDX-License-Identifier: Apache-2.0
#include "stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/redirect_error.hpp>
#include <limits.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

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
    const ssize_t n = ::sendmsg(socket, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (n >= 0) {
      remaining.advance(static_cast<std::size_t>(n));
      sent += static_cast<std::uint64_t>(n);
    } else if (errno != EINTR) {
      return errno;
    }
  }
  return 0;
}

}  // namespace

Endpoint to_endpoint(const Tcp::endpoint& address) {
  auto ip = address.address();
  if (ip.is_v6() && ip.to_v6().is_v4_mapped()) {
    ip = boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, ip.to_v6());
  }
  return {ip.to_string(), address.port()};
}

TcpStream::TcpStream(Socket socket) : socket_(std::move(socket)) {
  boost::system::error_code ignored;  // a peer that is gone already shows at the first read
  socket_.set_option(Tcp::no_delay(true), ignored);
  // A peer that vanished without a word is found out, even where idle connections stay for ever.
  socket_.set_option(boost::asio::socket_base::keep_alive(true), ignored);
  socket_.non_blocking(true, ignored);
  const auto remote = socket_.remote_endpoint(ignored);
  if (!ignored) peer_ = to_endpoint(remote);
  const auto here = socket_.local_endpoint(ignored);
  if (!ignored) local_ = to_endpoint(here);
}

Task<Result<std::size_t>> TcpStream::read_some(MutableBytes into) {
  if (co_await cancelled()) co_return stopped();
  interrupted_ = false;
  if (std::exchange(readable_, false)) {  // else a turn of the loop would only say so again
    const ssize_t n = ::recv(socket_.native_handle(), into.data(), into.size(), MSG_DONTWAIT);
    if (n >= 0) co_return static_cast<std::size_t>(n);
    if (errno != EAGAIN && errno != EINTR) co_return broken();
  }
  boost::system::error_code error;
  const std::size_t read = co_await socket_.async_read_some(
      boost::asio::buffer(into.data(), into.size()), boost::asio::redirect_error(use_task, error));
  if (!error) co_return read;
  if (error == boost::asio::error::eof) co_return std::size_t{0};
  if (error == boost::asio::error::operation_aborted && interrupted_) {
    co_return fail(ErrorCode::network_exception, Cause::interrupted);
  }
  co_return broken();
}

Task<Result<>> TcpStream::wait_readable() {
  if (co_await cancelled()) co_return stopped();
  boost::system::error_code error;
  co_await socket_.async_wait(Socket::wait_read, boost::asio::redirect_error(use_task, error));
  if (error) co_return broken();
  readable_ = true;
  co_return Result<>{};
}

void TcpStream::interrupt_read() {
  interrupted_ = true;
  boost::system::error_code ignored;
  socket_.cancel(ignored);
}

Task<Result<>> TcpStream::write(std::span<const BytesView> parts) {
  Remaining remaining(parts);
  while (const int stopped_by = write_at_once(socket_.native_handle(), remaining, sent_)) {
    if (stopped_by != EAGAIN) co_return broken();
    if (co_await cancelled()) co_return stopped();
    boost::system::error_code error;
    co_await socket_.async_wait(Socket::wait_write, boost::asio::redirect_error(use_task, error));
    // interrupt_read() ends this wait too: then just go on.
    if (error && (error != boost::asio::error::operation_aborted || !socket_.is_open())) {
      co_return broken();
    }
  }
  co_return Result<>{};
}

DepartedSocket::~DepartedSocket() {
  if (handle >= 0) ::close(handle);
}

std::unique_ptr<Departed> TcpStream::depart() {
  boost::system::error_code ignored;  // a peer that is gone already shows at the first read
  const auto here = socket_.local_endpoint(ignored);
  return std::make_unique<DepartedSocket>(here.protocol(), socket_.release(ignored));
}

void TcpStream::close_after(BytesView farewell) {
  Remaining remaining({&farewell, 1});
  write_at_once(socket_.native_handle(), remaining, sent_);
  close();
}

void TcpStream::close() {
  boost::system::error_code ignored;
  socket_.shutdown(Socket::shutdown_both, ignored);
  socket_.close(ignored);
}

}  // namespace cairn::runtime::asio
