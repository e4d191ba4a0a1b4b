// SPDX-License-Identifier: Apache-2.0
#include "sim_network.hpp"

#include <algorithm>

namespace cairn::world {

using runtime::Endpoint;
using runtime::Task;

namespace {

std::unexpected<Error> broken(const char* why) { return fail(ErrorCode::network_exception, why); }

bool is_own(const std::string& host) {
  return host.empty() || host == "localhost" || host == "127.0.0.1" || host == "0.0.0.0";
}

}  // namespace

struct DepartedStream : runtime::DetachedSocket {
  std::unique_ptr<runtime::Stream> stream;
};

class SimStream : public runtime::Stream {
 public:
  SimStream(SimFabric& fabric, runtime::Clock& clock, std::shared_ptr<Pipe> in,
            std::shared_ptr<Pipe> out, Endpoint local, Endpoint peer)
      : fabric_(fabric),
        clock_(clock),
        in_(std::move(in)),
        out_(std::move(out)),
        local_(std::move(local)),
        peer_(std::move(peer)) {}
  ~SimStream() override { SimStream::close(); }

  /// The same pipes, from now on by another shard's clock.
  static std::unique_ptr<SimStream> arrived(SimStream& from, runtime::Clock& clock) {
    from.closed_ = true;
    return std::make_unique<SimStream>(from.fabric_, clock, from.in_, from.out_, from.local_,
                                       from.peer_);
  }
  std::unique_ptr<runtime::DetachedSocket> depart() override {
    auto departed = std::make_unique<DepartedStream>();
    departed->stream = arrived(*this, clock_);
    return departed;
  }

  Task<Result<std::size_t>> read_some(MutableBytes into) override {
    interrupted_ = false;
    CO_TRY(co_await wait_readable());
    Pipe::Segment& first = in_->segments.front();
    if (first.bytes.empty()) co_return std::size_t{0};
    const std::size_t count = std::min(into.size(), first.bytes.size() - first.taken);
    std::copy_n(first.bytes.begin() + static_cast<std::ptrdiff_t>(first.taken), count,
                into.begin());
    first.taken += count;
    in_->in_flight -= count;
    if (first.taken == first.bytes.size()) in_->segments.pop_front();
    in_->writable.set();
    co_return count;
  }

  Task<Result<>> wait_readable() override {
    for (;;) {
      if (co_await runtime::cancelled()) co_return broken("the task was cancelled");
      if (closed_) co_return broken("the connection was closed");
      if (in_->reset) co_return broken("the connection was reset");
      if (std::exchange(interrupted_, false)) {
        co_return fail(ErrorCode::network_exception, Cause::interrupted);
      }
      const bool cut = fabric_.is_cut(in_->from, in_->to);
      if (in_->segments.empty() || cut) {
        co_await in_->readable.wait();
      } else if (in_->segments.front().arrives > clock_.now()) {
        co_await in_->readable.wait_until(clock_, in_->segments.front().arrives);
      } else if (in_->segments.front().broken) {
        co_return broken("the connection was reset");
      } else {
        co_return Result<>{};
      }
    }
  }

  void interrupt_read() override {
    interrupted_ = true;
    in_->readable.set();
  }

  Task<Result<>> write(std::span<const BytesView> parts) override {
    for (BytesView part : parts) {
      while (!part.empty()) {
        if (co_await runtime::cancelled()) co_return broken("the task was cancelled");
        if (closed_ || !writable()) co_return broken("the connection was reset");
        if (out_->in_flight >= Pipe::window) {
          co_await out_->writable.wait();
          continue;
        }
        const std::size_t count = std::min(part.size(), Pipe::window - out_->in_flight);
        fabric_.send(*out_, clock_.now(), part.first(count));
        part = part.subspan(count);
        sent_ += count;
      }
    }
    if (closed_ || !writable()) co_return broken("the connection was reset");
    co_return Result<>{};
  }

  bool sends_files() const override { return true; }
  std::uint64_t sent() const override { return sent_; }

  void close() override {
    if (std::exchange(closed_, true)) return;
    if (!out_->ended) {
      out_->ended = true;
      fabric_.send(*out_, clock_.now(), {});
    }
    in_->ended = true;
    in_->readable.set();
    in_->writable.set();
    out_->writable.set();
  }

  Endpoint peer() const override { return peer_; }
  Endpoint local() const override { return local_; }

 private:
  bool writable() const { return !out_->reset && !out_->ended && !out_->severed; }

  SimFabric& fabric_;
  runtime::Clock& clock_;
  std::shared_ptr<Pipe> in_;
  std::shared_ptr<Pipe> out_;
  Endpoint local_;
  Endpoint peer_;
  std::uint64_t sent_ = 0;
  bool closed_ = false;
  bool interrupted_ = false;
};

/// As shutdown(2) does it: the peer reads the end of the stream, and the owner's operations fail.
class SimCloser : public runtime::ConnectionCloser {
 public:
  SimCloser(SimFabric& fabric, runtime::Clock& clock) : fabric_(fabric), clock_(clock) {}

  /// A new connection, by the pipes of the listener's end. False: it was closed at once.
  bool admit(const std::shared_ptr<Pipe>& in, const std::shared_ptr<Pipe>& out) {
    if (suspended_) {
      shut_down(*in, *out);
      return false;
    }
    std::erase_if(connections_, [](const auto& pipe) { return pipe.expired(); });
    connections_.push_back(in);
    return true;
  }

  void close_connections() override {
    for (const auto& weak : std::exchange(connections_, {})) {
      const auto in = weak.lock();
      const auto out = in ? in->back.lock() : nullptr;
      if (out) shut_down(*in, *out);
    }
  }
  void suspend() override { suspended_ = true; }
  void resume() override { suspended_ = false; }

 private:
  void shut_down(Pipe& in, Pipe& out) {
    if (!std::exchange(out.ended, true)) fabric_.send(out, clock_.now(), {});
    in.reset = true;
    in.readable.set();
    in.writable.set();
    out.writable.set();
  }

  SimFabric& fabric_;
  runtime::Clock& clock_;
  std::vector<std::weak_ptr<Pipe>> connections_;
  bool suspended_ = false;
};

class SimListener : public runtime::Listener {
 public:
  SimListener(SimFabric& fabric, runtime::Clock& clock, Endpoint key, Endpoint shown)
      : fabric_(fabric), clock_(clock), key_(std::move(key)), shown_(std::move(shown)) {
    fabric_.listeners_[key_] = this;
  }
  ~SimListener() override { SimListener::close(); }

  Result<> open() override {
    open_ = true;
    return {};
  }
  bool is_open() const { return open_; }

  Task<Result<std::unique_ptr<runtime::Stream>>> accept() override {
    while (arrived_.empty() && !closed_) {
      if (!co_await came_.wait()) break;
    }
    if (closed_ || arrived_.empty()) co_return broken("the listener was closed");
    auto [in, out, peer] = std::move(arrived_.front());
    arrived_.pop_front();
    co_return std::make_unique<SimStream>(fabric_, clock_, in, out, shown_, peer);
  }

  Endpoint local() const override { return shown_; }

  void close() override {
    if (std::exchange(closed_, true)) return;
    fabric_.listeners_.erase(key_);
    for (auto& arrival : arrived_) {
      arrival.in->reset = arrival.out->reset = true;
      arrival.in->readable.set();
      arrival.out->readable.set();
    }
    arrived_.clear();
    came_.set();
  }

  std::shared_ptr<runtime::ConnectionCloser> closer() override {
    if (!closer_) closer_ = std::make_shared<SimCloser>(fabric_, clock_);
    return closer_;
  }

  struct Arrival {
    std::shared_ptr<Pipe> in;
    std::shared_ptr<Pipe> out;
    Endpoint peer;
  };
  void arrive(Arrival arrival) {
    if (closer_ && !closer_->admit(arrival.in, arrival.out)) return;
    arrived_.push_back(std::move(arrival));
    came_.set();
  }

 private:
  SimFabric& fabric_;
  runtime::Clock& clock_;
  Endpoint key_;
  Endpoint shown_;
  std::deque<Arrival> arrived_;
  std::shared_ptr<SimCloser> closer_;
  bool open_ = false;
  bool closed_ = false;
  runtime::Event came_;
};

class SimNetwork : public runtime::Network {
 public:
  SimNetwork(SimFabric& fabric, std::string host, runtime::Clock& clock)
      : fabric_(fabric), host_(std::move(host)), clock_(clock) {}

  Task<Result<std::unique_ptr<runtime::Listener>>> bind(Endpoint at) override {
    Endpoint key{host_, at.port};
    if (key.port == 0) key.port = fabric_.next_port_++;
    if (fabric_.listeners_.contains(key)) co_return broken("the port is in use");
    const Endpoint shown{at.host.empty() ? host_ : at.host, key.port};
    co_return std::make_unique<SimListener>(fabric_, clock_, key, shown);
  }

  std::unique_ptr<runtime::Stream> receive(std::unique_ptr<runtime::DetachedSocket> from) override {
    auto& departed = dynamic_cast<DepartedStream&>(*from);
    return SimStream::arrived(dynamic_cast<SimStream&>(*departed.stream), clock_);
  }

  Task<Result<std::unique_ptr<runtime::Stream>>> connect(Endpoint to) override {
    const Endpoint key{is_own(to.host) ? host_ : to.host, to.port};
    const auto delay = fabric_.random_.between(fabric_.conditions_.least_delay.count(),
                                               fabric_.conditions_.most_delay.count());
    if (!co_await clock_.sleep_for(Duration(delay))) co_return broken("the task was cancelled");
    if (fabric_.is_cut(host_, key.host)) {
      co_await clock_.sleep_for(fabric_.conditions_.connect_timeout);
      co_return broken("the node does not answer at this address");
    }
    const auto found = fabric_.listeners_.find(key);
    if (found == fabric_.listeners_.end() || !found->second->is_open()) {
      co_return fail(ErrorCode::network_exception, Cause::refused);
    }
    auto there = std::make_shared<Pipe>();
    auto back = std::make_shared<Pipe>();
    there->from = back->to = host_;
    there->to = back->from = key.host;
    there->back = back;
    back->back = there;
    fabric_.pipes_.push_back(there);
    fabric_.pipes_.push_back(back);
    const Endpoint local{host_, fabric_.next_port_++};
    found->second->arrive({there, back, local});
    co_return std::make_unique<SimStream>(fabric_, clock_, back, there, local, to);
  }

 private:
  SimFabric& fabric_;
  std::string host_;
  runtime::Clock& clock_;
};

std::unique_ptr<runtime::Network> SimFabric::make_network(const std::string& host,
                                                          runtime::Clock& clock) {
  return std::make_unique<SimNetwork>(*this, host, clock);
}

void SimFabric::send(Pipe& pipe, Instant now, BytesView bytes) {
  if (pipe.forgotten) {
    pipe.in_flight += bytes.size();
    return;
  }
  if (pipe.breaks_after && *pipe.breaks_after <= bytes.size()) {
    bytes = bytes.first(*pipe.breaks_after);
    if (!bytes.empty()) deliver(pipe, now, bytes);
    sever(pipe, now);
    if (const auto back = pipe.back.lock()) sever(*back, now);
    return;
  }
  if (pipe.breaks_after) *pipe.breaks_after -= bytes.size();
  deliver(pipe, now, bytes);
}

void SimFabric::sever(Pipe& pipe, Instant now) {
  pipe.breaks_after.reset();
  pipe.severed = true;
  pipe.last_arrival = std::max(pipe.last_arrival, now + conditions_.least_delay);
  pipe.segments.push_back({.arrives = pipe.last_arrival, .bytes = {}, .broken = true});
  pipe.readable.set();
  pipe.writable.set();
}

void SimFabric::deliver(Pipe& pipe, Instant now, BytesView bytes) {
  do {
    const std::size_t most = std::min(bytes.size(), conditions_.largest_chunk);
    const std::size_t count = most == 0 ? 0 : 1 + random_.below(most);
    const auto delay =
        random_.between(conditions_.least_delay.count(), conditions_.most_delay.count());
    pipe.last_arrival = std::max(pipe.last_arrival, now + Duration(delay));
    pipe.segments.push_back({.arrives = pipe.last_arrival, .bytes = to_bytes(bytes.first(count))});
    pipe.in_flight += count;
    bytes = bytes.subspan(count);
  } while (!bytes.empty());
  pipe.readable.set();
}

void SimFabric::cut(const std::string& a, const std::string& b) {
  cuts_.insert({a, b});
  cuts_.insert({b, a});
}

void SimFabric::cut_one_way(const std::string& from, const std::string& to) {
  cuts_.insert({from, to});
}

void SimFabric::forget_between(const std::string& a, const std::string& b) {
  for (const auto& weak : pipes_) {
    const auto pipe = weak.lock();
    const bool between =
        pipe && ((pipe->from == a && pipe->to == b) || (pipe->from == b && pipe->to == a));
    if (between) pipe->forgotten = true;
  }
}

void SimFabric::reset_after(const std::string& from, const std::string& to, std::size_t bytes) {
  for (const auto& weak : pipes_) {
    const auto pipe = weak.lock();
    if (pipe && pipe->from == from && pipe->to == to && !pipe->ended) pipe->breaks_after = bytes;
  }
}

void SimFabric::heal(const std::string& a, const std::string& b) {
  cuts_.erase({a, b});
  cuts_.erase({b, a});
  wake_all();
}

void SimFabric::heal_all() {
  cuts_.clear();
  wake_all();
}

bool SimFabric::is_cut(const std::string& from, const std::string& to) const {
  return cuts_.contains({from, to});
}

void SimFabric::wake_all() {
  std::erase_if(pipes_, [](const auto& pipe) { return pipe.expired(); });
  for (const auto& pipe : pipes_) {
    if (const auto alive = pipe.lock()) alive->readable.set();
  }
}

void SimFabric::reset_between(const std::string& a, const std::string& b) {
  for (const auto& weak : pipes_) {
    const auto pipe = weak.lock();
    if (!pipe) continue;
    const bool between = (pipe->from == a && pipe->to == b) || (pipe->from == b && pipe->to == a);
    if (!between) continue;
    pipe->reset = true;
    pipe->readable.set();
    pipe->writable.set();
  }
}

void SimFabric::reset_forgotten() {
  for (const auto& weak : pipes_) {
    const auto pipe = weak.lock();
    if (!pipe || !pipe->forgotten) continue;
    pipe->reset = true;
    pipe->readable.set();
    pipe->writable.set();
  }
}

void SimFabric::reset_host(const std::string& host) {
  std::set<std::string> peers;
  for (const auto& weak : pipes_) {
    const auto pipe = weak.lock();
    if (pipe && pipe->from == host) peers.insert(pipe->to);
  }
  for (const std::string& peer : peers) reset_between(host, peer);
}

std::size_t SimFabric::connections_of(const std::string& host) const {
  return static_cast<std::size_t>(std::ranges::count_if(pipes_, [&](const auto& weak) {
    const auto pipe = weak.lock();
    return pipe && pipe->from == host && !pipe->ended;
  }));
}

void SimFabric::silence_host(const std::string& host) {
  // Nothing more comes from it; a process that starts there later knows none of these streams.
  for (const auto& weak : pipes_) {
    const auto pipe = weak.lock();
    if (pipe && pipe->from == host) pipe->ended = true;
  }
}

}  // namespace cairn::world
