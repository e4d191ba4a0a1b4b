// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <deque>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/transport/frame.hpp>

namespace cairn::transport {
namespace frame_test {

void append_frame(Bytes& to, std::size_t size, char fill) {
  std::byte length[4];
  store_big_endian(length, static_cast<std::int32_t>(size));
  append(to, length);
  append(to, as_bytes(std::string(size, fill)));
}

/// Feeds `bytes` in reads of at most `chunk`.
void feed(FrameBuffer& buffer, BytesView& bytes, std::size_t chunk) {
  const MutableBytes space = buffer.space();
  ASSERT_FALSE(space.empty());
  const std::size_t count = std::min({space.size(), bytes.size(), chunk});
  std::ranges::copy(bytes.first(count), space.begin());
  buffer.filled(count);
  bytes = bytes.subspan(count);
}

TEST(FrameBuffer, splits_frames_however_they_arrive_and_keeps_those_handed_out) {
  Random random(3);
  for (int round = 0; round < 30; ++round) {
    Bytes wire;
    std::vector<std::pair<std::size_t, char>> expected;
    for (int i = 0; i < 60; ++i) {
      const std::size_t size = random.below(random.chance(0.1) ? 400'000 : 300);
      const char fill = static_cast<char>('a' + i % 26);
      append_frame(wire, size, fill);
      expected.emplace_back(size, fill);
    }
    FrameBuffer buffer(1 << 20);
    std::vector<Frame> frames;
    for (BytesView left = wire; !left.empty();) {
      feed(buffer, left, 1 + random.below(100'000));
      while (true) {
        const auto next = buffer.next();
        ASSERT_TRUE(next);
        if (!*next) break;
        frames.push_back(**next);
      }
    }
    ASSERT_EQ(frames.size(), expected.size());
    for (std::size_t i = 0; i < frames.size(); ++i) {
      const auto [size, fill] = expected[i];
      ASSERT_EQ(as_text(frames[i].bytes), std::string(size, fill)) << i;
    }
    EXPECT_TRUE(buffer.empty());
  }
}

TEST(FrameBuffer, uses_a_block_again_once_its_frames_are_gone) {
  FrameBuffer buffer(1 << 20);
  Bytes wire;
  append_frame(wire, 50'000, 'x');
  for (int i = 0; i < 1000; ++i) {
    BytesView left = wire;
    while (!left.empty()) feed(buffer, left, 10'000);
    const auto frame = buffer.next();
    ASSERT_TRUE(*frame);
    EXPECT_LE(buffer.capacity(), 4 * FrameBuffer::block_size);
  }
}

/// Reads as much of `wire` each time as there is space for. How many reads that took.
int read_all(FrameBuffer& buffer, BytesView wire) {
  int reads = 0;
  for (; !wire.empty(); ++reads) {
    feed(buffer, wire, wire.size());
    while (*buffer.next()) continue;
  }
  return reads;
}

Bytes frames_of(std::size_t size, int count) {
  Bytes wire;
  for (int i = 0; i < count; ++i) append_frame(wire, size, 'x');
  return wire;
}

TEST(FrameBuffer, reads_several_large_frames_at_once_where_they_queue_up) {
  BlockPool pool;
  FrameBuffer buffer(1 << 20, &pool);
  EXPECT_LE(read_all(buffer, frames_of(100'000, 100)), 25);
}

TEST(FrameBuffer, takes_no_wide_block_for_small_frames_or_for_one_at_a_time) {
  BlockPool pool;
  FrameBuffer of_small(1 << 20, &pool), one_at_a_time(1 << 20, &pool);
  read_all(of_small, frames_of(16'000, 100));
  for (int i = 0; i < 20; ++i) read_all(one_at_a_time, frames_of(i == 0 ? 100'000 : 90'000, 1));
  EXPECT_LT(of_small.capacity(), BlockPool::wide_size);
  EXPECT_LT(one_at_a_time.capacity(), BlockPool::wide_size);
}

TEST(FrameBuffer, shares_a_bounded_number_of_wide_blocks_with_the_others_of_its_pool) {
  BlockPool pool;
  const Bytes wire = frames_of(100'000, 10);
  const auto is_wide = [](const FrameBuffer& one) {
    return one.capacity() >= BlockPool::wide_size;
  };
  std::vector<FrameBuffer> buffers(2 * BlockPool::most_wide, FrameBuffer(1 << 20, &pool));
  for (FrameBuffer& buffer : buffers) read_all(buffer, wire);
  EXPECT_EQ(std::ranges::count_if(buffers, is_wide), std::ptrdiff_t{BlockPool::most_wide});
  ASSERT_FALSE(is_wide(buffers.back()));
  buffers.front().release();
  read_all(buffers.back(), wire);
  EXPECT_TRUE(is_wide(buffers.back()));
}

TEST(FrameBuffer, keeps_frames_whole_in_wide_blocks_however_long_they_are_held) {
  Random random(5);
  BlockPool pool;
  for (std::size_t most_held = 0; most_held < 12; ++most_held) {
    Bytes wire;
    std::deque<std::string> expected;
    for (int i = 0; i < 60; ++i) {
      const std::size_t size = random.below(random.chance(0.05) ? 900'000 : 200'000);
      expected.emplace_back(size, static_cast<char>('a' + i % 26));
      append_frame(wire, size, static_cast<char>('a' + i % 26));
    }
    FrameBuffer buffer(1 << 20, &pool);
    std::deque<Frame> held;
    for (BytesView left = wire; !left.empty();) {
      feed(buffer, left, 1 + random.below(1'000'000));
      while (auto frame = *buffer.next()) held.push_back(*std::move(frame));
      for (; held.size() > (left.empty() ? 0 : most_held); held.pop_front(), expected.pop_front()) {
        ASSERT_TRUE(as_text(held.front().bytes) == expected.front());
      }
    }
    EXPECT_TRUE(expected.empty());
  }
}

TEST(FrameBuffer, refuses_a_length_before_anything_is_buffered_for_it) {
  for (const std::int32_t length : {-1, 1001, 0x7fffffff}) {
    FrameBuffer buffer(1000);
    std::byte bytes[4];
    store_big_endian(bytes, length);
    BytesView left = bytes;
    feed(buffer, left, 4);
    const auto next = buffer.next();
    ASSERT_FALSE(next);
    EXPECT_EQ(next.error().code, ErrorCode::invalid_request);
    EXPECT_LE(buffer.capacity(), FrameBuffer::block_size);
  }
}

TEST(FrameBuffer, names_the_protocol_that_was_spoken_instead) {
  const auto refusal = [](std::string_view greeting) {
    FrameBuffer buffer(100 << 20);
    BytesView left = as_bytes(greeting);
    feed(buffer, left, greeting.size());
    return std::string(buffer.next().error().why);
  };
  EXPECT_THAT(refusal("GET /metrics HTTP/1.1"), ::testing::HasSubstr("HTTP"));
  EXPECT_THAT(refusal("\x16\x03\x01\x02"), ::testing::HasSubstr("TLS"));
}

TEST(FrameBuffer, allocates_as_bytes_arrive_not_as_a_length_claims) {
  FrameBuffer buffer(100 << 20);
  Bytes wire;
  append_frame(wire, 100 << 20, 'x');
  BytesView left = BytesView(wire).first(300'000);
  while (!left.empty()) feed(buffer, left, 10'000);
  buffer.space();
  EXPECT_LE(buffer.capacity(), 1'500'000u);
}

TEST(FrameBuffer, holds_no_memory_when_released) {
  FrameBuffer buffer(1000);
  Bytes wire;
  append_frame(wire, 10, 'x');
  BytesView left = wire;
  feed(buffer, left, 100);
  const auto frame = buffer.next();
  buffer.release();
  EXPECT_EQ(buffer.capacity(), 0u);
  EXPECT_EQ(as_text((**frame).bytes), std::string(10, 'x'));
}

}  // namespace frame_test
}  // namespace cairn::transport
