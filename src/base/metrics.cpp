// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <numeric>

#include <cairn/base/metrics.hpp>

namespace cairn {
namespace {

constexpr double buckets_a_power = 4;
constexpr double inner_bounds[] = {0.5, 0.5946035575013605, 0.7071067811865476,
                                   0.8408964152537145};  // 2^(-4/4) to 2^(-1/4)

/// Where the first bucket ends.
double first_bound(MetricUnit unit) { return unit == MetricUnit::bytes ? 1 : 1e-6; }

/// ceil(log2(value) * buckets_a_power), without a logarithm: it is taken for every request.
/// `value` is in first bounds.
std::size_t bucket_of(double value) {
  if (!(value > 1)) return 0;
  // As frexp does, which would be a call into another library.
  constexpr int fraction_bits = 52;
  constexpr std::uint64_t exponent_of_one = 1023;
  const auto bits = std::bit_cast<std::uint64_t>(value);
  const std::uint64_t power = (bits >> fraction_bits) - exponent_of_one;
  const auto fraction = std::bit_cast<double>(bits - ((power + 1) << fraction_bits));  // [1/2, 1)
  std::size_t bucket = power * 4;
  for (const double bound : inner_bounds) bucket += fraction > bound ? 1 : 0;
  return bucket;
}

template <class Families, class... Args>
auto& member(Families& families, MetricKind kind, std::string_view name, std::string_view help,
             Labels labels, Args... made_of) {
  auto family = families.find(name);
  if (family == families.end()) {
    typename Families::mapped_type empty{.kind = kind, .help = std::string(help), .members = {}};
    family = families.emplace(std::string(name), std::move(empty)).first;
  }
  return family->second.members.try_emplace(std::move(labels), made_of...).first->second;
}

template <class Families, class Fill>
void copy(const Families& families, std::vector<Sample>& to, Fill fill) {
  for (const auto& [name, family] : families) {
    for (const auto& [labels, metric] : family.members) {
      Sample& sample = to.emplace_back(Sample{name, family.kind, family.help, labels, 0, {}});
      fill(metric, sample);
    }
  }
}

}  // namespace

void Histogram::record(double value) {
  ++buckets_[std::min(bucket_of(value / first_bound(unit_)), buckets_.size() - 1)];
  ++count_;
  sum_ += value;
  max_ = std::max(max_, value);
}

void Histogram::merge(const Histogram& other) {
  std::ranges::transform(buckets_, other.buckets_, buckets_.begin(), std::plus{});
  count_ += other.count_;
  sum_ += other.sum_;
  max_ = std::max(max_, other.max_);
}

void Histogram::forget(const Histogram& earlier) {
  std::ranges::transform(buckets_, earlier.buckets_, buckets_.begin(),
                         [](auto now, auto before) { return now - std::min(now, before); });
}

double Histogram::quantile(double q) const {
  const auto all = std::accumulate(buckets_.begin(), buckets_.end(), std::uint64_t{0});
  const auto wanted = static_cast<std::uint64_t>(std::ceil(q * static_cast<double>(all)));
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    seen += buckets_[i];
    if (seen >= wanted && seen > 0) {
      return std::min(first_bound(unit_) * std::exp2(static_cast<double>(i) / buckets_a_power),
                      max_);
    }
  }
  return 0;
}

Counter& Metrics::counter(std::string_view name, std::string_view help, Labels labels) {
  return member(counters_, MetricKind::counter, name, help, std::move(labels));
}

Gauge& Metrics::gauge(std::string_view name, std::string_view help, Labels labels) {
  return gauge(name, help, std::move(labels), MetricKind::gauge);
}

Gauge& Metrics::gauge(std::string_view name, std::string_view help, Labels labels,
                      MetricKind kind) {
  return member(gauges_, kind, name, help, std::move(labels));
}

Histogram& Metrics::histogram(std::string_view name, std::string_view help, Labels labels,
                              MetricUnit unit) {
  return member(histograms_, MetricKind::histogram, name, help, std::move(labels), unit);
}

void Metrics::observe(std::string_view name, std::string_view help, Labels labels,
                      std::function<double()> read) {
  observe(name, help, std::move(labels), std::move(read), MetricKind::gauge);
}

void Metrics::observe(std::string_view name, std::string_view help, Labels labels,
                      std::function<double()> read, MetricKind kind) {
  member(observed_, kind, name, help, std::move(labels)) = std::move(read);
}

void Metrics::remove(const Labels& labels) {
  const auto forget = [&labels](auto& families) {
    for (auto& [name, family] : families) family.members.erase(labels);
  };
  forget(counters_);
  forget(gauges_);
  forget(histograms_);
  forget(observed_);
}

const Histogram* Metrics::find_histogram(std::string_view name, const Labels& labels) const {
  const auto family = histograms_.find(name);
  if (family == histograms_.end()) return nullptr;
  const auto found = family->second.members.find(labels);
  return found == family->second.members.end() ? nullptr : &found->second;
}

std::vector<Sample> Metrics::samples() const {
  std::vector<Sample> all;
  copy(counters_, all, [](auto& from, Sample& to) { to.value = from.value; });
  copy(gauges_, all, [](auto& from, Sample& to) { to.value = from.value; });
  copy(observed_, all, [](auto& from, Sample& to) { to.value = from(); });
  copy(histograms_, all, [](auto& from, Sample& to) { to.histogram = from; });
  return all;
}

}  // namespace cairn
