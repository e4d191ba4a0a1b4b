// SPDX-License-Identifier: Apache-2.0
#include <charconv>
#include <chrono>
#include <cmath>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/http/metrics.hpp>

namespace cairn::http {
namespace metrics_test {

using ::testing::HasSubstr;

std::string text_of(const std::vector<const Metrics*>& shards) {
  std::vector<Sample> all;
  for (const auto* metrics : shards) {
    for (auto& sample : metrics->samples()) all.push_back(std::move(sample));
  }
  MetricsText text;
  write_samples(text, all);
  return text.take();
}

TEST(MetricsText, label_values_are_utf8_and_stay_distinct) {
  const auto line_of = [](std::string_view group) {
    MetricsText text;
    text.sample({{"group", group}}, 1);
    return text.take();
  };
  EXPECT_EQ(line_of("caf\u00e9 \uFFFD"), "{group=\"caf\u00e9 \uFFFD\"} 1\n");
  EXPECT_EQ(line_of("caf\xe9"), "{group=\"caf\uFFFDE9\"} 1\n");
  EXPECT_EQ(line_of("\xe8\"\u00e9"), "{group=\"\uFFFDE8\\\"\u00e9\"} 1\n");
  EXPECT_EQ(line_of("caf\uFFFDE9"), "{group=\"caf\uFFFDEF\uFFFDBF\uFFFDBDE9\"} 1\n");
}

/// Times of something, and who asks for them.
struct Scraped {
  void record(int count, double seconds) {
    for (int i = 0; i < count; ++i) times.record(seconds);
  }
  Histogram ask() {
    auto samples = metrics.samples();
    recent.narrow(samples, now);
    return samples.front().histogram;
  }

  Metrics metrics;
  Histogram& times = metrics.histogram("h", "Hs.");
  RecentQuantiles recent;
  Instant now;
};

}  // namespace metrics_test

using namespace metrics_test;

TEST(MetricsText, prints_a_family_once_with_help_and_type) {
  Metrics metrics;
  metrics.counter("b_total", "Bs.", {{"topic", "y"}}).add(2);
  metrics.counter("b_total", "Bs.", {{"topic", "x"}}).add(1.5);
  metrics.gauge("a", "As.").set(-3);
  EXPECT_EQ(text_of({&metrics}),
            "# HELP a As.\n# TYPE a gauge\na -3\n"
            "# HELP b_total Bs.\n# TYPE b_total counter\n"
            "b_total{topic=\"x\"} 1.5\nb_total{topic=\"y\"} 2\n");
}

TEST(MetricsText, adds_up_what_several_shards_count) {
  Metrics one, two;
  one.counter("c_total", "Cs.").add(1);
  two.counter("c_total", "Cs.").add(2);
  two.counter("c_total", "Cs.", {{"listener", "A"}}).add(5);
  EXPECT_EQ(text_of({&one, &two}),
            "# HELP c_total Cs.\n# TYPE c_total counter\nc_total 3\nc_total{listener=\"A\"} 5\n");
}

TEST(MetricsText, shows_the_greatest_of_what_shards_do_not_add_up) {
  Metrics one, two;
  one.gauge("lag", "The most.", {}, MetricKind::greatest).set(7);
  two.gauge("lag", "The most.", {}, MetricKind::greatest).set(3);
  EXPECT_EQ(text_of({&one, &two}), "# HELP lag The most.\n# TYPE lag gauge\nlag 7\n");
}

TEST(MetricsText, lets_others_add_to_a_family_behind_its_own_lines) {
  Metrics metrics;
  metrics.counter("a_total", "As.").add(3);
  metrics.counter("b_total", "Bs.").add(1);
  MetricsText text;
  write_samples(text, metrics.samples(), [](MetricsText& more, std::string_view family) {
    const std::string topic = "t";
    if (family == "a_total") more.sample({{"topic", topic}}, 2);
  });
  EXPECT_EQ(text.take(),
            "# HELP a_total As.\n# TYPE a_total counter\na_total 3\na_total{topic=\"t\"} 2\n"
            "# HELP b_total Bs.\n# TYPE b_total counter\nb_total 1\n");
}

TEST(MetricsText, escapes_labels_and_help) {
  Metrics metrics;
  metrics.gauge("g", "a\\b\n\"c\"", {{"client", "a\"b\\c\nd"}}).set(1);
  EXPECT_EQ(text_of({&metrics}),
            "# HELP g a\\\\b\\n\"c\"\n# TYPE g gauge\ng{client=\"a\\\"b\\\\c\\nd\"} 1\n");
}

TEST(MetricsText, prints_numbers_that_prometheus_reads) {
  MetricsText text;
  text.family("n", MetricKind::gauge, "Ns.");
  for (const double value : {0.0, 1e15, 0.25, 1e300, std::nan("")}) text.sample(Labels{}, value);
  text.sample(Labels{}, HUGE_VAL);
  EXPECT_THAT(text.take(), ::testing::EndsWith("n 0\nn 1000000000000000\nn 0.25\nn 1e+300\nn NaN\n"
                                               "n +Inf\n"));
}

TEST(MetricsText, prints_times_as_summaries_in_milliseconds) {
  Metrics metrics;
  auto& histogram = metrics.histogram("kafka_network_requestmetrics_totaltimems", "Time.",
                                      {{"request", "Fetch"}});
  for (int i = 0; i < 100; ++i) histogram.record(0.010);
  const auto text = text_of({&metrics});
  EXPECT_THAT(text, HasSubstr("# TYPE kafka_network_requestmetrics_totaltimems summary\n"));
  EXPECT_THAT(
      text,
      HasSubstr("kafka_network_requestmetrics_totaltimems{request=\"Fetch\",quantile=\"0.99\"} "
                "10\n"));
  EXPECT_THAT(text, HasSubstr("kafka_network_requestmetrics_totaltimems_count{request=\"Fetch\"} "
                              "100\n"));
}

TEST(MetricsText, prints_sizes_in_bytes) {
  Metrics metrics;
  Histogram& sizes = metrics.histogram("h", "Hs.", {}, MetricUnit::bytes);
  for (const double size : {700, 700, 5'000'000}) sizes.record(size);
  const auto text = text_of({&metrics});
  EXPECT_THAT(text, HasSubstr("h{quantile=\"0.50\"} 724\n")) << "the bound of its bucket";
  EXPECT_THAT(text, HasSubstr("h{quantile=\"0.99\"} 5000000\n"));
  EXPECT_THAT(text, HasSubstr("h_sum 5001400\n"));
}

TEST(MetricsText, takes_a_quantile_over_all_shards) {
  Metrics busy, idle;
  for (int i = 0; i < 99; ++i) busy.histogram("h", "Hs.").record(0.001);
  idle.histogram("h", "Hs.").record(0.100);
  const auto text = text_of({&busy, &idle});
  EXPECT_THAT(text, HasSubstr("h{quantile=\"0.50\"} 1.024"));
  EXPECT_THAT(text, HasSubstr("h{quantile=\"0.999\"} 100\n"));
  EXPECT_THAT(text, HasSubstr("h_count 100\n"));
}

TEST(RecentQuantiles, are_of_the_last_minutes_whatever_was_before) {
  Scraped scraped;
  scraped.record(100'000, 0.001);
  EXPECT_LT(scraped.ask().quantile(0.99), 0.002);
  for (int i = 0; i < 40; ++i) {  // ten minutes
    scraped.now += std::chrono::seconds(15);
    scraped.record(1, 1);
    scraped.ask();
  }
  const Histogram seen = scraped.ask();
  EXPECT_EQ(seen.quantile(0.01), 1);
  EXPECT_EQ(seen.count(), 100'040u);
  EXPECT_NEAR(seen.sum(), 140, 1e-6);
}

TEST(RecentQuantiles, are_the_same_for_all_who_ask_at_their_own_pace) {
  Scraped scraped;
  for (int i = 0; i < 3; ++i) {
    scraped.now += 2 * RecentQuantiles::window;
    scraped.record(10, i + 1);
    EXPECT_NEAR(scraped.ask().quantile(0.01), i + 1, 0.2);
    EXPECT_NEAR(scraped.ask().quantile(0.01), i + 1, 0.2) << "somebody else asked just before";
  }
}

TEST(MetricsText, has_a_line_for_each_of_forty_thousand_partitions) {
  constexpr int partitions = 40'000;
  MetricsText text;
  for (const auto* name : {"kafka_log_log_size", "kafka_log_log_logendoffset",
                           "kafka_log_log_logstartoffset", "kafka_log_log_numlogsegments"}) {
    text.family(name, MetricKind::gauge, "Of a partition.");
    for (int i = 0; i < partitions; ++i) {
      char number[12];
      const auto end = std::to_chars(number, number + sizeof number, i).ptr;
      text.sample({{"topic", "orders"}, {"partition", std::string_view(number, end)}}, i);
    }
  }
  const std::string printed = text.take();
  EXPECT_GT(printed.size(), 4u * partitions * 30);
  EXPECT_EQ(std::ranges::count(printed, '\n'), 4 * (partitions + 2));
}

}  // namespace cairn::http
