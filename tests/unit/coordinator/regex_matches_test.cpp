// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/coordinator/regex_matches.hpp>

#include "unit/storage/stage.hpp"

namespace cairn::coordinator {
namespace regex_matches_test {

using Topics = std::vector<std::string>;

class Regex : public ::testing::Test {
 protected:
  void SetUp() override { tasks.spawn(matches.run()); }
  void TearDown() override {
    tasks.cancel();
    stage.run(tasks.join());
  }

  void set_topics(const Topics& topics) {
    RegexMatches::Names names;
    for (const std::string& topic : topics) names.set(topic, TopicId());
    matches.set_topics(std::move(names), ++offset);
  }
  const Result<group::RegexMatch>& match(const std::string& regex) {
    stage.run(matches.wait_for(regex));
    return *matches.find(regex);
  }

  storage::testing::Stage stage;
  RegexMatches matches{stage.process().clock(), stage.process().disk()};
  runtime::TaskGroup tasks{stage.process().shard().context()};
  std::int64_t offset = 0;
};

TEST_F(Regex, follows_the_topics) {
  set_topics({"b1", "b3", "c"});
  EXPECT_EQ(matches.find("b."), nullptr);
  EXPECT_EQ(match("b.")->topics, (Topics{"b1", "b3"}));
  set_topics({"a", "b0", "b2", "b3"});
  EXPECT_EQ(match("b.")->topics, (Topics{"b0", "b2", "b3"}));
}

TEST_F(Regex, accepts_what_java_accepts) {
  set_topics({"a.b.eu", "eu", "orders.new"});
  EXPECT_EQ(match(R"((?<r>orders)\..*)")->topics, Topics{"orders.new"});
  EXPECT_EQ(match(R"(([a-z]{1,50}\.){1,30}eu)")->topics, Topics{"a.b.eu"});
  EXPECT_EQ(match(R"(([a-z]{1,999}\.){2,}eu)")->topics, Topics{"a.b.eu"});
  EXPECT_EQ(match(R"(([a-z]{1,999}\.){3}eu)")->topics, Topics{});
  EXPECT_EQ(in_re2_syntax(R"([(?<a>]\(?<b>\Q(?<c>\E)"), R"([(?<a>]\(?<b>\Q(?<c>\E)");
}

TEST_F(Regex, rejects_an_invalid_expression) {
  for (const std::string regex : {"(", "[a", "a\\", "(a{2}){3,1}", "(?<=a)b", ")", "\\Qa\\E("})
    EXPECT_EQ(match(regex).error().code, ErrorCode::invalid_regular_expression) << regex;
}

}  // namespace regex_matches_test
}  // namespace cairn::coordinator
