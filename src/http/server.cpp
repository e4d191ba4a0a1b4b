// SPDX-License-Identifier: Apache-2.0
// Connections: read a request, route it, write the answer, and again while the peer keeps it alive.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <cairn/base/log.hpp>
#include <cairn/http/server.hpp>
#include <cairn/runtime/until.hpp>

#include "optional_tls.hpp"
#include "request_reader.hpp"

namespace cairn::http {

namespace {

std::string_view reason_of(int status) {
  static constexpr std::pair<int, std::string_view> reasons[] = {
      {200, "OK"},
      {302, "Found"},
      {400, "Bad Request"},
      {401, "Unauthorized"},
      {403, "Forbidden"},
      {404, "Not Found"},
      {405, "Method Not Allowed"},
      {409, "Conflict"},
      {413, "Content Too Large"},
      {415, "Unsupported Media Type"},
      {429, "Too Many Requests"},
      {431, "Request Header Fields Too Large"},
      {503, "Service Unavailable"}};
  const auto* const found =
      std::ranges::find(reasons, status, &std::pair<int, std::string_view>::first);
  return found == std::end(reasons) ? "Unknown" : found->second;
}

std::string head_of(const Response& response, bool keep_alive) {
  std::string fields;
  for (const auto& [name, value] : response.headers)
    fields += fmt::format("{}: {}\r\n", name, value);
  return fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\n{}Connection: {}\r\n"
      "Cache-Control: no-store\r\n\r\n",
      response.status, reason_of(response.status), response.content_type, response.body.size(),
      fields, keep_alive ? "keep-alive" : "close");  // HTTP/1.0 waits for either
}

Response rejection_of(int status, const Limits& limits) {
  if (status == 400) return {.status = status, .body = "malformed or unsupported request\n"};
  return {.status = status,
          .body = fmt::format("the request is too large: its header may have {} bytes, and only "
                              "the console takes a body, of up to {} bytes\n",
                              limits.header_bytes, limits.body_bytes)};
}

Response busy_response() {
  return {.status = 429,
          .content_type = "application/json",
          .body = R"({"error":{"code":"BUSY",)"
                  R"("message":"too many requests are in progress; try again"}})",
          .headers = {{"Retry-After", "1"}}};
}

}  // namespace

struct Server::Connection {
  enum class Activity : std::uint8_t { reading, writing, serving };

  Connection(std::unique_ptr<runtime::Stream> accepted, const Limits& limits)
      : stream(std::move(accepted)), reader(limits.header_bytes, limits.body_bytes) {}

  std::unique_ptr<runtime::Stream> stream;
  RequestReader reader;
  Instant deadline{}, writing_since{};
  Activity activity = Activity::reading;
  bool is_of_application = false;  // its request is; that lasts until the response is written
  bool is_tls = false;
  runtime::Canceller watcher;
};

Server::Server(runtime::Shard& shard, runtime::Network& network, Routes routes, Limits limits)
    : shard_(shard),
      network_(network),
      routes_(std::move(routes)),
      limits_(limits),
      tasks_(shard.context()) {}

Server::~Server() = default;

runtime::Task<Result<>> Server::listen(runtime::Endpoint at) {
  CO_TRY(listener_, co_await network_.listen(std::move(at)));
  tasks_.spawn(accept());
  co_return Result<>();
}

runtime::Endpoint Server::local() const { return listener_->local(); }

runtime::Task<> Server::stop() {
  if (listener_) listener_->close();
  tasks_.cancel();
  co_await tasks_.join();
}

runtime::Task<> Server::accept() {
  while (!tasks_.stopping()) {
    auto stream = co_await listener_->accept();
    if (!stream) co_return;
    if (!make_room()) {
      logging::warn("http: connection refused peer={} limit={}",
                    runtime::to_string((*stream)->peer()), limits_.connections);
      continue;
    }
    auto connection = std::make_shared<Connection>(std::move(*stream), limits_);
    connection->deadline = shard_.clock().now() + limits_.request_timeout;
    connections_.push_back(connection);
    tasks_.spawn(serve(connection));
    tasks_.spawn(watch(connection), connection->watcher);
  }
}

/// False if every connection is being served.
bool Server::make_room() {
  if (connections_.size() < limits_.connections) return true;
  const auto idlest = std::ranges::min_element(
      connections_, {}, [](const auto& one) { return std::pair(one->activity, one->deadline); });
  if (idlest == connections_.end() || (*idlest)->activity == Connection::Activity::serving)
    return false;
  (*idlest)->stream->close();
  connections_.erase(idlest);
  return true;
}

/// A response keeps its place until it is written, which bounds the memory that responses take. A
/// client that has not read it within a second loses the place to the next request.
bool Server::make_room_in_application() {
  const auto taken = std::ranges::count_if(connections_, &Connection::is_of_application);
  if (std::cmp_less(taken, limits_.application_requests)) return true;
  const Instant long_ago = shard_.clock().now() - std::chrono::seconds(1);
  const auto stuck = std::ranges::find_if(connections_, [long_ago](const auto& one) {
    return one->is_of_application && one->activity == Connection::Activity::writing &&
           one->writing_since < long_ago;
  });
  if (stuck == connections_.end()) return false;
  (*stuck)->stream->close();
  connections_.erase(stuck);
  return true;
}

runtime::Task<> Server::serve(std::shared_ptr<Connection> connection) {
  bool open = true;
  if (tls_) {
    const Result<bool> secured = co_await accept_optional_tls(connection->stream, tls_());
    open = secured.has_value();
    connection->is_tls = secured.value_or(false);
  }
  while (open && !tasks_.stopping()) {
    connection->deadline = shard_.clock().now() + limits_.request_timeout;
    connection->activity = Connection::Activity::reading;
    open = co_await serve_one(*connection);
  }
  connection->stream->close();
  connection->watcher.cancel();
  std::erase(connections_, connection);
}

/// Closes the stream when its deadline has passed, which ends whatever waits on it.
runtime::Task<> Server::watch(std::shared_ptr<Connection> connection) {
  for (;;) {
    const Instant deadline = connection->deadline;
    if (!co_await shard_.clock().sleep_until(deadline)) co_return;
    if (connection->deadline > shard_.clock().now()) continue;  // it moved meanwhile
    connection->stream->close();
    co_return;
  }
}

/// False: the connection is done with.
runtime::Task<bool> Server::serve_one(Connection& connection) {
  auto parsed = co_await connection.reader.next(*connection.stream, routes_);
  if (parsed.outcome == RequestReader::Outcome::end) co_return false;
  connection.deadline = shard_.clock().now() + limits_.response_timeout;
  connection.activity = Connection::Activity::serving;

  const bool is_refused = parsed.outcome == RequestReader::Outcome::refused;
  const bool keep_alive = parsed.keep_alive && !is_refused;
  Response response;
  if (is_refused) {
    response = rejection_of(parsed.refusal, limits_);
  } else {
    response = co_await respond(connection, std::move(parsed.request));
  }
  if (tasks_.stopping()) co_return false;

  connection.activity = Connection::Activity::writing;
  connection.writing_since = shard_.clock().now();
  const std::string head = head_of(response, keep_alive);
  const std::array<BytesView, 2> parts = {as_bytes(head), as_bytes(response.body)};
  const std::span<const BytesView> sent(parts.data(), parsed.is_head ? 1 : 2);
  const auto written = co_await connection.stream->write(sent);
  connection.is_of_application = false;
  if (written && is_refused && routes_.has_application()) co_await discard_input(connection);
  co_return written.has_value() && keep_alive;
}

runtime::Task<Response> Server::respond(Connection& connection, Request request) {
  request.peer = connection.stream->peer().host;
  request.is_tls = connection.is_tls;
  const Handler* handler = routes_.find_mounted(request.path);
  if (handler != nullptr) {
    if (!make_room_in_application()) co_return busy_response();
    connection.is_of_application = true;
  } else if (request.method != "GET") {
    co_return Response{.status = 405,
                       .body = "only GET and HEAD are supported\n",
                       .headers = {{"Allow", "GET, HEAD"}}};
  } else {
    handler = routes_.find(request.path);
  }
  if (handler == nullptr)
    co_return Response{.status = 404, .body = "not found; available paths:\n" + routes_.index()};
  auto answering = (*handler)(std::move(request));
  co_return co_await std::move(answering);
}

/// Closing a socket with unread input resets the connection, and the client may then lose the
/// response. The input is read for a moment first.
runtime::Task<> Server::discard_input(Connection& connection) {
  connection.activity = Connection::Activity::reading;
  const Instant deadline = shard_.clock().now() + std::chrono::seconds(1);
  Bytes buffer(std::size_t{64} << 10);
  while (shard_.clock().now() < deadline) {
    const auto read =
        co_await runtime::until(shard_, deadline, connection.stream->read_some(buffer));
    if (!read || !*read || **read == 0) break;
  }
}

}  // namespace cairn::http
