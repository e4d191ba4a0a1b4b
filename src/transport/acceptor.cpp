// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/transport/acceptor.hpp>

#include "closed_connections.hpp"

namespace cairn::transport {

using runtime::Task;

namespace {

constexpr Duration accept_pause = std::chrono::milliseconds(100);
constexpr Duration between_reports = std::chrono::seconds(10);
/// More that come too early are closed at once: each that is held costs a descriptor.
constexpr std::size_t most_held = 100;

Labels labels_of(const std::string& listener) { return {{"listener", listener}}; }

}  // namespace

Acceptor::Acceptor(runtime::Shard& shard, runtime::Network& network, std::string name,
                   std::unique_ptr<runtime::Listener> listener, Service& service,
                   RequestMemory& memory, ConnectionQuota& quota, AcceptorLimits limits)
    : shard_(shard),
      name_(std::move(name)),
      listener_(std::move(listener)),
      here_(shard, network, service, memory),
      hosts_{&here_},
      quota_(quota),
      limits_(std::move(limits)),
      rate_(limits_.rate),
      open_connections_(shard.metrics().gauge("kafka_server_socket_server_metrics_connection_count",
                                              "Number of open connections.", labels_of(name_))),
      accepted_(
          shard.metrics().counter("kafka_server_socket_server_metrics_connection_creation_total",
                                  "Total number of accepted connections.", labels_of(name_))),
      tasks_(shard.context()) {}

Acceptor::~Acceptor() = default;

void Acceptor::start() {
  tell_limits();
  tasks_.spawn(accept_loop());
}

void Acceptor::configure(AcceptorLimits limits) {
  limits_ = std::move(limits);
  tell_limits();
  rate_.set_rate(limits_.rate, shard_.clock().now());
  closed_one_.set();  // there may be room now
}

Task<> Acceptor::accept_loop() {
  while (!stopping_ && !tasks_.stopping()) {
    const std::size_t reserved = limits_.inter_broker ? quota_.reserved() : 0;
    if (count_ >= limits_.max_connections + reserved) {
      co_await closed_one_.wait();  // the backlog of the socket holds the others
      continue;
    }
    if (quota_.full(reserved) && !limits_.of_nodes) {
      co_await quota_.released().wait();
      continue;
    }
    auto stream = co_await listener_->accept();
    if (!stream) {
      if (stopping_ || tasks_.stopping()) co_return;
      co_await shard_.clock().sleep_for(accept_pause);
      continue;
    }
    const runtime::Endpoint peer = (*stream)->peer();
    if (const Duration early = quota_.too_early(peer.host, shard_.clock().now());
        early > Duration::zero()) {
      tasks_.spawn(refuse_late(*std::move(stream), std::min(early, limits_.longest_hold)));
      continue;
    }
    co_await keep_rate();
    if (stopping_ || tasks_.stopping()) co_return;
    if (quota_.out_of_descriptors(limits_.of_nodes)) {  // destroying the stream closes it
      record_close(shard_, event_code::connection_limit, peer.host,
                   "the open file limit is reached");
      if (const auto count = lacking_descriptors_.add(shard_.clock().now())) {
        logging::warn(
            "refused connections listener={} count={}: {} connections are open, and the open file "
            "limit is reached (ulimit -n)",
            name_, *count, quota_.open());
      }
      continue;
    }
    if (!admit(peer.host)) continue;
    accepted_.add();
    open_connections_.set(static_cast<double>(++count_));
    hand_over(*std::move(stream));
  }
}

/// Counts a new connection in, or logs why it is refused.
bool Acceptor::admit(const std::string& address) {
  const bool has_reserve = limits_.inter_broker && quota_.reserved() > 0;
  const std::size_t extra = has_reserve ? quota_.reserved_for(address) : 0;
  const bool full = count_ >= limits_.max_connections || (quota_.full() && !limits_.of_nodes);
  if (has_reserve && full && extra == 0) {
    record_close(shard_, event_code::connection_limit, address, "max.connections is reached");
    if (const auto count = above_total_.add(shard_.clock().now())) {
      logging::warn("refused connections listener={} count={} latest={}: max.connections reached",
                    name_, *count, address);
    }
    return false;
  }
  if (quota_.admit(address, extra)) return true;
  record_close(shard_, event_code::connection_limit, address, "max.connections.per.ip is reached");
  if (const auto count = above_share_.add(shard_.clock().now())) {
    logging::warn(
        "refused connections listener={} count={} latest={}: max.connections.per.ip reached", name_,
        *count, address);
  }
  return false;
}

std::optional<std::size_t> Acceptor::Refused::add(Instant now) {
  ++count;
  if (now < next_report) return std::nullopt;
  next_report = now + between_reports;
  return std::exchange(count, 0);
}

/// Silent for a while, so that a client that connects in a loop does not come back at once.
Task<> Acceptor::refuse_late(std::unique_ptr<runtime::Stream> stream, Duration after) {
  record_close(shard_, event_code::connection_limit, stream->peer().host,
               "the address exceeded its connection_creation_rate quota");
  if (const auto count = above_rate_.add(shard_.clock().now())) {
    logging::warn(
        "refused connections listener={} count={} latest={}: the address exceeded its "
        "connection_creation_rate quota",
        name_, *count, stream->peer().host);
  }
  if (held_ >= most_held) co_return;
  ++held_;
  co_await shard_.clock().sleep_for(after);
  --held_;
}

/// Returns when a connection that was accepted just now may be served.
Task<> Acceptor::keep_rate() {
  const Instant now = shard_.clock().now();
  Instant until = now;
  const auto count_in = [&](RateLimiter& rate) {
    rate.record(1, now);
    until = std::max(until, std::min(rate.free_at(now), now + limits_.longest_hold));
  };
  count_in(rate_);
  if (!limits_.of_nodes) count_in(quota_.rate());
  while (!stopping_ && !tasks_.stopping() && shard_.clock().now() < until) {
    co_await closed_one_.wait_until(shard_.clock(), until);
  }
}

void Acceptor::share_with(const std::vector<ConnectionHost*>& others) {
  hosts_.insert(hosts_.end(), others.begin(), others.end());
  for (ConnectionHost* each : hosts_) each->share_with(hosts_);
}

/// To the shards in turn.
void Acceptor::hand_over(std::unique_ptr<runtime::Stream> stream) {
  auto tell = [this, address = stream->peer().host] {
    runtime::post(shard_, [this, address] { note_end(address); });
  };
  ConnectionHost& host = *hosts_[turns_++ % hosts_.size()];
  host.take(
      {.stream = stream->depart(), .session = nullptr, .begun = {}, .on_end = std::move(tell)});
}

void Acceptor::note_end(const std::string& address) {
  quota_.release(address);
  open_connections_.set(static_cast<double>(--count_));
  closed_one_.set();
}

void Acceptor::tell_limits() {
  for (ConnectionHost* each : hosts_) {
    runtime::post(each->shard(), [each, limits = limits_.connection, tls = limits_.tls] {
      each->configure(limits, tls);
    });
  }
}

Task<> Acceptor::stop(Duration patience) {
  stopping_ = true;
  listener_->close();
  closed_one_.set();
  quota_.released().set();
  auto drain = [](ConnectionHost& host) { host.drain(); };
  co_await runtime::call_on_each(shard_, hosts_, drain);
  const Instant deadline = shard_.clock().now() + patience;
  while (count_ > 0) {
    if (!co_await closed_one_.wait_until(shard_.clock(), deadline)) break;
  }
  auto close = [](ConnectionHost& host) { host.close(); };
  co_await runtime::call_on_each(shard_, hosts_, close);
  tasks_.cancel();
  co_await tasks_.join();
  auto join = [](ConnectionHost& host) { return host.join(); };
  co_await runtime::call_on_each(shard_, hosts_, join);
}

}  // namespace cairn::transport
