// SPDX-License-Identifier: Apache-2.0
// The epoll set of a Context: its sockets and timers, edge-triggered, so that a wait costs no
// system call of its own. An EventLoop sleeps in poll(). Where Asio runs the context, Asio waits
// for the set as for one descriptor, as long as there is an Interest. Invariant: telling a Source
// runs no task, so none is destroyed between an event and its telling. Owner: the Context, as a
// service. Used on its thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <boost/asio/posix/basic_stream_descriptor.hpp>

#include <cairn/runtime/task.hpp>

#include "descriptor.hpp"

namespace cairn::runtime::asio {

class Poller final : public boost::asio::execution_context::service {
 public:
  using key_type = Poller;

  class Source {
   public:
    /// EPOLLIN and the like. May wake tasks.
    virtual void on_events(std::uint32_t events) = 0;

   protected:
    ~Source() = default;
  };

  /// A task or a timer waits for an event.
  class Interest {
   public:
    explicit Interest(Poller& poller) : poller_(poller) {
      if (poller_.in_asio_) poller_.add_interest();
    }
    Interest(const Interest&) = delete;
    Interest& operator=(const Interest&) = delete;
    ~Interest() {
      if (poller_.in_asio_) poller_.remove_interest();
    }

   private:
    Poller& poller_;
  };

  enum class Wait : signed char { never = 0, for_an_event = -1 };  // as epoll_wait takes it

  static Poller& of(Context& context);
  /// REQUIRES: it is a Context.
  explicit Poller(boost::asio::execution_context& context);

  /// Both also tell of what is so already. False: the system has no room for it.
  [[nodiscard]] bool add(int descriptor, std::uint32_t events, Source& source);
  [[nodiscard]] bool change(int descriptor, std::uint32_t events, Source& source);
  void remove(int descriptor);

  /// Tells the sources what has happened.
  void poll(Wait wait);

 private:
  void shutdown() override;
  bool control(int operation, int descriptor, std::uint32_t events, Source* source);
  void add_interest();
  void remove_interest();
  void wait_in_asio();

  Descriptor set_;
  std::optional<boost::asio::posix::basic_stream_descriptor<Executor>> in_asio_;  // borrows set_
  std::size_t interests_ = 0;
  bool waits_in_asio_ = false;
};

}  // namespace cairn::runtime::asio
