// SPDX-License-Identifier: Apache-2.0
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/redirect_error.hpp>

#include <cairn/runtime/asio.hpp>

#include "clock.hpp"
#include "lookups.hpp"
#include "stream.hpp"

namespace cairn::runtime::asio {
namespace {

using Acceptor = boost::asio::basic_socket_acceptor<Tcp, Executor>;
constexpr std::chrono::milliseconds accept_pause(100);

/// The kernel takes what it can give; a size it cannot is no reason to refuse a connection.
template <class AnySocket>
void set_buffers(AnySocket& socket, const SocketOptions& options) {
  boost::system::error_code ignored;
  if (options.send_buffer > 0) {
    socket.set_option(boost::asio::socket_base::send_buffer_size(options.send_buffer), ignored);
  }
  if (options.receive_buffer > 0) {
    socket.set_option(boost::asio::socket_base::receive_buffer_size(options.receive_buffer),
                      ignored);
  }
}

class TcpListener : public Listener {
 public:
  TcpListener(Context& context, Acceptor acceptor, SocketOptions options)
      : context_(context), acceptor_(std::move(acceptor)), options_(options) {
    boost::system::error_code ignored;
    local_ = to_endpoint(acceptor_.local_endpoint(ignored));
  }

  ~TcpListener() override { TcpListener::close(); }

  Result<> open() override {
    boost::system::error_code error;
    acceptor_.listen(options_.backlog, error);
    if (error) return fail(ErrorCode::network_exception, "the port is in use");
    return {};
  }

  Task<Result<std::unique_ptr<Stream>>> accept() override {
    while (acceptor_.is_open()) {
      if (co_await cancelled()) break;
      boost::system::error_code error;
      Socket socket = co_await acceptor_.async_accept(boost::asio::redirect_error(use_task, error));
      if (!error) {
        if (accepted_ && accepted_->is_suspended()) continue;  // which closes the socket
        set_buffers(socket, options_);
        co_return std::make_unique<TcpStream>(std::move(socket), accepted_);
      }
      if (error == boost::asio::error::operation_aborted) break;
      // A lack of descriptors, or a fault of the connection that was next (see accept(2)).
      logging::warn("cannot accept connections at {}: {}", to_string(local_), error.message());
      co_await clock_of(context_).sleep_for(accept_pause);
    }
    co_return fail(ErrorCode::network_exception, "the listener was closed");
  }

  Endpoint local() const override { return local_; }
  void close() override {
    if (accepted_) accepted_->forget_listener();
    boost::system::error_code ignored;
    acceptor_.close(ignored);
  }

  std::shared_ptr<ConnectionCloser> closer() override {
    if (accepted_) return accepted_;
    boost::system::error_code error;
    acceptor_.native_non_blocking(true, error);
    if (!error) accepted_ = std::make_shared<AcceptedSockets>(acceptor_.native_handle());
    return accepted_;
  }

 private:
  Context& context_;
  Acceptor acceptor_;
  SocketOptions options_;
  Endpoint local_;
  std::shared_ptr<AcceptedSockets> accepted_;  // null until closer() is called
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
  if (found.empty()) co_return fail(ErrorCode::network_exception, "cannot resolve the hostname");
  co_return found;
}

/// To Java, and so in the files of people, 0.0.0.0 means all addresses of both families, too.
bool is_every_address(std::string_view host) { return host.empty() || host == "0.0.0.0"; }

Result<Acceptor> bind_to(Context& context, const Tcp::endpoint& address,
                         const SocketOptions& options) {
  Acceptor acceptor(context.get_executor());
  boost::system::error_code error;
  acceptor.open(address.protocol(), error);
  if (error) return fail(ErrorCode::network_exception, "the address family is not supported");
  close_on_exec(acceptor.native_handle());
  acceptor.set_option(Acceptor::reuse_address(true), error);
  if (address.address().is_v6()) {
    // All addresses means both families; ::1 means what it says.
    const bool only = !address.address().is_unspecified();
    acceptor.set_option(boost::asio::ip::v6_only(only), error);
  }
  set_buffers(acceptor, options);  // before the window is negotiated
  acceptor.bind(address, error);
  if (error == boost::asio::error::address_in_use) {
    return fail(ErrorCode::network_exception, "the port is in use");
  }
  if (error == boost::asio::error::access_denied) {
    return fail(ErrorCode::network_exception, "permission denied for the port");
  }
  if (error)
    return fail(ErrorCode::network_exception, "the address is not assigned to this machine");
  return acceptor;
}

}  // namespace

Network::Network(Context& context) : Network(context, look_up) {}
Network::Network(Context& context, LookUp look_up)
    : context_(context), lookups_(std::make_unique<Lookups>(context, std::move(look_up))) {
  clock_of(context);  // creates Asio's reactor while there are descriptors for it
}
Network::~Network() = default;

Task<Result<std::unique_ptr<Listener>>> Network::bind(Endpoint at) {
  if (is_every_address(at.host)) {
    auto both = bind_to(context_, {boost::asio::ip::address_v6::any(), at.port}, options_);
    if (both) co_return std::make_unique<TcpListener>(context_, *std::move(both), options_);
    at.host = "0.0.0.0";  // a machine without IPv6; a taken port fails again
  }
  CO_TRY(const std::vector<Tcp::endpoint> addresses, co_await resolve(*lookups_, at));
  CO_TRY(Acceptor acceptor, bind_to(context_, addresses.front(), options_));
  co_return std::make_unique<TcpListener>(context_, std::move(acceptor), options_);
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
    Socket socket(context_.get_executor());
    boost::system::error_code error;
    co_await socket.async_connect(addresses[at % addresses.size()],
                                  boost::asio::redirect_error(use_task, error));
    if (!error) co_return std::make_unique<TcpStream>(std::move(socket));
    next = at + 1;  // one that is silent uses up the caller's patience, but only once
    refused = refused && error == boost::asio::error::connection_refused;
  }
  if (refused) co_return fail(ErrorCode::network_exception, Cause::refused);
  co_return fail(ErrorCode::network_exception, "the node is unreachable at this address");
}

std::unique_ptr<Stream> Network::receive(std::unique_ptr<DetachedSocket> connection) {
  return std::make_unique<TcpStream>(context_, *connection);
}

Task<std::vector<std::string>> Network::addresses(std::string host) {
  std::vector<std::string> found;
  const auto endpoints = co_await resolve(*lookups_, {std::move(host), 0});
  if (!endpoints) co_return found;
  for (const Tcp::endpoint& endpoint : *endpoints) found.push_back(to_endpoint(endpoint).host);
  co_return found;
}

}  // namespace cairn::runtime::asio
