// SPDX-License-Identifier: Apache-2.0
#include "clock.hpp"

#include <chrono>

#include <sys/epoll.h>
#include <sys/timerfd.h>

#include <cairn/runtime/asio.hpp>

#include "poller.hpp"

namespace cairn::runtime::asio {
namespace {

/// One timer of the system's at the head of our heap. It is set anew only for an earlier deadline:
/// most waits end before theirs.
class SystemClock final : public Clock, private Poller::Source {
 public:
  explicit SystemClock(Context& context)
      : poller_(Poller::of(context)),
        timer_(required(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC), "timerfd_create")) {
    require(poller_.add(timer_.number(), EPOLLIN, *this), "epoll_ctl");
  }
  ~SystemClock() override { poller_.remove(timer_.number()); }

  Instant now() const override {
    return Instant(std::chrono::steady_clock::now().time_since_epoch());
  }
  WallTime wall() const override {
    return std::chrono::time_point_cast<std::chrono::milliseconds>(
        std::chrono::system_clock::now());
  }

 private:
  void earliest_changed() override { arm(); }

  void on_events(std::uint32_t) override {
    armed_for_.reset();
    fire(now());
    arm();
    if (!armed_for_) interest_.reset();
  }

  void arm() {
    using std::chrono::nanoseconds, std::chrono::seconds;
    const std::optional<Instant> deadline = next_deadline();
    if (!deadline || (armed_for_ && *armed_for_ <= *deadline)) return;
    armed_for_ = deadline;
    if (!interest_) interest_.emplace(poller_);
    // Zero would disarm the timer.
    const nanoseconds at = std::max<nanoseconds>(deadline->time_since_epoch(), nanoseconds(1));
    const itimerspec once{
        .it_interval = {},
        .it_value = {.tv_sec = at / seconds(1), .tv_nsec = (at % seconds(1)).count()}};
    ::timerfd_settime(timer_.number(), TFD_TIMER_ABSTIME, &once, nullptr);
  }

  Poller& poller_;
  Descriptor timer_;  // setting it takes back its expiry, so it need not be read
  std::optional<Instant> armed_for_;
  std::optional<Poller::Interest> interest_;
};

struct KeptClock final : boost::asio::execution_context::service {
  using key_type = KeptClock;

  explicit KeptClock(boost::asio::execution_context& context)
      : service(context), clock(static_cast<Context&>(context)) {}
  void shutdown() override {}

  SystemClock clock;
};

}  // namespace

Clock& clock_of(Context& context) {
  boost::asio::execution_context& services = context;
  return boost::asio::use_service<KeptClock>(services).clock;
}

std::unique_ptr<Clock> make_clock(Context& context) {
  return std::make_unique<SystemClock>(context);
}

}  // namespace cairn::runtime::asio
