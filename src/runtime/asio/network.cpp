// SPDX-License-Identifier: Apache-2.0
#include <cerrno>
#include <cstring>

#include <sys/socket.h>

#include <cairn/runtime/asio.hpp>

#include "clock.hpp"
#include "lookups.hpp"
#include "stream.hpp"

namespace cairn::runtime::asio {
namespace {

constexpr std::chrono::milliseconds accept_pause(100);
constexpr int socket_flags = SOCK_NONBLOCK | SOCK_CLOEXEC;

Descriptor open_socket(const Tcp::endpoint& address) {
  return Descriptor(::socket(address.protocol().family(), SOCK_STREAM | socket_flags, 0));
}

void set_buffers(int socket, const SocketOptions& options) {
  if (options.send_buffer > 0) set_option(socket, SOL_SOCKET, SO_SNDBUF, options.send_buffer);
  if (options.receive_buffer > 0) set_option(socket, SOL_SOCKET, SO_RCVBUF, options.receive_buffer);
}

class TcpListener : public Listener {
 public:
  TcpListener(Poller& poller, Clock& clock, Descriptor bound, SocketOptions options)
      : poller_(poller),
        clock_(clock),
        socket_(poller, std::move(bound)),
        options_(options),
        local_(local_endpoint(socket_.number())) {}

  Result<> open() override {
    if (::listen(socket_.number(), options_.backlog) == 0) return {};
    return fail(ErrorCode::network_exception, "the port is in use");
  }

  Task<Result<std::unique_ptr<Stream>>> accept() override {
    co_await let_others();  // a flood of connections must not keep the shard to itself
    while (socket_.is_open() && !co_await cancelled()) {
      Descriptor accepted(::accept4(socket_.number(), nullptr, nullptr, socket_flags));
      if (accepted.is_open()) {
        set_buffers(accepted.number(), options_);
        co_return std::make_unique<TcpStream>(poller_, std::move(accepted));
      }
      const int error = errno;
      if (error == ECONNABORTED || error == EPROTO) continue;  // the peer has given up
      if (error == EAGAIN) {
        if (co_await socket_.wait_for_input()) continue;
      } else {
        // A lack of descriptors, or a fault of the connection that was next (see accept(2)).
        logging::warn("cannot accept connections at {}: {}", to_string(local_),
                      std::strerror(error));
      }
      if (socket_.is_open()) co_await clock_.sleep_for(accept_pause);
    }
    co_return fail(ErrorCode::network_exception, "the listener was closed");
  }

  Endpoint local() const override { return local_; }
  void close() override { socket_.release(); }

 private:
  Poller& poller_;
  Clock& clock_;
  Socket socket_;
  SocketOptions options_;
  Endpoint local_;
};

/// The addresses of a host, those of IPv4 first: as in Java, who listens at localhost listens at
/// 127.0.0.1, whatever else has that name.
Task<Result<std::vector<Tcp::endpoint>>> resolve(Lookups& lookups, Endpoint endpoint) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(endpoint.host, error);
  std::vector<Tcp::endpoint> found;
  if (!error) {
    found.emplace_back(address, endpoint.port);
    co_return found;
  }
  const std::vector<std::string> addresses = co_await lookups.addresses(endpoint.host);
  for (const bool wants_v4 : {true, false}) {
    for (const std::string& one : addresses) {
      const auto each = boost::asio::ip::make_address(one);
      if (each.is_v4() == wants_v4) found.emplace_back(each, endpoint.port);
    }
  }
  if (found.empty()) co_return fail(ErrorCode::network_exception, "the host name is not known");
  co_return found;
}

/// To Java, and so in the files of people, 0.0.0.0 means all addresses of both families, too.
bool is_every_address(std::string_view host) { return host.empty() || host == "0.0.0.0"; }

Result<Descriptor> bind_to(const Tcp::endpoint& address, const SocketOptions& options) {
  Descriptor socket = open_socket(address);
  if (!socket.is_open()) {
    return fail(ErrorCode::network_exception, "the address family is not supported");
  }
  set_option(socket.number(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.address().is_v6()) {
    // All addresses means both families; ::1 means what it says.
    set_option(socket.number(), IPPROTO_IPV6, IPV6_V6ONLY, !address.address().is_unspecified());
  }
  set_buffers(socket.number(), options);  // before the window is negotiated
  if (::bind(socket.number(), address.data(), static_cast<socklen_t>(address.size())) == 0) {
    return socket;
  }
  if (errno == EADDRINUSE) return fail(ErrorCode::network_exception, "the port is in use");
  if (errno == EACCES) return fail(ErrorCode::network_exception, "permission denied for the port");
  return fail(ErrorCode::network_exception, "the address is not one of this machine");
}

/// Else the errno.
Task<std::expected<Descriptor, int>> connect_to(Poller& poller, Tcp::endpoint address) {
  Socket socket(poller, open_socket(address));
  if (!socket.is_open()) co_return std::unexpected(errno);
  if (::connect(socket.number(), address.data(), static_cast<socklen_t>(address.size())) != 0 &&
      errno != EINPROGRESS) {
    co_return std::unexpected(errno);
  }
  if (!co_await socket.wait_for_room()) co_return std::unexpected(ECANCELED);
  int error = 0;
  socklen_t size = sizeof error;
  if (::getsockopt(socket.number(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error != 0) co_return std::unexpected(error);
  co_return socket.release();
}

}  // namespace

Network::Network(Context& context) : Network(context, look_up) {}
Network::Network(Context& context, LookUp look_up)
    : poller_(Poller::of(context)),
      clock_(clock_of(context)),
      lookups_(std::make_unique<Lookups>(context, std::move(look_up))) {}
Network::~Network() = default;

Task<Result<std::unique_ptr<Listener>>> Network::bind(Endpoint at) {
  if (is_every_address(at.host)) {
    auto both = bind_to({boost::asio::ip::address_v6::any(), at.port}, options_);
    if (both) co_return std::make_unique<TcpListener>(poller_, clock_, *std::move(both), options_);
    at.host = "0.0.0.0";  // a machine without IPv6; a taken port fails again
  }
  CO_TRY(const std::vector<Tcp::endpoint> addresses, co_await resolve(*lookups_, at));
  CO_TRY(Descriptor bound, bind_to(addresses.front(), options_));
  co_return std::make_unique<TcpListener>(poller_, clock_, std::move(bound), options_);
}

Task<Result<std::unique_ptr<Stream>>> Network::connect(Endpoint to) {
  if (co_await cancelled()) {
    co_return fail(ErrorCode::network_exception, "the task was cancelled");
  }
  CO_TRY(const std::vector<Tcp::endpoint> addresses, co_await resolve(*lookups_, to));
  bool refused = true;
  std::size_t& next = next_address_[to.host];
  const std::size_t first = next;
  for (std::size_t at = first; at < first + addresses.size(); ++at) {
    if (co_await cancelled()) break;
    auto connected = co_await connect_to(poller_, addresses[at % addresses.size()]);
    if (connected) co_return std::make_unique<TcpStream>(poller_, *std::move(connected));
    next = at + 1;  // one that is silent uses up the caller's patience, but only once
    refused = refused && connected.error() == ECONNREFUSED;
  }
  if (refused) co_return fail(ErrorCode::network_exception, Cause::refused);
  co_return fail(ErrorCode::network_exception, "the node does not answer at this address");
}

std::unique_ptr<Stream> Network::receive(std::unique_ptr<DetachedSocket> connection) {
  auto& departed = dynamic_cast<DetachedTcpSocket&>(*connection);
  return std::make_unique<TcpStream>(poller_, std::move(departed.descriptor));
}

Task<std::vector<std::string>> Network::addresses(std::string host) {
  std::vector<std::string> found;
  const auto endpoints = co_await resolve(*lookups_, {std::move(host), 0});
  if (!endpoints) co_return found;
  for (const Tcp::endpoint& endpoint : *endpoints) found.push_back(to_endpoint(endpoint).host);
  co_return found;
}

}  // namespace cairn::runtime::asio
