// SPDX-License-Identifier: Apache-2.0
#include "pump.hpp"

#include <algorithm>
#include <array>
#include <span>

#include <sys/epoll.h>
#include <unistd.h>

#include "cluster.hpp"

namespace cairn::bench {
namespace {

constexpr std::size_t first_buffer = std::size_t{256} << 10;

/// epoll_pwait2, which glibc has only from 2.35 on. The call has one number on all architectures.
int wait_for_events(int epoll, std::span<epoll_event> events, const timespec& timeout) {
  constexpr long epoll_pwait2_call = 441;
  return static_cast<int>(
      ::syscall(epoll_pwait2_call, epoll, events.data(), events.size(), &timeout, nullptr, 0));
}

}  // namespace

struct Pump::Connection {
  Channel socket;
  std::size_t window;
  Lane& lane;
  Bytes* current = nullptr;  // being sent
  std::size_t sent = 0;      // of it
  std::int32_t correlation_id = 0;
  std::deque<std::int64_t> sent_at = {};
  Bytes buffer = Bytes(first_buffer);
  std::size_t received = 0;
  bool waits_to_write = false;
};

Pump::Pump(Waiting waiting) : waiting_(waiting), epoll_(epoll_create1(EPOLL_CLOEXEC)) {}

Pump::~Pump() = default;

void Pump::add(Channel socket, std::size_t window, Lane& lane) {
  auto connection = std::make_unique<Connection>(Connection{std::move(socket), window, lane});
  epoll_event event{.events = EPOLLIN, .data = {.ptr = connection.get()}};
  epoll_ctl(epoll_.number(), EPOLL_CTL_ADD, connection->socket.number(), &event);
  connections_.push_back(std::move(connection));
}

void Pump::run(const std::function<bool()>& done, bool drain) {
  std::array<epoll_event, 64> events;
  sending_ = true;
  while (true) {
    if (sending_ && done()) sending_ = false;
    const bool idle = std::ranges::all_of(connections_, [](const auto& connection) {
      return connection->sent_at.empty() && connection->current == nullptr;
    });
    if (!sending_ && (idle || !drain)) return;
    for (const auto& connection : connections_) fill(*connection);
    const std::int64_t wait = timeout_ns();
    const timespec timeout{.tv_sec = 0, .tv_nsec = wait};
    const int count = wait_for_events(epoll_.number(), events, timeout);
    for (int i = 0; i < count; ++i) {
      auto& connection = *static_cast<Connection*>(events[static_cast<std::size_t>(i)].data.ptr);
      if ((events[static_cast<std::size_t>(i)].events & EPOLLOUT) != 0) flush(connection);
      if ((events[static_cast<std::size_t>(i)].events & (EPOLLIN | EPOLLHUP)) != 0) {
        receive(connection);
      }
    }
  }
}

void Pump::run_for(double seconds, bool drain) {
  const std::int64_t until = now_ns() + static_cast<std::int64_t>(seconds * 1e9);
  run([until] { return now_ns() >= until; }, drain);
}

std::int64_t Pump::timeout_ns() const {
  std::int64_t wait = 100'000'000;
  for (const auto& connection : connections_) {
    if (connection->sent_at.size() >= connection->window) continue;
    if (const auto at = connection->lane.wake_at()) wait = std::min(wait, *at - now_ns());
  }
  const bool spin = waiting_ == Waiting::spinning && wait < 1'000'000;
  return spin ? 0 : std::max<std::int64_t>(wait, 0);
}

void Pump::fill(Connection& connection) {
  if (connection.waits_to_write) return;
  while (true) {
    if (connection.current == nullptr) {
      if (!sending_ || connection.sent_at.size() >= connection.window) return;
      const std::int64_t now = now_ns();
      connection.current = connection.lane.next(now);
      if (connection.current == nullptr) return;
      set_correlation_id(*connection.current, ++connection.correlation_id);
      connection.sent = 0;
      if (connection.lane.expects_answers()) connection.sent_at.push_back(now);
    }
    flush(connection);
    if (connection.current != nullptr) return;
  }
}

void Pump::flush(Connection& connection) {
  if (connection.current == nullptr) return;
  BytesView rest = BytesView(*connection.current).subspan(connection.sent);
  while (!rest.empty()) {
    const auto sent = connection.socket.send(rest);
    if (!sent) break;
    rest = rest.subspan(*sent);
  }
  connection.sent = connection.current->size() - rest.size();
  if (rest.empty()) {
    connection.current = nullptr;
    connection.lane.sent();
  }
  if (connection.waits_to_write != !rest.empty()) {
    connection.waits_to_write = !rest.empty();
    epoll_event event{.events = EPOLLIN | (connection.waits_to_write ? EPOLLOUT : 0U),
                      .data = {.ptr = &connection}};
    epoll_ctl(epoll_.number(), EPOLL_CTL_MOD, connection.socket.number(), &event);
  }
}

void Pump::receive(Connection& connection) {
  do {
    const auto got =
        connection.socket.receive(MutableBytes(connection.buffer).subspan(connection.received));
    if (!got) return;
    connection.received += *got;
    hand_over(connection);
  } while (connection.socket.holds_more());
}

void Pump::hand_over(Connection& connection) {
  std::size_t at = 0;
  const std::int64_t now = now_ns();
  while (connection.received - at >= 4) {
    const std::size_t size = load_big_endian<std::uint32_t>(connection.buffer.data() + at);
    if (connection.received - at - 4 < size) {
      const std::size_t needed = size + 4 + first_buffer;
      if (connection.buffer.size() < needed) connection.buffer.resize(needed);
      break;
    }
    const BytesView response = BytesView(connection.buffer).subspan(at + 4, size);
    connection.lane.answered(response, connection.sent_at.front(), now);
    connection.sent_at.pop_front();
    at += 4 + size;
  }
  const auto begin = connection.buffer.begin();
  std::move(begin + static_cast<std::ptrdiff_t>(at),
            begin + static_cast<std::ptrdiff_t>(connection.received), begin);
  connection.received -= at;
}

}  // namespace cairn::bench
