// SPDX-License-Identifier: Apache-2.0
#include "poller.hpp"

#include <array>
#include <span>

#include <sys/epoll.h>

namespace cairn::runtime::asio {
namespace {

constexpr int events_of_a_poll = 128;

}  // namespace

Poller& Poller::of(Context& context) {
  boost::asio::execution_context& services = context;
  return boost::asio::use_service<Poller>(services);
}

Poller::Poller(boost::asio::execution_context& context)
    : service(context), set_(required(::epoll_create1(EPOLL_CLOEXEC), "epoll_create1")) {
  auto& own = static_cast<Context&>(context);
  if (own.is_run_by_asio()) in_asio_.emplace(own.get_executor(), set_.number());
}

void Poller::shutdown() {
  if (in_asio_) in_asio_->release();
  in_asio_.reset();
}

bool Poller::add(int descriptor, std::uint32_t events, Source& source) {
  return control(EPOLL_CTL_ADD, descriptor, events, &source);
}

bool Poller::change(int descriptor, std::uint32_t events, Source& source) {
  return control(EPOLL_CTL_MOD, descriptor, events, &source);
}

/// Closing is not enough: a child process may hold a copy of the descriptor.
void Poller::remove(int descriptor) { control(EPOLL_CTL_DEL, descriptor, 0, nullptr); }

bool Poller::control(int operation, int descriptor, std::uint32_t events, Source* source) {
  epoll_event event{.events = events | EPOLLET, .data = {.ptr = source}};
  return ::epoll_ctl(set_.number(), operation, descriptor, &event) == 0;
}

void Poller::poll(Wait wait) {
  std::array<epoll_event, events_of_a_poll> events;
  const int count =
      ::epoll_wait(set_.number(), events.data(), events_of_a_poll, static_cast<int>(wait));
  if (count < 0) return;  // a signal
  for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(count))) {
    static_cast<Source*>(event.data.ptr)->on_events(event.events);
  }
}

void Poller::add_interest() {
  ++interests_;
  wait_in_asio();
}

/// A wait counts as work, which would keep Asio's run() from returning after the last task.
void Poller::remove_interest() {
  boost::system::error_code ignored;
  if (--interests_ == 0 && waits_in_asio_ && in_asio_) in_asio_->cancel(ignored);
}

void Poller::wait_in_asio() {
  if (interests_ == 0 || !in_asio_ || std::exchange(waits_in_asio_, true)) return;
  in_asio_->async_wait(in_asio_->wait_read, [this](const boost::system::error_code& cancelled) {
    waits_in_asio_ = false;
    if (!cancelled) poll(Wait::never);
    wait_in_asio();
  });
}

}  // namespace cairn::runtime::asio
