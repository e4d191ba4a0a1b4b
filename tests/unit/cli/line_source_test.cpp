// SPDX-License-Identifier: Apache-2.0
// Tests how input is split into lines, with the encodings and line endings of common editors.
#include "src/cli/records/line_source.hpp"

#include <gmock/gmock.h>

#include "desk.hpp"

namespace cairn::cli {
namespace line_source_test {

using namespace testing;
using namespace std::string_view_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

using Lines = std::vector<std::string>;

/// Delivers one byte at a time, as a pipe may.
struct SlowInput : Input {
  explicit SlowInput(std::string_view all) : text(all) {}
  Task<Result<std::size_t>> read_some(MutableBytes into) override {
    const std::size_t size = std::min<std::size_t>(text.size(), 1);
    std::ranges::copy(as_bytes(text).first(size), into.begin());
    text.erase(0, size);
    co_return size;
  }
  bool is_terminal() override { return false; }
  Result<> open(const std::string&) override { return {}; }

  std::string text;
};

Task<Result<Lines>> read_all(Session& session, std::string delimiter, Reading reading) {
  constexpr std::size_t limit = 1000;
  LineSource source(session, std::move(delimiter), limit, reading);
  Lines lines;
  bool more = true;
  while (more) {
    CO_TRY(more, co_await source.fill());
    while (const auto line = source.next()) lines.emplace_back(*line);
  }
  co_return lines;
}

/// Reads all lines, and checks that the result does not depend on the size of each read.
Task<Lines> lines_of(Desk& desk, std::string_view text, Reading reading = Reading::text,
                     std::string delimiter = "\n") {
  desk.input.text = text;
  const auto lines = co_await read_all(desk.session, delimiter, reading);
  SlowInput slow(text);
  Session session{
      desk.session.shard,  desk.session.network, desk.session.disk, desk.session.processes, slow,
      desk.session.output, desk.session.stop};
  const auto slowly = co_await read_all(session, delimiter, reading);
  EXPECT_TRUE(lines && slowly);
  EXPECT_EQ(lines.value_or(Lines{}), slowly.value_or(Lines{}));
  co_return lines.value_or(Lines{});
}

Task<> line_ends(Desk& desk) {
  EXPECT_THAT(co_await lines_of(desk, "a\r\n\r\nb\rc\r\nd\r"), ElementsAre("a", "", "b\rc", "d"));
  EXPECT_THAT(co_await lines_of(desk, "a\r\nb"), ElementsAre("a", "b"));
  EXPECT_THAT(co_await lines_of(desk, "a\rb\r"), ElementsAre("a", "b"));
  EXPECT_THAT(co_await lines_of(desk, "a\r;b", Reading::text, ";"), ElementsAre("a\r", "b"));
  EXPECT_THAT(co_await lines_of(desk, "a\r\nb\r", Reading::raw), ElementsAre("a\r", "b\r"));
}
TEST(LineSource, takes_carriage_returns_for_a_part_of_the_line_end) { at_desk(1, line_ends); }

Task<> returns_alone(Desk& desk) {
  desk.input.text = "one\rtwo\rthree";
  EXPECT_EQ(co_await desk.run("produce events"), 0) << desk.errors;
  EXPECT_THAT(desk.stage.cluster.log(0).values, ElementsAre("one", "two", "three"));
}
TEST(Produce, sends_lines_that_carriage_returns_end) { at_desk(1, returns_alone); }

Task<> marks(Desk& desk) {
  EXPECT_THAT(co_await lines_of(desk,
                                "\xef\xbb\xbf"
                                "k:v\n"),
              ElementsAre("k:v"));
  EXPECT_THAT(co_await lines_of(desk,
                                "\xef\xbb\xbf"
                                "k\n",
                                Reading::raw),
              ElementsAre("\xef\xbb\xbfk"));
  EXPECT_THAT(co_await lines_of(desk, "\xff\xfek\0\r\0\n\0\xe4\0"sv), ElementsAre("k", "\xc3\xa4"));
  EXPECT_THAT(co_await lines_of(desk, "\xfe\xff\0k\0\n\0\xe4\0\n"sv), ElementsAre("k", "\xc3\xa4"));
  EXPECT_THAT(co_await lines_of(desk, "\xef\n"), ElementsAre("\xef"));
}
TEST(LineSource, reads_what_a_byte_order_mark_announces) { at_desk(1, marks); }

Task<> unmarked(Desk& desk) {
  desk.input.text = "k\0:\0v\0\n\0"sv;
  EXPECT_EQ(co_await desk.run("produce events"), 1);
  EXPECT_THAT(
      desk.errors,
      HasSubstr("cannot read standard input: the input looks like UTF-32, or UTF-16 without"));
  EXPECT_THAT(co_await lines_of(desk, "k\0:\0"sv, Reading::raw), ElementsAre("k\0:\0"sv));
}
TEST(LineSource, refuses_utf16_without_a_mark) { at_desk(1, unmarked); }

}  // namespace line_source_test
}  // namespace cairn::cli
