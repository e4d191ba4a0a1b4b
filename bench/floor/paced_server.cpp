// SPDX-License-Identifier: Apache-2.0
// One small message each millisecond: mostly the price of waking up. The leader makes the system
// calls that a broker cannot do without: it receives the message, appends it, acknowledges it,
// reads it back, sends it to a consumer and receives that one's next request. With followers it
// first sends the message to them; each appends it and asks for the next, which acknowledges it.
#include <array>
#include <numeric>
#include <thread>
#include <vector>

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "append_file.hpp"
#include "common/measure.hpp"
#include "floor.hpp"

namespace cairn::bench {
namespace {

constexpr std::int64_t period = 1'000'000;  // ns
constexpr std::size_t requests = 5'000;
constexpr std::size_t message_size = 100;
// What is around it in Kafka's protocol.
constexpr std::size_t produce_size = 220, batch_size = 170, acknowledgement_size = 56;
constexpr std::size_t fetch_size = 96, fetched_size = 234;

struct Replication {
  const char* name;
  std::size_t followers = 0;
  bool flushed = false;  // by every replica, before it acknowledges
};

struct Ends {
  Descriptor server, client;
};

Ends connected(const Descriptor& listener) {
  Descriptor client = connect_to("127.0.0.1", port_of(listener));
  return {accept_one(listener), std::move(client)};
}

struct Connections {
  Ends producer, consumer;
  std::vector<Ends> followers;
};

void send_batch(const AppendFile& file, const Ends& to) {
  std::array<std::byte, fetched_size> answer{};
  const auto at = static_cast<off_t>(file.size() - batch_size);
  if (pread(file.number(), answer.data(), batch_size, at) != batch_size) give_up("read");
  send_all(to.server.number(), answer);
}

/// Returns its processor time.
double lead(const Connections& all, const Replication& replication, const FloorOptions& options) {
  AppendFile file(options.directory, Space::allocated);
  const Descriptor ready(epoll_create1(0));
  const auto watch = [&](const Ends& ends) {
    epoll_event event{.events = EPOLLIN, .data = {.fd = ends.server.number()}};
    if (epoll_ctl(ready.number(), EPOLL_CTL_ADD, event.data.fd, &event) != 0) give_up("epoll_ctl");
  };
  watch(all.producer);
  watch(all.consumer);
  for (const Ends& follower : all.followers) watch(follower);
  std::array<std::byte, produce_size> request{};
  std::size_t replicas = 0;  // that have the last message
  const double before = thread_cpu();
  for (std::size_t served = 0; served < requests;) {
    epoll_event event{};
    if (epoll_wait(ready.number(), &event, 1, -1) != 1) continue;
    if (recv(event.data.fd, request.data(), request.size(), 0) <= 0) give_up("receive");
    if (event.data.fd == all.consumer.server.number()) continue;
    if (event.data.fd == all.producer.server.number()) {
      file.append(BytesView(request).first(batch_size));
      for (const Ends& follower : all.followers) send_batch(file, follower);
      if (replication.flushed) file.sync();
    }
    if (++replicas <= replication.followers) continue;
    send_all(all.producer.server.number(), BytesView(request).first(acknowledgement_size));
    send_batch(file, all.consumer);
    replicas = 0;
    ++served;
  }
  return thread_cpu() - before;
}

/// Fetches every message and hands it to `take`. Returns its processor time.
template <class Take>
double fetch_all(const Ends& leader, Take take) {
  const std::array<std::byte, fetch_size> fetch{};
  std::array<std::byte, fetched_size> fetched{};
  const double before = thread_cpu();
  for (std::size_t i = 0; i < requests && receive_all(leader.client.number(), fetched); ++i) {
    take(BytesView(fetched).first(batch_size));
    send_all(leader.client.number(), fetch);
  }
  return thread_cpu() - before;
}

double follow(const Ends& leader, const Replication& replication, const FloorOptions& options) {
  AppendFile file(options.directory, Space::allocated);
  return fetch_all(leader, [&](BytesView batch) {
    file.append(batch);
    if (replication.flushed) file.sync();
  });
}

void produce(const Ends& leader) {
  const std::array<std::byte, produce_size> request{};
  std::array<std::byte, acknowledgement_size> acknowledged{};
  std::int64_t due = now_ns();
  for (std::size_t i = 0; i < requests; ++i) {
    sleep_until_ns(due += period);
    send_all(leader.client.number(), request);
    if (!receive_all(leader.client.number(), acknowledged)) give_up("receive");
  }
}

void measure_paced(const Replication& replication, const FloorOptions& options) {
  const Descriptor listener = listen_on_loopback();
  Connections all{connected(listener), connected(listener), {}};
  for (std::size_t i = 0; i < replication.followers; ++i) {
    all.followers.push_back(connected(listener));
  }
  std::vector<double> cpu(1 + replication.followers);
  std::vector<std::thread> threads;
  threads.emplace_back([&] { cpu.back() = lead(all, replication, options); });
  threads.emplace_back([&] { fetch_all(all.consumer, [](BytesView) {}); });
  for (std::size_t i = 0; i < replication.followers; ++i) {
    threads.emplace_back([&, i] { cpu[i] = follow(all.followers[i], replication, options); });
  }
  produce(all.producer);
  for (std::thread& thread : threads) thread.join();
  Row(replication.name)
      .count("bytes", message_size)
      .count("in_flight", 1)
      .number("server_us_per_request",
              std::reduce(cpu.begin(), cpu.end()) * 1e6 / static_cast<double>(requests))
      .print();
}

}  // namespace

void measure_paced_server(const FloorOptions& options) {
  measure_paced({.name = "paced_server"}, options);
}

void measure_paced_cluster(const FloorOptions& options) {
  measure_paced({.name = "paced_cluster", .followers = 2}, options);
  measure_paced({.name = "paced_cluster_flushed", .followers = 2, .flushed = true}, options);
}

}  // namespace cairn::bench
