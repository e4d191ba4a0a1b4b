// SPDX-License-Identifier: Apache-2.0
#include "clock.hpp"

#include <chrono>
#include <cstdlib>

#include <boost/asio/steady_timer.hpp>

#include <cairn/runtime/asio.hpp>
#include <cairn/runtime/process_output.hpp>

namespace cairn::runtime::asio {
namespace {

/// One Asio timer at the head of our heap. It is set again only for an earlier deadline, because
/// most waits end before theirs.
class SystemClock final : public Clock {
 public:
  explicit SystemClock(Context& context) : context_(context), timer_(context) {}

  Instant now() const override {
    return Instant(std::chrono::steady_clock::now().time_since_epoch());
  }
  WallTime wall() const override {
    return std::chrono::time_point_cast<std::chrono::milliseconds>(
        std::chrono::system_clock::now());
  }

 private:
  void earliest_changed() override { arm(); }

  void arm() {
    using SteadyTime = std::chrono::steady_clock::time_point;
    const std::optional<Instant> deadline = next_deadline();
    if (!deadline || (armed_for_ && *armed_for_ <= *deadline)) return;
    armed_for_ = deadline;
    timer_.expires_at(SteadyTime(std::max(deadline->time_since_epoch(), Duration::zero())));
    // A handler that Asio has already queued runs even if the clock is destroyed first.
    timer_.async_wait(
        [this, alive = std::weak_ptr(alive_)](const boost::system::error_code& error) {
          if (!error && !alive.expired()) context_.run_and_drain([this] { expire(); });
        });
  }

  void expire() {
    armed_for_.reset();
    fire(now());
    arm();
  }

  Context& context_;
  boost::asio::basic_waitable_timer<std::chrono::steady_clock,
                                    boost::asio::wait_traits<std::chrono::steady_clock>, Executor>
      timer_;
  std::optional<Instant> armed_for_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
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
  try {
    return boost::asio::use_service<KeptClock>(services).clock;
  } catch (const boost::system::system_error& error) {  // the first timer creates Asio's reactor
    const bool at_limit = error.code() == boost::asio::error::no_descriptors;
    logging::error("cannot start an event loop: {}{}", error.code().message(),
                   at_limit ? "; raise the open file limit (ulimit -n)" : "");
    flush_logs();
    std::_Exit(1);
  }
}

std::unique_ptr<Clock> make_clock(Context& context) {
  return std::make_unique<SystemClock>(context);
}

}  // namespace cairn::runtime::asio
