// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <gtest/gtest.h>

#include "src/cli/core/completion_place.hpp"
#include "unit/cli/desk.hpp"

namespace cairn::cli {
namespace {

using Names = CompletionPlace::Names;

class Completion : public ::testing::Test {
 protected:
  Completion() { declare(app_, program_); }

  CompletionPlace at(const std::string& line) { return place_in(app_, line); }
  std::vector<std::string> words(const std::string& line) {
    std::vector<std::string> out;
    for (const auto& word : at(line).words) out.push_back(word.text);
    return out;
  }
  bool offers(const std::string& line, const std::string& word) {
    return std::ranges::count(words(line), word) == 1;
  }

 private:
  testing::NoMachine machine_;
  Program program_{machine_};
  CLI::App app_;
};

TEST_F(Completion, knows_commands_and_no_other_names_of_them) {
  EXPECT_EQ(words("cairn topic cr"), std::vector<std::string>{"create"});
  EXPECT_TRUE(offers("cairn ", "topic"));
  EXPECT_FALSE(offers("cairn topic ", "ls"));
  EXPECT_TRUE(offers("cairn -b host:1 topic ls --j", "--json"));
}

TEST_F(Completion, offers_an_option_once_and_only_where_one_may_stand) {
  EXPECT_TRUE(offers("cairn topic create orders --", "--help"));
  EXPECT_TRUE(offers("cairn topic create orders --", "--bootstrap"));
  EXPECT_FALSE(offers("cairn topic create orders --partitions 3 --", "--partitions"));
  EXPECT_TRUE(offers("cairn topic create orders -c retention.ms=1 --", "--config"));
  EXPECT_FALSE(offers("cairn topic create orders --", "--replication-factor"));
  EXPECT_TRUE(words("cairn topic create orders --partitions ").empty());
}

TEST_F(Completion, offers_values_where_they_are_due) {
  EXPECT_EQ(words("cairn produce orders --acks "),
            (std::vector<std::string>{"0", "1", "all", "-1"}));
  EXPECT_EQ(words("cairn produce orders --acks=a"), std::vector<std::string>{"all"});
  EXPECT_TRUE(offers("cairn topic create orders -c ret", "retention.ms="));
  EXPECT_EQ(words("cairn config set topic orders cleanup.policy=d"),
            std::vector<std::string>{"cleanup.policy=delete"});
  EXPECT_TRUE(offers("cairn config get broker 1 log.ret", "log.retention.ms"));
  EXPECT_TRUE(offers("cairn config get ", "group"));
}

TEST_F(Completion, reports_which_names_to_query_from_the_cluster) {
  EXPECT_EQ(at("cairn consume or").names, Names::topics);
  EXPECT_EQ(at("cairn consume or").begun, "or");
  EXPECT_EQ(at("cairn group describe ").names, Names::groups);
  EXPECT_EQ(at("cairn group reset billing --topic ").names, Names::topics);
  EXPECT_EQ(at("cairn consume orders --group ").names, Names::groups);
  EXPECT_EQ(at("cairn transaction abort ").names, Names::transactions);
  EXPECT_EQ(at("cairn config get topic ").names, Names::topics);
  EXPECT_EQ(at("cairn config get broker ").names, Names::brokers);
  EXPECT_EQ(at("cairn produce orders ").names, Names::files);
  EXPECT_EQ(at("cairn -b host:1 consume ").bootstrap, "host:1");
  EXPECT_EQ(at("cairn consume --bootstrap-server host:1 ").bootstrap, "host:1");
}

}  // namespace
}  // namespace cairn::cli
