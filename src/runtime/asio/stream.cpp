// SPDX-License-Identifier: Apache-2.0
#include "stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <boost/asio/redirect_error.hpp>
#include <fcntl.h>
#include <limits.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include "system_region.hpp"

namespace cairn::runtime::asio {
namespace {

constexpr std::size_t gather_limit = std::min(IOV_MAX, 256);
constexpr std::size_t largest_sendfile = std::size_t{1} << 20;  // other tasks run in between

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
[[gnu::noinline]] int write_at_once(int socket, Remaining& remaining, std::uint64_t& sent,
                                    int flags = 0) {
  flags |= MSG_NOSIGNAL;
  std::array<iovec, gather_limit> batch;
  while (!remaining.empty()) {
    msghdr message{};
    message.msg_iov = batch.data();
    message.msg_iovlen = remaining.gather(batch);
    const ssize_t n = message.msg_iovlen == 1
                          ? ::send(socket, batch[0].iov_base, batch[0].iov_len, flags)
                          : ::sendmsg(socket, &message, flags);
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

void close_on_exec(int descriptor) { ::fcntl(descriptor, F_SETFD, FD_CLOEXEC); }

struct TcpStream::Detached : DetachedSocket {
  ~Detached() override {
    entry.reset();
    if (descriptor >= 0) ::close(descriptor);
  }

  int descriptor = -1;
  std::unique_ptr<AcceptedSockets::Entry> entry;
  Tcp protocol = Tcp::v4();
  Endpoint peer, local;
};

TcpStream::TcpStream(Socket socket, std::shared_ptr<AcceptedSockets> accepted_by)
    : socket_(std::move(socket)) {
  if (accepted_by) {
    entry_ =
        std::make_unique<AcceptedSockets::Entry>(std::move(accepted_by), socket_.native_handle());
  }
  boost::system::error_code error;  // a peer that is gone already shows at the first read
  close_on_exec(socket_.native_handle());
  socket_.set_option(Tcp::no_delay(true), error);
  // A peer that vanished without a word is found out, even where idle connections stay for ever.
  socket_.set_option(Socket::keep_alive(true), error);
  socket_.non_blocking(true, error);
  if (const auto address = socket_.remote_endpoint(error); !error) peer_ = to_endpoint(address);
  if (const auto address = socket_.local_endpoint(error); !error) local_ = to_endpoint(address);
}

TcpStream::TcpStream(Context& context, DetachedSocket& detached) : socket_(context.get_executor()) {
  auto& from = dynamic_cast<Detached&>(detached);
  peer_ = std::move(from.peer);
  local_ = std::move(from.local);
  boost::system::error_code error;  // the first read or write reports it
  socket_.assign(from.protocol, from.descriptor, error);
  if (error) return;
  from.descriptor = -1;
  entry_ = std::move(from.entry);
}

std::unique_ptr<DetachedSocket> TcpStream::depart() {
  boost::system::error_code ignored;
  auto detached = std::make_unique<Detached>();
  detached->protocol = socket_.local_endpoint(ignored).protocol();
  detached->descriptor = socket_.release(ignored);
  detached->entry = std::move(entry_);
  detached->peer = peer_;
  detached->local = local_;
  return detached;
}

/// async_read_some would read when it is called, a whole turn before the connection is served. A
/// pipelining client's requests would then come in smaller groups, each with a write of its own.
Task<Result<std::size_t>> TcpStream::read_some(MutableBytes into) {
  if (co_await cancelled()) co_return stopped();
  for (;;) {
    if (!readable_) {
      CO_TRY(co_await wait_readable());
    }
    readable_ = false;
    const ssize_t size = ::recv(socket_.native_handle(), into.data(), into.size(), 0);
    if (size >= 0) co_return static_cast<std::size_t>(size);
    if (errno != EAGAIN && errno != EINTR) co_return broken();
  }
}

Task<Result<>> TcpStream::wait_readable() {
  if (co_await cancelled()) co_return stopped();
  if (readable_) co_return Result<>{};
  interrupted_ = false;
  boost::system::error_code error;
  co_await socket_.async_wait(Socket::wait_read, boost::asio::redirect_error(use_task, error));
  if (co_await cancelled()) co_return stopped();
  if (!socket_.is_open()) co_return broken();
  if (interrupted_) co_return fail(ErrorCode::network_exception, Cause::interrupted);
  if (error) co_return broken();
  readable_ = true;
  co_return Result<>{};
}

void TcpStream::interrupt_read() {
  interrupted_ = true;
  boost::system::error_code ignored;
  socket_.cancel(ignored);
}

Task<Result<>> TcpStream::write(std::span<const BytesView> parts) { return send(parts, 0); }

Task<Result<>> TcpStream::send(std::span<const BytesView> parts, int flags) {
  Remaining remaining(parts);
  for (;;) {
    const int stopped_by = write_at_once(socket_.native_handle(), remaining, sent_, flags);
    if (stopped_by == 0) co_return Result<>{};
    if (stopped_by != EAGAIN) co_return broken();
    CO_TRY(co_await wait_writable());
  }
}

Task<Result<>> TcpStream::wait_writable() {
  if (co_await cancelled()) co_return stopped();
  boost::system::error_code error;
  co_await socket_.async_wait(Socket::wait_write, boost::asio::redirect_error(use_task, error));
  // interrupt_read() aborts this wait too; the next attempt to write tells whether it may go on.
  if (error && error != boost::asio::error::operation_aborted) co_return broken();
  co_return Result<>{};
}

/// sendfile would wait for the disk on this thread, so the page cache is checked before each call.
/// It has no MSG_NOSIGNAL: prepare_process() ignores SIGPIPE.
Task<Result<std::size_t>> TcpStream::write_cached(std::span<const BytesView> before,
                                                  const FileRegion& region) {
  CO_TRY(co_await send(before, MSG_MORE));
  const auto* file = dynamic_cast<const SystemRegion*>(&region);
  std::size_t done = 0;
  while (file != nullptr && done < file->size()) {
    const std::size_t piece = std::min(file->size() - done, largest_sendfile);
    if (!is_in_page_cache(file->descriptor(), file->offset() + done, piece)) break;
    auto from = static_cast<off_t>(file->offset() + done);
    const ssize_t n = ::sendfile(socket_.native_handle(), file->descriptor(), &from, piece);
    // After any other error the caller's read or write finds out which side has failed.
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) break;
    const auto taken = static_cast<std::size_t>(std::max<ssize_t>(n, 0));
    done += taken;
    sent_ += taken;
    if (taken < piece) {
      CO_TRY(co_await wait_writable());
    } else if (done < file->size()) {
      co_await let_others();
    }
  }
  co_return done;
}

void TcpStream::close_after(BytesView farewell) {
  Remaining remaining({&farewell, 1});
  write_at_once(socket_.native_handle(), remaining, sent_);
  close();
}

void TcpStream::close() {
  entry_.reset();
  readable_ = false;
  boost::system::error_code ignored;
  socket_.shutdown(Socket::shutdown_both, ignored);
  socket_.close(ignored);
}

}  // namespace cairn::runtime::asio
