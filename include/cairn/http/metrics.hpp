// SPDX-License-Identifier: Apache-2.0
// Metrics in Prometheus' text format 0.0.4, with the names that Kafka's JMX metrics get there.
// Samples of several shards with the same name and labels become one, added up. What exists once
// per partition is written straight into the text at the moment of asking, since it would cost
// memory for every idle partition to keep it as metrics.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/metrics.hpp>
#include <cairn/base/time.hpp>
#include <cairn/http/message.hpp>

namespace cairn::http {

/// Writes families one after the other; all samples of a family follow its `family` call.
class MetricsText {
 public:
  void family(std::string_view name, MetricKind kind, std::string_view help);
  void sample(const Labels& labels, double value);
  /// For many samples: labels as pairs of views, nothing is allocated but the text.
  void sample(std::initializer_list<std::pair<std::string_view, std::string_view>> labels,
              double value);
  /// Whole families from another MetricsText.
  void append(std::string_view families) { text_ += families; }
  std::string take() { return std::move(text_); }

 private:
  friend class SampleWriter;

  void labels_from(const Labels& labels, std::string_view quantile);
  void line_end(double value);

  std::string text_;
  std::string name_;
};

/// Adds lines to the family of that name, behind those it has.
using AddToFamily = std::function<void(MetricsText&, std::string_view family)>;

/// Families sorted by name, histograms as summaries.
void write_samples(MetricsText& text, const std::vector<Sample>& samples,
                   const AddToFamily& more = {});

/// Quantiles of the last minutes, as Kafka's are: over a week they would hide what is wrong today.
/// Whoever asks for the samples of a shard leaves a copy for those who ask later, at most one in a
/// while, so that it does not matter who asks how often; who does not ask costs nothing.
class RecentQuantiles {
 public:
  static constexpr Duration window = std::chrono::minutes(5);

  /// Takes what was recorded before the window out of the samples' quantiles; where nobody has
  /// asked for longer than that, what was recorded before somebody did.
  void narrow(std::vector<Sample>& samples, Instant now);

 private:
  struct Copy {
    Instant taken;
    std::map<std::pair<std::string, Labels>, Histogram> histograms;
  };
  std::deque<Copy> copies_{Copy{}};  // oldest first; at the start there was nothing
};

struct MetricsSource {
  /// The samples of all shards.
  std::function<runtime::Task<std::vector<Sample>>()> gather;
  /// Writes what exists once per partition; may be empty.
  std::function<runtime::Task<>(MetricsText&)> write_partitions;
  /// What families of the samples have once per topic; may be empty.
  AddToFamily write_topics = {};
};

runtime::Task<Response> answer_metrics(MetricsSource source);
/// Adds /metrics.
void add_metrics_route(Routes& routes, MetricsSource source);

struct Readiness {
  bool ready = false;
  std::string why;  // one line: why not, or what does not work though the node is ready
};

/// Adds /health/live, which answers while the process turns, and /health/ready, 200 or 503.
void add_health_routes(Routes& routes, std::function<runtime::Task<Readiness>()> readiness);

}  // namespace cairn::http
