// SPDX-License-Identifier: Apache-2.0
// The server's side against a scripted session, mostly in the simulated world.
#include "scripted_server.hpp"

namespace cairn::transport {
namespace connection_test {

using namespace testing;

template <class Backend>
class Connections : public ::testing::Test {};
TYPED_TEST_SUITE(Connections, runtime::testing::Backends, runtime::testing::BackendNames);

Task<> ordered(Seams& s) {
  Server server(s);
  Client client = co_await server.connect();
  co_await client.send({"over 1", "over 2", "none", "slow 3", "echo 4"});
  Strings replies;
  for (int i = 0; i < 4; ++i) replies.push_back(co_await client.receive());
  EXPECT_EQ(replies, (Strings{"over 1", "over 2", "slow 3", "echo 4"}));
  EXPECT_EQ(server.script.started, (Strings{"over 1", "over 2", "none", "slow 3", "echo 4"}));
  co_await server.acceptor->stop(1s);
  EXPECT_EQ(co_await client.receive(), "");
}
TYPED_TEST(Connections, replies_keep_the_order_of_requests_that_overlap) {
  TypeParam::run(ordered);
}

Task<> one_at_a_time(Seams& s) {
  Server server(s);
  Client client = co_await server.connect();
  co_await client.send({"slow 1"});
  co_await client.send({"echo 2"});
  co_await s.shard.clock().sleep_for(50ms);
  EXPECT_EQ(server.script.started, (Strings{"slow 1"}));
  EXPECT_EQ(co_await client.receive(), "slow 1");
  EXPECT_EQ(co_await client.receive(), "echo 2");
  co_await server.acceptor->stop(1s);
}
TEST(Connections, requests_that_do_not_overlap_wait_for_each_other) {
  runtime::testing::SimulatedBackend::run(one_at_a_time);
}

Task<> early_reply(Seams& s) {
  Server server(s);
  Client client = co_await server.connect();
  const Instant start = s.shard.clock().now();
  co_await client.send({"echo 1", "slow 2"});
  EXPECT_EQ(co_await client.receive(), "echo 1");
  EXPECT_LT(s.shard.clock().now() - start, 90ms);
  EXPECT_EQ(co_await client.receive(), "slow 2");
  co_await server.acceptor->stop(1s);
}
TEST(Connections, a_reply_does_not_wait_for_a_slow_request_behind_it) {
  runtime::testing::SimulatedBackend::run(early_reply);
}

Task<> closing(Seams& s) {
  Server server(s);
  Client client = co_await server.connect();
  co_await client.send({"echo 1", "close 2", "echo 3"});
  EXPECT_EQ(co_await client.receive(), "echo 1");
  EXPECT_EQ(co_await client.receive(), "close 2");
  EXPECT_EQ(co_await client.receive(), "");
  EXPECT_EQ(server.script.started.size(), 2u);
  co_await server.acceptor->stop(1s);
}
TYPED_TEST(Connections, a_closing_reply_is_the_last) { TypeParam::run(closing); }

Task<> bad_length(Seams& s) {
  AcceptorLimits limits;
  limits.connection.max_request_bytes = 100;
  Server server(s, limits);
  Client client = co_await server.connect();
  const std::vector<std::string> requests{"echo 1", std::string(101, 'x')};
  co_await client.send(requests);
  EXPECT_EQ(co_await client.receive(), "echo 1");
  EXPECT_EQ(co_await client.receive(), "");
  co_await server.acceptor->stop(1s);
}
TYPED_TEST(Connections, a_frame_above_the_limit_closes_after_the_earlier_replies) {
  TypeParam::run(bad_length);
}

Task<> caps(Seams& s) {
  Server server(s, {}, {.per_address = 1});
  Client first = co_await server.connect();
  co_await first.send({"echo 1"});
  EXPECT_EQ(co_await first.receive(), "echo 1");
  Client second = co_await server.connect();
  co_await second.send({"echo 2"});
  EXPECT_EQ(co_await second.receive(), "");
  first.stream->close();
  while (server.acceptor->connections() > 0) co_await s.shard.clock().sleep_for(1ms);
  Client third = co_await server.connect();
  co_await third.send({"echo 3"});
  EXPECT_EQ(co_await third.receive(), "echo 3");
  co_await server.acceptor->stop(1s);
  EXPECT_EQ(server.acceptor->connections(), 0u);
}
TYPED_TEST(Connections, an_address_has_no_more_connections_than_its_limit) { TypeParam::run(caps); }

Task<> total_cap(Seams& s) {
  Server server(s, {}, {.in_all = 2});
  Client first = co_await server.connect();
  Client second = co_await server.connect();
  Client third = co_await server.connect();  // waits in the backlog
  co_await third.send({"echo 3"});
  while (server.acceptor->connections() < 2) co_await s.shard.clock().sleep_for(1ms);
  co_await s.shard.clock().sleep_for(50ms);
  EXPECT_EQ(server.acceptor->connections(), 2u);
  first.stream->close();
  EXPECT_EQ(co_await third.receive(), "echo 3");
  co_await server.acceptor->stop(1s);
}
TYPED_TEST(Connections, beyond_the_total_a_connection_waits_for_another_to_go) {
  TypeParam::run(total_cap);
}

Task<> nodes_beyond_the_total(Seams& s) {
  AcceptorLimits limits;
  limits.of_nodes = true;
  Server server(s, limits, {.in_all = 1});
  std::vector<Client> nodes(3);
  for (Client& node : nodes) {
    node = co_await server.connect();
    co_await node.send({"echo"});
    EXPECT_EQ(co_await node.receive(), "echo");
  }
  co_await server.acceptor->stop(1s);
}
TYPED_TEST(Connections, other_nodes_come_in_also_beyond_the_total) {
  TypeParam::run(nodes_beyond_the_total);
}

Task<> rate_of_listener(Seams& s) {
  AcceptorLimits limits;
  limits.rate = {.per_second = 2};
  limits.longest_hold = 100ms;
  Server server(s, limits);
  std::vector<Client> clients(4);
  const Instant start = s.shard.clock().now();
  for (Client& client : clients) {
    client = co_await server.connect();
    co_await client.send({"echo"});
    EXPECT_EQ(co_await client.receive(), "echo");
  }
  const Duration took = s.shard.clock().now() - start;
  EXPECT_GE(took, 350ms);  // 2 a second, but none is held longer than it may be
  EXPECT_LT(took, 2s);
  co_await server.acceptor->stop(1s);
}
TEST(Connections, above_the_rate_a_connection_waits) {
  runtime::testing::SimulatedBackend::run(rate_of_listener);
}

Task<> rate_of_all(Seams& s) {
  constexpr Rate slow{.per_second = 1};
  for (const bool of_nodes : {false, true}) {
    AcceptorLimits limits;
    limits.of_nodes = of_nodes;
    limits.longest_hold = 100ms;
    Server server(s, limits, {.rate = slow});
    const Instant start = s.shard.clock().now();
    std::vector<Client> clients(4);
    for (Client& client : clients) {
      client = co_await server.connect();
      co_await client.send({"echo"});
      EXPECT_EQ(co_await client.receive(), "echo");
    }
    EXPECT_EQ(s.shard.clock().now() - start < 250ms, of_nodes);
    co_await server.acceptor->stop(1s);
  }
}
TEST(Connections, the_rate_of_all_listeners_does_not_hold_up_other_nodes) {
  runtime::testing::SimulatedBackend::run(rate_of_all);
}

Task<> stop_while_held_up(Seams& s) {
  AcceptorLimits limits;
  limits.rate = {.per_second = 1};
  limits.longest_hold = 60s;
  Server server(s, limits);
  Client client = co_await server.connect();
  co_await client.send({"echo"});
  co_await s.shard.clock().sleep_for(50ms);
  const Instant start = s.shard.clock().now();
  co_await server.acceptor->stop(1s);
  EXPECT_LT(s.shard.clock().now() - start, 1s);
  EXPECT_EQ(co_await client.receive(), "");
}
TEST(Connections, stopping_does_not_wait_for_who_is_held_up) {
  runtime::testing::SimulatedBackend::run(stop_while_held_up);
}

Task<> drain(Seams& s) {
  Server server(s);
  Client busy = co_await server.connect();
  Client idle = co_await server.connect();
  co_await busy.send({"over 1", "slow 2"});
  while (server.script.started.size() < 2 || server.acceptor->connections() < 2)
    co_await s.shard.clock().sleep_for(1ms);
  const Instant start = s.shard.clock().now();
  co_await server.acceptor->stop(200s);
  EXPECT_LT(s.shard.clock().now() - start, 200s);
  EXPECT_EQ(co_await busy.receive(), "over 1");
  EXPECT_EQ(co_await busy.receive(), "slow 2");
  EXPECT_EQ(co_await busy.receive(), "");
  EXPECT_EQ(co_await idle.receive(), "");
}
TYPED_TEST(Connections, stopping_answers_what_has_begun) { TypeParam::run(drain); }

Task<> impatient(Seams& s) {
  Server server(s);
  Client client = co_await server.connect();
  co_await client.send({"over 1", "over 2", "over 3"});
  co_await s.shard.clock().sleep_for(20ms);
  co_await server.acceptor->stop(1ms);
  EXPECT_EQ(server.acceptor->connections(), 0u);
}
TYPED_TEST(Connections, stopping_without_patience_cancels_what_has_begun) {
  TypeParam::run(impatient);
}

Task<> idle_close(Seams& s) {
  AcceptorLimits limits;
  limits.connection.max_idle = 10s;
  Server server(s, limits);
  Client client = co_await server.connect();
  co_await client.send({"echo 1"});
  EXPECT_EQ(co_await client.receive(), "echo 1");
  co_await s.shard.clock().sleep_for(5s);  // its buffer is gone by now
  co_await client.send({"echo 2"});
  EXPECT_EQ(co_await client.receive(), "echo 2");
  const Instant start = s.shard.clock().now();
  EXPECT_EQ(co_await client.receive(), "");
  EXPECT_GE(s.shard.clock().now() - start, 9s);
  EXPECT_LE(s.shard.clock().now() - start, 13s);
  co_await server.acceptor->stop(1s);
}
TEST(Connections, an_idle_connection_is_closed_and_a_quiet_one_serves_on) {
  runtime::testing::SimulatedBackend::run(idle_close);
}

Task<> no_idle_close(Seams& s) {
  AcceptorLimits limits;
  limits.connection.max_idle = -1ms;
  Server server(s, limits);
  Client client = co_await server.connect();
  co_await s.shard.clock().sleep_for(30min);
  co_await client.send({"echo"});
  EXPECT_EQ(co_await client.receive(), "echo");
  co_await server.acceptor->stop(1s);
}
TEST(Connections, may_be_idle_for_ever_where_the_limit_is_negative) {
  runtime::testing::SimulatedBackend::run(no_idle_close);
}

Task<> slow_reader(Seams& s) {
  AcceptorLimits limits;
  limits.connection.max_pipelined_bytes = 1'000'000;
  limits.connection.max_idle = 5s;
  Server server(s, limits);
  Client client = co_await server.connect();
  co_await client.send(Strings(100, "echo big"));
  co_await s.shard.clock().sleep_for(3s);
  EXPECT_LE(server.script.started.size(), 10u);  // it was made to wait
  co_await s.shard.clock().sleep_for(10s);
  EXPECT_EQ(server.acceptor->connections(), 0u);  // and was given up
  co_await server.acceptor->stop(1s);
}
TEST(Connections, a_reader_that_takes_nothing_is_bounded_and_then_cut_off) {
  runtime::testing::SimulatedBackend::run(slow_reader);
}

Task<> timed_sending(Seams& s) {
  Server server(s);
  Client client = co_await server.connect();
  co_await client.send({"echo big", "echo big"});  // more than the network takes unread
  co_await s.shard.clock().sleep_for(2s);
  co_await client.receive();
  co_await client.receive();
  co_await server.acceptor->stop(1s);
  EXPECT_GE(server.script.send_times.max(), 1.9);
}
TEST(Connections, an_answer_counts_as_sent_when_its_last_byte_is) {
  runtime::testing::SimulatedBackend::run(timed_sending);
}

Task<> timed_queueing(Seams& s) {
  Server server(s);
  Client client = co_await server.connect();
  co_await client.send({"echo big", "echo big", "slow"});  // the first two fill the network
  co_await s.shard.clock().sleep_for(2s);
  for (int i = 0; i < 3; ++i) co_await client.receive();
  co_await server.acceptor->stop(1s);
  EXPECT_GE(server.script.queue_times.max(), 1.8);
}
TEST(Connections, an_answer_behind_others_is_not_being_sent_yet) {
  runtime::testing::SimulatedBackend::run(timed_queueing);
}

Task<> steady_reader(Seams& s) {
  AcceptorLimits limits;
  limits.connection.max_idle = 5s;
  Server server(s, limits);
  Client client = co_await server.connect();
  co_await client.send(Strings(10, "echo big"));
  const Instant began = s.shard.clock().now();
  Bytes some(50'000);
  std::size_t received = 0;
  while (received < 2'000'000) {  // takes 20 s, and one write holds most of it
    const Instant now = s.shard.clock().now();
    const auto due = began + std::chrono::microseconds(10 * received);
    if (due > now) co_await s.shard.clock().sleep_for(due - now);
    const auto read = co_await client.stream->read_some(some);
    if (!read || *read == 0) break;
    received += *read;
  }
  EXPECT_GE(received, 2'000'000u);
  co_await server.acceptor->stop(1s);
}
TEST(Connections, a_reader_that_is_slow_but_steady_gets_all) {
  runtime::testing::SimulatedBackend::run(steady_reader);
}

/// The reply waits a turn for those behind it, and the host's sweep may come in that turn.
/// On real sockets, where both requests come in one read.
Task<> swept_before_first_write(Seams& s) {
  const Strings requests{"echo 1", "slow 2"};
  const ConnectionLimits limits{.max_idle = 5s};  // less than the clock has counted so far
  Script script(s.shard.clock());
  RequestMemory memory;
  auto listener = co_await s.network.listen({"127.0.0.1", 0});
  Client client{.stream = *co_await s.network.connect((*listener)->local())};
  auto accepted = co_await (*listener)->accept();
  co_await client.send(requests);
  EXPECT_TRUE(co_await (*accepted)->wait_readable());
  runtime::TaskGroup tasks(s.shard.context());
  Connection connection(s.shard, tasks, *std::move(accepted), script.open_session({}), memory,
                        limits);
  tasks.spawn(connection.run());
  for (int turn = 0; turn < 20; ++turn) {
    connection.look_after(s.shard.clock().now());
    co_await runtime::let_others();
  }
  EXPECT_EQ(script.started, requests);
  for (const std::string& request : requests) EXPECT_EQ(co_await client.receive(), request);
  connection.close();
  co_await tasks.join();
}
TEST(Connections, a_new_connection_is_not_cut_off_before_its_first_reply) {
  runtime::testing::RealBackend::run(swept_before_first_write);
}

}  // namespace connection_test
}  // namespace cairn::transport
