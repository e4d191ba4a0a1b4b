// SPDX-License-Identifier: Apache-2.0
// One small message each millisecond: mostly the price of waking up. The leader makes the system
// calls that a broker cannot do without: it receives the message, appends it, acknowledges it,
// reads it back, sends it to a consumer and receives that one's next request. With followers it
// first sends the message to them; each appends it and asks for the next, which acknowledges it.
// As with cairn_bench, each node is a process and the client spins: what waking a node costs
// depends on both.
#include <array>
#include <csignal>
#include <vector>

#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "append_file.hpp"
#include "common/measure.hpp"
#include "floor.hpp"
#include "flusher.hpp"

namespace cairn::bench {
namespace {

constexpr std::int64_t period = 1'000'000;  // ns
constexpr std::size_t to_warm_up = 200;     // messages
constexpr std::size_t message_size = 100;
// What is around it in Kafka's protocol.
constexpr std::size_t produce_size = 220, batch_size = 170, acknowledgement_size = 56;
constexpr std::size_t fetch_size = 96, fetched_size = 234;

struct Replication {
  const char* name;
  std::size_t followers = 0;
  Flush flush = Flush::never;  // by every replica, before it acknowledges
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

std::size_t measured(const FloorOptions& options) {
  return static_cast<std::size_t>(options.seconds * 1e9 / period);
}

/// The last keeps the nodes alive until their time is read.
std::size_t messages(const FloorOptions& options) { return to_warm_up + measured(options) + 1; }

void watch(const Descriptor& epoll, const Descriptor& socket) {
  epoll_event event{.events = EPOLLIN, .data = {.fd = socket.number()}};
  if (epoll_ctl(epoll.number(), EPOLL_CTL_ADD, event.data.fd, &event) != 0) give_up("epoll_ctl");
}

void lead(const Connections& all, const Replication& replication, const FloorOptions& options) {
  AppendFile file(options.directory, Space::allocated);
  const auto flusher = make_flusher(replication.flush, file);
  const Descriptor ready(epoll_create1(0));
  watch(ready, all.producer.server);
  watch(ready, all.consumer.server);
  for (const Ends& follower : all.followers) watch(ready, follower.server);
  std::array<std::byte, produce_size> request{};
  std::size_t replicas = 0;  // that have the last message
  for (std::size_t served = 0; served < messages(options);) {
    epoll_event event{};
    if (epoll_wait(ready.number(), &event, 1, -1) != 1) continue;
    if (recv(event.data.fd, request.data(), request.size(), 0) <= 0) give_up("receive");
    if (event.data.fd == all.consumer.server.number()) continue;
    if (event.data.fd == all.producer.server.number()) {
      file.append(BytesView(request).first(batch_size));
      for (const Ends& follower : all.followers) send_batch(file, follower);
      flusher->flush();
    }
    if (++replicas <= replication.followers) continue;
    send_all(all.producer.server.number(), BytesView(request).first(acknowledgement_size));
    send_batch(file, all.consumer);
    replicas = 0;
    ++served;
  }
}

void follow(const Ends& leader, const Replication& replication, const FloorOptions& options) {
  AppendFile file(options.directory, Space::allocated);
  const auto flusher = make_flusher(replication.flush, file);
  const std::array<std::byte, fetch_size> fetch{};
  std::array<std::byte, fetched_size> fetched{};
  for (std::size_t i = 0; i < messages(options); ++i) {
    if (!receive_all(leader.client.number(), fetched)) give_up("receive");
    file.append(BytesView(fetched).first(batch_size));
    flusher->flush();
    send_all(leader.client.number(), fetch);
  }
}

/// In a process of its own, which does not outlive this one.
template <class Node>
pid_t start(Node node) {
  const pid_t child = fork();
  if (child < 0) give_up("fork");
  if (child > 0) return child;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  node();
  _exit(0);
}

/// The producer and the consumer.
class PacedClient {
 public:
  explicit PacedClient(const Connections& all) : all_(all) {
    watch(ready_, all.producer.client);
    watch(ready_, all.consumer.client);
  }

  void send(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) send_one();
  }

 private:
  static constexpr std::int64_t patience = 30'000'000'000;  // ns

  void send_one() {
    send_all(all_.producer.client.number(), BytesView(bytes_).first(produce_size));
    due_ += period;
    const std::int64_t sent = now_ns();
    for (int answers = 0; answers < 2 || now_ns() < due_;) {
      if (now_ns() - sent > patience) give_up("a node does not answer");
      epoll_event event{};
      if (epoll_wait(ready_.number(), &event, 1, 0) != 1) continue;
      if (recv(event.data.fd, bytes_.data(), bytes_.size(), 0) <= 0) give_up("receive");
      ++answers;
      if (event.data.fd == all_.consumer.client.number()) {
        send_all(event.data.fd, BytesView(bytes_).first(fetch_size));
      }
    }
  }

  const Connections& all_;
  Descriptor ready_{epoll_create1(0)};
  std::array<std::byte, fetched_size> bytes_{};
  std::int64_t due_ = now_ns();
};

void measure_paced(const Replication& replication, const FloorOptions& options) {
  const Descriptor listener = listen_on_loopback();
  Connections all{connected(listener), connected(listener), {}};
  for (std::size_t i = 0; i < replication.followers; ++i) {
    all.followers.push_back(connected(listener));
  }
  std::vector<pid_t> nodes{start([&] { lead(all, replication, options); })};
  for (const Ends& leader : all.followers) {
    nodes.push_back(start([&] { follow(leader, replication, options); }));
  }
  PacedClient client(all);
  client.send(to_warm_up);
  const double before = process_cpu(nodes);
  client.send(measured(options));
  const double cpu = process_cpu(nodes) - before;
  client.send(1);
  for (const pid_t node : nodes) waitpid(node, nullptr, 0);
  Row(replication.name)
      .count("bytes", message_size)
      .count("in_flight", 1)
      .number("server_us_per_request", cpu * 1e6 / static_cast<double>(measured(options)))
      .print();
}

}  // namespace

void measure_paced_server(const FloorOptions& options) {
  measure_paced({.name = "paced_server"}, options);
}

void measure_paced_cluster(const FloorOptions& options) {
  measure_paced({.name = "paced_cluster", .followers = 2}, options);
}

void measure_paced_flushes(const FloorOptions& options, Flush how) {
  if (how == Flush::by_io_uring && !has_io_uring()) return;
  const char* name = how == Flush::in_place    ? "paced_cluster_flushed"
                     : how == Flush::by_thread ? "paced_cluster_flushed_by_thread"
                                               : "paced_cluster_flushed_by_io_uring";
  measure_paced({.name = name, .followers = 2, .flush = how}, options);
}

}  // namespace cairn::bench
