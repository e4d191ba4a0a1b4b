// SPDX-License-Identifier: Apache-2.0
// Real sockets are edge-triggered. These are the cases in which no further event arrives.
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "backends.hpp"

namespace cairn::runtime {
namespace socket_test {

using namespace std::chrono_literals;

template <class Backend>
class Sockets : public ::testing::Test {};
TYPED_TEST_SUITE(Sockets, testing::RealBackends, testing::BackendNames);

/// A stream of ours, and a plain socket at its other end.
struct Pair {
  explicit Pair(testing::Seams& s) : clock(s.shard.clock()), tasks(s.shard.context()) {}
  ~Pair() { ::close(peer); }

  /// Returns with a stream that has waited once, and so relies on events.
  Task<> connect(Network& network) {
    const auto listener = co_await network.listen({"127.0.0.1", 0});
    const sockaddr_in address{.sin_family = AF_INET,
                              .sin_port = htons((*listener)->local().port),
                              .sin_addr = {htonl(INADDR_LOOPBACK)},
                              .sin_zero = {}};
    EXPECT_EQ(::connect(peer, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    stream = *co_await (*listener)->accept();
    EXPECT_FALSE(co_await is_readable());
  }

  void send(std::string_view text, int flags = 0) const {
    EXPECT_EQ(::send(peer, text.data(), text.size(), flags), std::ssize(text));
  }

  /// "(none)" if the read does not end.
  Task<std::string> read(std::size_t room) {
    Bytes buffer(room);
    const auto got = co_await within(10s, stream->read_some(buffer));
    co_return got ? std::string(as_text(BytesView(buffer).first(*got))) : "(none)";
  }

  Task<bool> is_readable(Duration timeout = 20ms) {
    co_return (co_await within(timeout, stream->wait_readable())).has_value();
  }

  template <class T>
  Task<T> within(Duration timeout, Task<T> read) {
    Canceller watch;
    tasks.spawn(interrupt_after(timeout), watch);
    T result = co_await std::move(read);
    watch.cancel();
    co_await tasks.join();
    co_return result;
  }

  Task<> interrupt_after(Duration timeout) {
    if (co_await clock.sleep_for(timeout)) stream->interrupt_read();
  }

  Clock& clock;
  int peer = ::socket(AF_INET, SOCK_STREAM, 0);
  std::unique_ptr<Stream> stream;
  TaskGroup tasks;
};

Task<> end_behind_bytes(testing::Seams& s) {
  Pair pair(s);
  co_await pair.connect(s.network);
  pair.send("last words");
  ::shutdown(pair.peer, SHUT_WR);
  co_await pair.clock.sleep_for(20ms);
  EXPECT_EQ(co_await pair.read(100), "last words");
  EXPECT_TRUE(co_await pair.is_readable(10s));
  EXPECT_EQ(co_await pair.read(100), "");
  EXPECT_EQ(co_await pair.read(100), "");
}
TYPED_TEST(Sockets, an_end_that_came_with_the_last_bytes_is_seen) {
  TypeParam::run(end_behind_bytes);
}

Task<> bytes_behind_urgent(testing::Seams& s) {
  Pair pair(s);
  co_await pair.connect(s.network);
  pair.send("before!", MSG_OOB);
  pair.send("behind");
  co_await pair.clock.sleep_for(100ms);
  EXPECT_EQ(co_await pair.read(100), "before");
  EXPECT_EQ(co_await pair.read(100), "behind");
}
TYPED_TEST(Sockets, bytes_behind_urgent_data_are_seen) { TypeParam::run(bytes_behind_urgent); }

Task<> full_reads(testing::Seams& s) {
  Pair pair(s);
  co_await pair.connect(s.network);
  pair.send("12345678");
  EXPECT_EQ(co_await pair.read(4), "1234");
  EXPECT_TRUE(co_await pair.is_readable());
  EXPECT_EQ(co_await pair.read(4), "5678");
  EXPECT_FALSE(co_await pair.is_readable()) << "an idle connection would hold a buffer";
  pair.send("9");
  EXPECT_EQ(co_await pair.read(4), "9");
}
TYPED_TEST(Sockets, a_read_that_fills_its_buffer_may_have_left_more_or_nothing) {
  TypeParam::run(full_reads);
}

Task<> moved_after_wait(testing::Seams& s) {
  Pair pair(s);
  co_await pair.connect(s.network);
  const std::string text = std::string(3000, 'a') + "end";
  pair.send(text);
  EXPECT_TRUE(co_await pair.is_readable(10s));
  EXPECT_EQ(co_await pair.read(3), "aaa");
  pair.stream = s.network.receive(pair.stream->depart());
  EXPECT_EQ(co_await pair.read(4000), text.substr(3));
}
TYPED_TEST(Sockets, unread_bytes_move_with_the_connection) { TypeParam::run(moved_after_wait); }

Task<> write_much(Stream& stream, std::optional<bool>& written) {
  const Bytes mebibyte(1 << 20);
  const std::vector<BytesView> parts(256, mebibyte);
  written = (co_await stream.write(parts)).has_value();
}

Task<> stuck_write(testing::Seams& s) {
  Pair pair(s);
  co_await pair.connect(s.network);
  std::optional<bool> written;
  TaskGroup writer(s.shard.context());
  writer.start(write_much(*pair.stream, written));
  EXPECT_FALSE(co_await pair.is_readable());
  pair.send("meanwhile");
  EXPECT_EQ(co_await pair.read(100), "meanwhile");
  EXPECT_EQ(written, std::nullopt);
  pair.stream->close();
  co_await writer.join();
  EXPECT_EQ(written, false);
}
TYPED_TEST(Sockets, a_write_that_waits_outlasts_reads_and_ends_with_the_stream) {
  TypeParam::run(stuck_write);
}

}  // namespace socket_test
}  // namespace cairn::runtime
