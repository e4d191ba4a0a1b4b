// SPDX-License-Identifier: Apache-2.0
#include "socket.hpp"

#include <sys/epoll.h>

namespace cairn::runtime::asio {

const std::uint32_t Socket::input_events = EPOLLIN | EPOLLRDHUP | EPOLLPRI;
const std::uint32_t Socket::room_events = EPOLLOUT;

Descriptor Socket::release() {
  if (std::exchange(watched_, 0) != 0) poller_.remove(number());
  input_ = Input::unknown;
  readable_.set();
  writable_.set();
  return std::move(descriptor_);
}

void Socket::note_read(std::size_t got, std::size_t room) {
  const bool took_all = got > 0 && got < room && !reads_stop_early_;
  input_ = took_all ? Input::none : Input::unknown;
}

Task<bool> Socket::wait(std::uint32_t events, Event& event) {
  if ((watched_ & events) != events) {
    const bool watched = watched_ == 0 ? poller_.add(number(), events, *this)
                                       : poller_.change(number(), watched_ | events, *this);
    if (!watched) co_return false;
    watched_ |= events;
  }
  const Poller::Interest interest(poller_);
  co_return co_await event.wait() && is_open();
}

void Socket::on_events(std::uint32_t events) {
  constexpr std::uint32_t broken = EPOLLERR | EPOLLHUP;
  if ((events & (broken | EPOLLRDHUP | EPOLLPRI)) != 0) reads_stop_early_ = true;
  if ((events & (broken | input_events)) != 0) {
    input_ = Input::arrived;
    readable_.set();
  }
  if ((events & (broken | room_events)) != 0) writable_.set();
}

}  // namespace cairn::runtime::asio
