// SPDX-License-Identifier: Apache-2.0
// What requests and answers may hold, and who waits or goes when it runs short.
#include "scripted_server.hpp"

namespace cairn::transport {
namespace memory_test {

using namespace testing;

template <class Backend>
class Buffers : public ::testing::Test {};
TYPED_TEST_SUITE(Buffers, runtime::testing::Backends, runtime::testing::BackendNames);

Task<> large_frames_in_pieces(Seams& s) {
  Server server(s);
  const std::int64_t all = server.memory.left();
  constexpr std::int64_t length = 1'000'000;
  Client first = co_await server.connect();
  Bytes begun(200'000);  // of the first frame
  store_big_endian(begun.data(), static_cast<std::int32_t>(length));
  const BytesView parts[] = {begun};
  EXPECT_TRUE(co_await first.stream->write(parts));
  co_await s.shard.clock().sleep_for(100ms);
  EXPECT_EQ(server.memory.left(), all - length);
  first.stream->close();
  co_await s.shard.clock().sleep_for(100ms);
  EXPECT_EQ(server.memory.left(), all);
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, a_large_request_counts_before_it_has_all_arrived) {
  runtime::testing::SimulatedBackend::run(large_frames_in_pieces);
}

Task<> answers_not_taken(Seams& s) {
  Server server(s);
  const std::size_t room = server.memory.answer_room();
  Client client = co_await server.connect();
  co_await client.send(Strings(10, "echo big"));
  co_await s.shard.clock().sleep_for(1s);
  EXPECT_LT(server.memory.answer_room(), room);
  client.stream->close();
  co_await s.shard.clock().sleep_for(1s);
  EXPECT_EQ(server.memory.answer_room(), room);
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, answers_that_nobody_takes_leave_less_room_for_others) {
  runtime::testing::SimulatedBackend::run(answers_not_taken);
}

Task<> take_when_free(Seams& s, RequestMemory& memory, std::size_t bytes, int& served) {
  if (!co_await memory.wait_for_room(s.shard.clock())) co_return;
  memory.take(bytes);
  ++served;
}

Task<> budget_of_two_shards(Seams& s) {
  RequestMemory busy(1'000'000);
  RequestMemory other(busy.budget());
  busy.take(999'999);
  EXPECT_TRUE(busy.has_room()) << "one shard may use all of it";
  busy.take(1);
  EXPECT_FALSE(other.has_room());
  busy.hold_answer(900'000);
  EXPECT_TRUE(other.is_short_for_answers());

  int served = 0;
  runtime::TaskGroup tasks(s.shard.context());
  for (int i = 0; i < 3; ++i) tasks.spawn(take_when_free(s, other, 10, served));
  co_await s.shard.clock().sleep_for(100ms);
  EXPECT_EQ(served, 0);
  busy.give_back(1'000'000);
  EXPECT_FALSE(busy.has_room()) << "the shard that has waited goes first";
  co_await s.shard.clock().sleep_for(100ms);
  EXPECT_EQ(served, 3);
  EXPECT_TRUE(busy.has_room());

  busy.take(1'000'000);
  tasks.spawn(take_when_free(s, other, 10, served));
  co_await s.shard.clock().sleep_for(100ms);
  tasks.cancel();
  co_await tasks.join();
  busy.give_back(1'000'000);
  EXPECT_TRUE(busy.has_room()) << "a cancelled waiter reserves nothing";
}
TEST(RequestMemory, is_one_budget_for_all_shards) {
  runtime::testing::SimulatedBackend::run(budget_of_two_shards);
}

Task<> memory_budget(Seams& s) {
  Server server(s);
  const std::int64_t all = server.memory.left();
  server.memory.take(static_cast<std::size_t>(all));
  Client large = co_await server.connect();
  Client small = co_await server.connect();
  const std::string request = "echo" + std::string(100'000, '.');
  co_await large.send({request});
  co_await small.send({"echo"});
  EXPECT_EQ(co_await small.receive(), "echo");
  co_await s.shard.clock().sleep_for(100ms);
  EXPECT_EQ(server.script.started, Strings{"echo"});
  server.memory.give_back(static_cast<std::size_t>(all));
  EXPECT_EQ(co_await large.receive(), request);
  EXPECT_EQ(server.memory.left(), all);
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, only_small_requests_are_read_while_the_request_memory_is_used_up) {
  runtime::testing::SimulatedBackend::run(memory_budget);
}

Task<> parked(Seams& s) {
  Server server(s);
  const std::int64_t all = server.memory.left();
  Client client = co_await server.connect();
  const std::string request = "park" + std::string(1'000'000, '.');
  co_await client.send({request});
  while (server.script.started.empty()) co_await s.shard.clock().sleep_for(1ms);
  EXPECT_TRUE(server.script.ended.empty());
  EXPECT_EQ(server.memory.left(), all);
  EXPECT_EQ(co_await client.receive(), request);
  EXPECT_EQ(server.memory.left(), all) << "given back once";
  co_await client.send({"echo"});
  EXPECT_EQ(co_await client.receive(), "echo");
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, a_request_that_waits_for_others_may_give_it_back_before_its_answer) {
  runtime::testing::SimulatedBackend::run(parked);
}

const std::string parked_request = "over park" + std::string(1'000'000, '.');

/// Its large request waits for others, and lets the next one start.
Task<Client> with_parked_request(Seams& s, Server& server) {
  Client client = co_await server.connect();
  co_await client.send({parked_request});
  while (server.script.started.empty()) co_await s.shard.clock().sleep_for(1ms);
  co_return client;
}

Task<> parked_while_others_start(Seams& s) {
  Server server(s);
  const std::int64_t all = server.memory.left();
  Client client = co_await with_parked_request(s, server);
  co_await s.shard.clock().sleep_for(150ms);
  EXPECT_TRUE(server.script.ended.empty());
  EXPECT_EQ(server.memory.left(), all);
  co_await client.send({"echo"});
  EXPECT_EQ(co_await client.receive(), parked_request);
  EXPECT_EQ(co_await client.receive(), "echo");
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, may_be_given_back_while_the_next_request_is_read) {
  runtime::testing::SimulatedBackend::run(parked_while_others_start);
}

Task<> buffer_of_parked(Seams& s) {
  Server server(s);
  server.script.parking = 3s;
  Client client = co_await with_parked_request(s, server);
  while (!server.script.buffer.expired()) co_await s.shard.clock().sleep_for(1ms);
  EXPECT_TRUE(server.script.ended.empty()) << "it was kept until the answer";
  co_await client.send({"echo"});
  EXPECT_EQ(co_await client.receive(), parked_request);
  EXPECT_EQ(co_await client.receive(), "echo");
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, a_connection_that_waits_for_an_answer_gives_its_buffer_back) {
  runtime::testing::SimulatedBackend::run(buffer_of_parked);
}

Task<> buffer_while_short(Seams& s) {
  Server server(s, {}, {}, 1000);  // which the request uses up
  Client client = co_await with_parked_request(s, server);
  const Instant start = s.shard.clock().now();
  while (!server.script.buffer.expired()) co_await s.shard.clock().sleep_for(1ms);
  EXPECT_LT(s.shard.clock().now() - start, 1s);
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, while_it_is_used_up_no_buffer_is_kept_for_the_next_request) {
  runtime::testing::SimulatedBackend::run(buffer_while_short);
}

Task<> stop_without_buffer(Seams& s) {
  Server server(s);
  server.script.parking = 3s;
  Client client = co_await with_parked_request(s, server);
  while (!server.script.buffer.expired()) co_await s.shard.clock().sleep_for(1ms);
  const Instant start = s.shard.clock().now();
  runtime::TaskGroup stopping(s.shard.context());
  stopping.spawn(server.acceptor->stop(1min));
  EXPECT_EQ(co_await client.receive(), parked_request);
  co_await stopping.join();
  EXPECT_LT(s.shard.clock().now() - start, 30s);
}
TYPED_TEST(Buffers, that_are_gone_do_not_hold_up_a_stop) { TypeParam::run(stop_without_buffer); }

Task<> hoarding(Seams& s) {
  constexpr std::int64_t length = 1'000'000;
  Server server(s, {}, {}, length);
  Client hoarder = co_await server.connect();
  Bytes begun(1000);
  store_big_endian(begun.data(), static_cast<std::int32_t>(length));
  const BytesView parts[] = {begun};
  EXPECT_TRUE(co_await hoarder.stream->write(parts));
  co_await s.shard.clock().sleep_for(1s);
  Client other = co_await server.connect();
  const std::string request = "echo" + std::string(100'000, '.');
  co_await other.send({request});
  const Instant start = s.shard.clock().now();
  EXPECT_EQ(co_await other.receive(), request);
  EXPECT_LE(s.shard.clock().now() - start, 35s);
  co_await server.acceptor->stop(1s);
}
TEST(RequestMemory, who_stops_amid_a_large_request_does_not_keep_others_waiting) {
  runtime::testing::SimulatedBackend::run(hoarding);
}

/// How long a client is kept that asked for so much and takes nothing of it.
Task<Duration> patience_with(Seams& s, std::int64_t memory, std::size_t requests) {
  Server server(s, {}, {}, memory);
  Client client = co_await server.connect();
  const Instant start = s.shard.clock().now();
  co_await client.send(Strings(requests, "echo big"));
  do co_await s.shard.clock().sleep_for(1s);
  while (server.acceptor->connections() > 0);
  const Duration kept = s.shard.clock().now() - start;
  co_await server.acceptor->stop(1s);
  co_return kept;
}
Task<> patience_by_memory(Seams& s) {
  const Duration usual = co_await patience_with(s, 100'000'000, 10);  // which take 2 MB
  EXPECT_GE(usual, 10min);
  const Duration short_of_it = co_await patience_with(s, 2'000'000, 10);
  EXPECT_GE(short_of_it, 30s);
  EXPECT_LE(short_of_it, 35s);
}
TEST(RequestMemory, a_reader_may_pause_as_long_as_nobody_needs_the_memory) {
  runtime::testing::SimulatedBackend::run(patience_by_memory);
}

}  // namespace memory_test
}  // namespace cairn::transport
