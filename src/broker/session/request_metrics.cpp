// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>

#include <cairn/broker/request_metrics.hpp>

namespace cairn::broker {
namespace {

constexpr const char* of_consumers = "FetchConsumer";
constexpr const char* of_followers = "FetchFollower";

std::string name_of(const CountedApi& counted) {
  if (counted.api.key != protocol::ApiKey::fetch) return std::string(counted.api.name);
  return counted.from_follower ? of_followers : of_consumers;
}

}  // namespace

RequestMetrics::OfApi& RequestMetrics::of(const CountedApi& counted) {
  const auto index =
      2 * static_cast<std::size_t>(counted.api.key) + (counted.from_follower ? 1 : 0);
  if (apis_.size() <= index) apis_.resize(index + 1);
  if (!apis_[index]) {
    const Labels labels{{"request", name_of(counted)}};
    apis_[index] = std::make_unique<OfApi>(OfApi{
        metrics_.histogram(
            "kafka_network_requestmetrics_totaltimems",
            "Time from receiving the last byte of a request until its response is ready.", labels),
        metrics_.histogram(
            "kafka_network_requestmetrics_requestqueuetimems",
            "Part of the total time spent queued behind earlier requests on the same connection.",
            labels),
        metrics_.histogram("kafka_network_requestmetrics_localtimems",
                           "Part of the total time spent processing the request locally.", labels),
        metrics_.histogram(
            "kafka_network_requestmetrics_remotetimems",
            "Part of the total time spent waiting: for replicas (produce), records (fetch), "
            "members and log writes (group requests), or the controller (forwarded requests).",
            labels),
        metrics_.histogram("kafka_network_requestmetrics_responsequeuetimems",
                           "Time a response is queued behind earlier responses on the same "
                           "connection. Not part of the total time.",
                           labels),
        metrics_.histogram(
            "kafka_network_requestmetrics_responsesendtimems",
            "Time to send a response. High if the client reads slowly. Not part of the total time.",
            labels),
        metrics_.histogram("kafka_network_requestmetrics_requestbytes", "Request size in bytes.",
                           labels, MetricUnit::bytes),
        metrics_.counter("kafka_network_requestmetrics_responsebytes_total", "Response bytes.",
                         labels),
        {}});
  }
  return *apis_[index];
}

void RequestMetrics::count(const CountedApi& counted, std::int16_t version,
                           std::size_t request_bytes, std::size_t response_bytes,
                           const RequestTimes& times) {
  OfApi& of_api = of(counted);
  of_api.total_time.record(to_seconds(times.total));
  of_api.queue_time.record(to_seconds(times.queued));
  of_api.local_time.record(to_seconds(times.total - times.queued - times.waited));
  of_api.remote_time.record(to_seconds(times.waited));
  of_api.request_size.record(static_cast<double>(request_bytes));
  of_api.response_bytes.add(static_cast<double>(response_bytes));
  const auto index = static_cast<std::size_t>(version);
  if (of_api.by_version.size() <= index) of_api.by_version.resize(index + 1);
  if (of_api.by_version[index] == nullptr) {
    of_api.by_version[index] =
        &metrics_.counter("kafka_network_requestmetrics_requests_total", "Requests served.",
                          {{"request", name_of(counted)}, {"version", std::to_string(version)}});
  }
  of_api.by_version[index]->add();
}

void RequestMetrics::count_errors(const protocol::ApiEntry& api,
                                  std::span<const ErrorCode> errors) {
  for (const ErrorCode error : errors) {
    Counter*& counter = errors_[{api.key, error}];
    if (counter == nullptr) {
      counter =
          &metrics_.counter("kafka_network_requestmetrics_errors_total",
                            "Error codes other than NONE in responses: the top-level code, and one "
                            "for each failed partition, topic, group or other item.",
                            {{"request", std::string(api.name)}, {"error", to_string(error)}});
    }
    counter->add();
  }
}

Counter& RequestMetrics::refused() {
  return metrics_.counter("kafka_network_requestmetrics_invalid_requests_total",
                          "Invalid or unsupported requests. Their connections were closed.");
}

void add_all_fetches(std::vector<Sample>& samples) {
  const std::pair<std::string, std::string> by[] = {{"request", of_consumers},
                                                    {"request", of_followers}};
  const std::size_t counted = samples.size();
  for (std::size_t i = 0; i < counted; ++i) {
    const Labels& labels = samples[i].labels;
    if (labels.empty() || std::ranges::find(by, labels.front()) == std::end(by)) continue;
    Sample sum = samples[i];
    sum.labels.front().second = protocol::api_entry(protocol::ApiKey::fetch).name;
    samples.push_back(std::move(sum));
  }
}

}  // namespace cairn::broker
