// SPDX-License-Identifier: Apache-2.0
// Tests the parsing and formatting of the Kafka tools that need no cluster.
#include <algorithm>
#include <limits>
#include <set>

#include <gtest/gtest.h>

#include "src/cli/kafka/columns.hpp"
#include "src/cli/kafka/csv.hpp"
#include "src/cli/kafka/exceptions.hpp"
#include "src/cli/kafka/java_number.hpp"
#include "src/cli/kafka/line_reader.hpp"
#include "src/cli/kafka/options.hpp"
#include "src/cli/kafka/record_printer.hpp"
#include "src/cli/kafka/tool.hpp"
#include "src/cli/kafka/topic_pattern.hpp"

namespace cairn::cli::kafka {
namespace {

constexpr Option options[] = {{"topic", Takes::text, "", 't'},
                              {"config", Takes::texts},
                              {"partitions", Takes::integer},
                              {"shift-by", Takes::number},
                              {"state", Takes::maybe},
                              {"props", Takes::many},
                              {"list"},
                              other_name("settings", "config")};

Result<Given> read(std::vector<std::string> words) { return Given::read(options, words); }

TEST(KafkaCsv, reads_quoted_fields_and_rejects_broken_ones) {
  using Lines = std::vector<std::vector<std::string>>;
  EXPECT_EQ(*read_csv("a, b\r\n\n\"x,\"\"y\"\"\n\",\"\",1"),
            (Lines{{"a", "b"}, {"x,\"y\"\n", "", "1"}}));
  EXPECT_EQ(*read_csv(csv_field("x,\"y\"") + ","), (Lines{{"x,\"y\"", ""}}));
  EXPECT_FALSE(read_csv("\"open,1"));
  EXPECT_FALSE(read_csv("\"closed\"text,1"));
}

TEST(KafkaOptions, are_read_in_each_way_that_the_tools_allow) {
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"--topic", "a"},
                                             {"--topic=a"},
                                             {"-topic", "a"},
                                             {"-topic=a"},
                                             {"-t", "a"},
                                             {"-ta"},
                                             {"-t=a"}}) {
    const auto given = read(words);
    ASSERT_TRUE(given) << words.front() << ": " << given.error().message();
    EXPECT_EQ(given->text("topic"), "a") << words.front();
  }
}

TEST(KafkaOptions, take_the_next_word_whatever_it_looks_like) {
  const auto given = read({"--shift-by", "-5", "--topic", "--list", "create"});
  ASSERT_TRUE(given) << given.error().message();
  EXPECT_EQ(given->number("shift-by"), -5);
  EXPECT_EQ(given->text("topic"), "--list");
  EXPECT_FALSE(given->has("list"));
  EXPECT_EQ(given->words(), std::vector<std::string>{"create"});
}

TEST(KafkaOptions, may_have_no_value_or_many) {
  const auto given =
      read({"--state", "--config", "a=1", "--config", "b=2", "--props", "x=1", "y=2", "--list"});
  ASSERT_TRUE(given) << given.error().message();
  EXPECT_TRUE(given->has("state"));
  EXPECT_EQ(given->text("state"), "");
  EXPECT_EQ(given->texts("config"), (std::vector<std::string>{"a=1", "b=2"}));
  EXPECT_EQ(given->texts("props"), (std::vector<std::string>{"x=1", "y=2"}));
  EXPECT_TRUE(given->has("list"));
}

TEST(KafkaOptions, may_have_had_another_name) {
  const auto given = read({"--settings", "a=1", "--config", "b=2"});
  ASSERT_TRUE(given) << given.error().message();
  EXPECT_EQ(given->texts("config"), (std::vector<std::string>{"a=1", "b=2"}));
}

TEST(KafkaOptions, are_refused_in_the_words_of_the_tools) {
  const std::pair<std::vector<std::string>, const char*> mistakes[] = {
      {{"--zookeeper", "z:2181"}, "zookeeper is not a recognized option"},
      {{"--topic"}, "Option topic requires an argument"},
      {{"--topic", "a", "--topic", "b"},
       "Found multiple arguments for option topic, but you asked for only one"},
      {{"--partitions", "three"}, "Cannot parse argument 'three' of option partitions"},
      {{"--partitions", "3000000000"}, "Cannot parse argument '3000000000' of option partitions"},
      {{"--list=yes"}, "Option list takes no argument"},
  };
  for (const auto& [words, why] : mistakes) {
    const auto given = read(words);
    ASSERT_FALSE(given) << why;
    EXPECT_EQ(std::string(given.error().message()), why);
  }
}

TEST(KafkaTools, are_known_by_their_names_at_any_path) {
  EXPECT_EQ(tool_named("/opt/kafka/bin/kafka-topics.sh"), tool_named("kafka-topics"));
  ASSERT_NE(tool_named("kafka-topics"), nullptr);
  EXPECT_EQ(tool_named("cairn"), nullptr);
  EXPECT_EQ(tool_named("topics"), nullptr);
  std::set<std::string_view> names;
  for (const Tool* tool : tools()) {
    EXPECT_TRUE(names.insert(tool->name).second) << tool->name;
    EXPECT_FALSE(tool->what.empty() || tool->instead.empty()) << tool->name;
  }
}

TEST(KafkaTools, have_distinct_options) {
  for (const Tool* tool : tools()) {
    std::set<std::string_view> names = {"help", "version"};
    std::set<char> letters = {'h'};
    for (const Option& option : tool->options) {
      EXPECT_TRUE(names.insert(option.name).second) << tool->name << " " << option.name;
      EXPECT_TRUE(option.letter == 0 || letters.insert(option.letter).second) << option.name;
      EXPECT_NE(option.what.empty(), option.meant.empty()) << tool->name << " " << option.name;
      const auto meant = std::ranges::find(tool->options, option.meant, &Option::name);
      EXPECT_TRUE(option.meant.empty() || meant != tool->options.end()) << option.name;
    }
  }
}

TEST(KafkaLineReader, makes_records_of_headers_keys_and_values) {
  const auto reader = LineReader::make(
      {{"parse.headers", "true"}, {"parse.key", " TRUE "}, {"null.marker", "NULL"}});
  ASSERT_TRUE(reader) << reader.error().message();
  client::ProducerRecord record;
  std::vector<record::Header> headers;
  ASSERT_TRUE(reader->read("h1:v1,h2:NULL\tkey\tthe\tvalue", 1, record, headers));
  EXPECT_EQ(as_text(*record.key), "key");
  EXPECT_EQ(as_text(*record.value), "the\tvalue");
  ASSERT_EQ(headers.size(), 2U);
  EXPECT_EQ(headers[0].key, "h1");
  EXPECT_EQ(as_text(*headers[0].value), "v1");
  EXPECT_FALSE(headers[1].value);
  ASSERT_TRUE(reader->read("NULL\tNULL\tNULL", 2, record, headers));
  EXPECT_FALSE(record.key);
  EXPECT_FALSE(record.value);
  EXPECT_STREQ(reader->read("h:v\tonly", 3, record, headers).error().message(),
               "No key separator found on line number 3: 'h:v\tonly'");
}

TEST(KafkaLineReader, takes_a_line_without_a_separator_as_the_value_if_configured) {
  const auto reader = LineReader::make({{"parse.key", "true"}, {"ignore.error", "true"}});
  ASSERT_TRUE(reader);
  client::ProducerRecord record;
  std::vector<record::Header> headers;
  ASSERT_TRUE(reader->read("no key", 1, record, headers));
  EXPECT_FALSE(record.key);
  EXPECT_EQ(as_text(*record.value), "no key");
}

TEST(KafkaLineReader, rejects_ambiguous_separators) {
  EXPECT_FALSE(LineReader::make({{"headers.separator", ":"}}));
  EXPECT_FALSE(LineReader::make({{"null.marker", "\t"}}));
  EXPECT_FALSE(LineReader::make({{"key.separator", ""}}));
}

std::string printed(const Properties& properties, const record::RecordView& record,
                    std::string_view formatter = "") {
  const auto printer = RecordPrinter::make(formatter, properties);
  if (!printer) return std::string("refused: ") + printer.error().message();
  client::PolledRecords among;
  among.partition = {"orders", PartitionIndex(2)};
  std::string out;
  printer->print(out, among, record);
  return out;
}

TEST(KafkaRecordPrinter, prints_the_requested_columns) {
  record::RecordView record;
  record.offset = Offset(7);
  record.timestamp = 1000;
  record.value = as_bytes(std::string_view("value"));
  EXPECT_EQ(printed({}, record), "value\n");
  EXPECT_EQ(printed({{"print.key", "true"}, {"null.literal", "-"}}, record), "-\tvalue\n");
  EXPECT_EQ(printed({{"print.timestamp", "true"},
                     {"print.partition", "true"},
                     {"print.offset", "true"},
                     {"print.headers", "true"},
                     {"print.value", "false"},
                     {"key.separator", "|"}},
                    record),
            "CreateTime:1000|Partition:2|Offset:7|NO_HEADERS\n");
  EXPECT_EQ(printed({}, record, "org.apache.kafka.tools.consumer.NoOpMessageFormatter"), "");
}

TEST(KafkaRecordPrinter, reads_numbers_as_their_deserializer_does) {
  record::RecordView record;
  const Bytes one = {std::byte{}, std::byte{}, std::byte{}, std::byte{},
                     std::byte{}, std::byte{}, std::byte{}, std::byte{1}};
  record.value = one;
  const std::string serialization = "org.apache.kafka.common.serialization.";
  EXPECT_EQ(printed({{"value.deserializer", serialization + "LongDeserializer"}}, record), "1\n");
  EXPECT_TRUE(printed({{"value.deserializer", "com.example.Avro"}}, record).starts_with("refused"));
}

TEST(JavaNumber, is_scientific_outside_a_thousandth_to_ten_million) {
  EXPECT_EQ(java_number(0.0), "0.0");
  EXPECT_EQ(java_number(0.001), "0.001");
  EXPECT_EQ(java_number(0.00001), "1.0E-5");
  EXPECT_EQ(java_number(9'999'999.0), "9999999.0");
  EXPECT_EQ(java_number(-1e7), "-1.0E7");
  EXPECT_EQ(java_number(0.1F), "0.1");
  EXPECT_EQ(java_number(std::numeric_limits<double>::quiet_NaN()), "NaN");
  EXPECT_EQ(java_number(-std::numeric_limits<float>::infinity()), "-Infinity");
}

TEST(KafkaColumns, are_as_wide_as_scripts_know_them) {
  Columns table({{"GROUP", 8, true}, {"LAG", 5}, {"ID"}});
  table.add({"a-long-group", "1", "x"});
  table.add({"b", "-", "-"});
  EXPECT_EQ(table.text(), "GROUP        LAG   ID\na-long-group 1     x\nb            -     -\n");
}

TEST(KafkaExceptions, have_the_names_of_java) {
  EXPECT_EQ(exception_text(ErrorCode::group_id_not_found, "Group g not found."),
            "org.apache.kafka.common.errors.GroupIdNotFoundException: Group g not found.");
  EXPECT_TRUE(exception_text(ErrorCode::invalid_topic_exception)
                  .starts_with("org.apache.kafka.common.errors.InvalidTopicException: "));
  EXPECT_TRUE(exception_text(ErrorCode::non_empty_group)
                  .starts_with("org.apache.kafka.common.errors.GroupNotEmptyException: "));
}

TEST(TopicPattern, matches_whole_names_and_takes_a_comma_for_or) {
  const auto pattern = TopicPattern::parse("orders, pay.*");
  ASSERT_TRUE(pattern);
  EXPECT_TRUE(pattern->matches("orders"));
  EXPECT_TRUE(pattern->matches("payments"));
  EXPECT_FALSE(pattern->matches("old-orders"));
  EXPECT_FALSE(TopicPattern::parse("(").has_value());
}

}  // namespace
}  // namespace cairn::cli::kafka
