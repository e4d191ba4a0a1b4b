// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <thread>

#include "backends.hpp"

namespace cairn::runtime {
namespace connection_closer_test {

template <class Backend>
class ConnectionClosers : public ::testing::Test {};
TYPED_TEST_SUITE(ConnectionClosers, testing::Backends, testing::BackendNames);

struct Pair {
  std::unique_ptr<Stream> client, server;
};

Task<Pair> connect_to(testing::Seams& s, Listener& listener) {
  auto client = co_await s.network.connect(listener.local());
  auto server = co_await listener.accept();
  co_return Pair{*std::move(client), *std::move(server)};
}

Task<bool> has_ended(Stream& stream) {
  std::array<std::byte, 8> buffer{};
  const auto read = co_await stream.read_some(buffer);
  co_return !read || *read == 0;
}

Task<bool> carries_bytes(Pair& pair) {
  const std::array<BytesView, 1> parts{as_bytes(std::string_view("x"))};
  const Result<> written = co_await pair.server->write(parts);
  const bool ended = co_await has_ended(*pair.client);
  co_return written && !ended;
}

Task<> close_everything(testing::Seams& s) {
  auto listener = *co_await s.network.listen({"127.0.0.1", 0});
  const auto closer = listener->closer();
  Pair plain = co_await connect_to(s, *listener);
  Pair moved = co_await connect_to(s, *listener);
  moved.server = s.network.receive(moved.server->depart());
  Pair moving = co_await connect_to(s, *listener);
  const auto detached = moving.server->depart();
  const auto waiting = *co_await s.network.connect(listener->local());
  std::thread([&] { closer->close_connections(); }).join();  // while this shard is blocked
  for (Stream* stream : {plain.client.get(), moved.client.get(), moving.client.get(), waiting.get(),
                         plain.server.get(), moved.server.get()}) {
    EXPECT_TRUE(co_await has_ended(*stream));
  }
}
TYPED_TEST(ConnectionClosers, end_accepted_moved_and_waiting_connections_from_another_thread) {
  TypeParam::run(close_everything);
}

Task<> reuse_descriptors(testing::Seams& s) {
  auto listener = *co_await s.network.listen({"127.0.0.1", 0});
  auto other = *co_await s.network.listen({"127.0.0.1", 0});
  const auto closer = listener->closer();
  Pair closed = co_await connect_to(s, *listener);
  Pair dropped = co_await connect_to(s, *listener);
  Pair lost = co_await connect_to(s, *listener);
  closed.server->close();
  dropped.server.reset();
  lost.server->depart();
  listener.reset();
  Pair first = co_await connect_to(s, *other);
  Pair second = co_await connect_to(s, *other);
  closer->close_connections();
  EXPECT_TRUE(co_await carries_bytes(first));
  EXPECT_TRUE(co_await carries_bytes(second));
}
TYPED_TEST(ConnectionClosers, leave_other_connections_alone_that_reuse_a_descriptor) {
  TypeParam::run(reuse_descriptors);
}

Task<> accept_into(Listener& listener, Pair& pair) { pair.server = *co_await listener.accept(); }

Task<> suspend_and_resume(testing::Seams& s) {
  auto listener = *co_await s.network.listen({"127.0.0.1", 0});
  const auto closer = listener->closer();
  Pair later;
  TaskGroup group(s.shard.context());
  group.spawn(accept_into(*listener, later));
  closer->suspend();
  const auto rejected = co_await s.network.connect(listener->local());
  EXPECT_TRUE(rejected);
  EXPECT_TRUE(co_await has_ended(**rejected));
  EXPECT_EQ(later.server, nullptr);
  closer->resume();
  later.client = *co_await s.network.connect(listener->local());
  co_await group.join();
  EXPECT_TRUE(co_await carries_bytes(later));
}
TYPED_TEST(ConnectionClosers, close_new_connections_while_suspended_without_refusing_them) {
  TypeParam::run(suspend_and_resume);
}

}  // namespace connection_closer_test
}  // namespace cairn::runtime
