// SPDX-License-Identifier: Apache-2.0
// A socket that never blocks, and the waits for it. The poller tells of changes only, so the socket
// keeps what is known of its input, and a read that would find nothing is not made:
//
//   unknown, arrived --a read that did not fill its buffer, or found nothing--> none
//   unknown, arrived --a read that filled it--> unknown
//   any --an event--> arrived
//
// It joins the poller with its first wait. Owner: a stream, a listener, or a connect under way.
#pragma once

#include <cairn/runtime/event.hpp>

#include "poller.hpp"

namespace cairn::runtime::asio {

class Socket final : private Poller::Source {
 public:
  enum class Input : unsigned char { unknown, arrived, none };

  Socket(Poller& poller, Descriptor descriptor)
      : poller_(poller), descriptor_(std::move(descriptor)) {}
  ~Socket() { release(); }

  /// Negative once it is released: every call with it then fails.
  int number() const { return descriptor_.number(); }
  bool is_open() const { return descriptor_.is_open(); }
  /// Leaves the poller and ends the waits.
  Descriptor release();

  Input input() const { return input_; }
  void note_read(std::size_t got, std::size_t room);
  void note_nothing_to_read() { input_ = Input::none; }

  /// Both return with the next event. False: cancelled or released, or the poller has no room.
  /// REQUIRES: a call has just found nothing to read, or no room.
  Task<bool> wait_for_input() { return wait(input_events, readable_); }
  Task<bool> wait_for_room() { return wait(room_events, writable_); }
  /// Ends wait_for_input() as an event would.
  void wake_reader() { readable_.set(); }

 private:
  static const std::uint32_t input_events, room_events;

  Task<bool> wait(std::uint32_t events, Event& event);
  void on_events(std::uint32_t events) override;

  Poller& poller_;
  Descriptor descriptor_;
  std::uint32_t watched_ = 0;  // events
  Input input_ = Input::unknown;
  /// A read stops before the peer's end, an error or urgent data, and no further event tells of it.
  bool reads_stop_early_ = false;
  Event readable_, writable_;
};

}  // namespace cairn::runtime::asio
