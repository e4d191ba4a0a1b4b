// SPDX-License-Identifier: Apache-2.0
// What the target's retention will do to the records of a restore.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup/restore_plan.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>

namespace cairn::backup {
namespace {

constexpr std::int64_t hour_ms = 3'600'000, day_ms = 24 * hour_ms;

bool deletes_records(const PlannedTopic& topic) {
  const std::string key = "cleanup.policy";
  const bool has_policy = topic.settings.contains(key) || topic.inherited.contains(key);
  return !has_policy || topic.setting(key).contains("delete");
}

/// -1 if no record expires.
std::int64_t retention_of(const PlannedTopic& topic) {
  if (!deletes_records(topic)) return -1;
  return text::parse_integer(topic.setting("retention.ms")).value_or(7 * day_ms);
}

/// -1 if there is no limit.
std::int64_t size_limit_of(const PlannedTopic& topic) {
  if (!deletes_records(topic)) return -1;
  return text::parse_integer(topic.setting("retention.bytes")).value_or(-1);
}

bool is_lower(std::int64_t limit, std::int64_t than) {
  return limit >= 0 && (than < 0 || limit < than);
}

/// The topic's retention before a change that shortly precedes the point.
std::optional<PlannedTopic> before_recent_change(const Point& point, const std::string& source) {
  const Topic& topic = point.state.topics.at(source);
  if (!topic.has_recent_change(point.header.time) || MUTANT("RST12")) return std::nullopt;
  return PlannedTopic{.settings = topic.earlier_retention};
}

/// Of the time that a topic's unexpired records spanned at the point: more than half has expired
/// since, or more than a tenth that is longer than an hour.
bool has_lost_much(const Point& point, const std::string& source, std::int64_t oldest,
                   std::int64_t expired_before) {
  const Topic& topic = point.state.topics.at(source);
  const PlannedTopic original{.settings = topic.overrides, .inherited = topic.effective};
  const std::int64_t retention = retention_of(original);
  const std::int64_t time = std::max<std::int64_t>(point.header.time, 0);
  const std::int64_t from = retention < 0 ? oldest : std::max(oldest, time - retention);
  const std::int64_t lost = expired_before - from, span = time - from;
  return lost > 0 && (lost > span / 2 || (lost > span / 10 && lost > hour_ms)) && !MUTANT("RST7");
}

std::int64_t largest_partition(const PlannedTopic& topic,
                               const std::map<TopicPartition, std::int64_t>& sizes) {
  std::int64_t largest = 0;
  auto row = sizes.lower_bound({topic.target, PartitionIndex(0)});
  for (; row != sizes.end() && row->first.topic == topic.target; ++row)
    largest = std::max(largest, row->second);
  return largest;
}

}  // namespace

Result<> plan_retention(const RestoreRequest& request, const Point& point, RestorePlan& plan,
                        const std::map<std::string, std::int64_t>& oldest, WallTime now) {
  std::vector<std::string> expired, mostly_expired;
  for (PlannedTopic& topic : plan.topics) {
    const std::int64_t retention = retention_of(topic);
    const auto time = oldest.find(topic.source);
    if (retention < 0 || time == oldest.end() || time->second < 0) continue;
    const std::int64_t age = to_timestamp(now) - time->second;
    if (age <= retention) continue;
    if (!request.extends_retention) {
      expired.push_back(topic.source);
      if (has_lost_much(point, topic.source, time->second, to_timestamp(now) - retention))
        mostly_expired.push_back(topic.source);
      continue;
    }
    // As an inherited key, it is also set on a topic from an interrupted run.
    const std::string longer = fmt::to_string((age / day_ms + 2) * day_ms);
    topic.settings["retention.ms"] = topic.inherited["retention.ms"] = longer;
    plan.notes.push_back(fmt::format(
        "{0}: retention.ms is raised from {1} to {2}; undo that with `cairn config set topic {0} "
        "retention.ms={1}`",
        topic.target, retention, longer));
  }
  if (!mostly_expired.empty() && !request.allows_expired) {
    return invalid(fmt::format(
        "many records of {} have become older than retention.ms since the point, so the brokers "
        "would delete them soon after the restore; raise retention.ms with --extend-retention, or "
        "add --allow-expired",
        some_of(mostly_expired)));
  }
  if (!expired.empty()) {
    std::string note = fmt::format(
        "records of {} are older than retention.ms, and the brokers will delete them as the source "
        "would; --extend-retention keeps them",
        some_of(expired));
    if (std::ranges::count(plan.notes, note) == 0) plan.notes.push_back(std::move(note));
  }
  return {};
}

Result<> check_lowered_retention(const RestoreRequest& request, const Point& point,
                                 const RestorePlan& plan,
                                 const std::map<std::string, std::int64_t>& oldest,
                                 const std::map<TopicPartition, std::int64_t>& sizes,
                                 WallTime now) {
  if (request.allows_expired) return {};
  for (const PlannedTopic& topic : plan.topics) {
    const std::optional<PlannedTopic> earlier = before_recent_change(point, topic.source);
    if (!earlier) continue;
    const auto time = oldest.find(topic.source);
    const std::int64_t age = time == oldest.end() ? 0 : to_timestamp(now) - time->second;
    const auto rejection = [&](const char* key, auto limit_of, std::int64_t amount) -> Result<> {
      const std::int64_t limit = limit_of(topic), before = limit_of(*earlier);
      if (!is_lower(limit, before) || amount <= limit || request.overrides.contains(key)) return {};
      return invalid(fmt::format(
          "the retention of {0} was lowered shortly before the point, so the brokers would delete "
          "restored records by {1}={2}; choose an earlier point with --at, add --config {1}={3}, "
          "or add --allow-expired",
          topic.source, key, limit, before));
    };
    if (!request.extends_retention) {
      TRY(rejection("retention.ms", retention_of, age));
    }
    TRY(rejection("retention.bytes", size_limit_of, largest_partition(topic, sizes)));
  }
  return {};
}

void note_oversized(RestorePlan& plan, const std::map<TopicPartition, std::int64_t>& sizes) {
  std::vector<std::string> compacted, others;
  for (const PlannedTopic& topic : plan.topics) {
    if (!is_lower(size_limit_of(topic), largest_partition(topic, sizes))) continue;
    (topic.setting("cleanup.policy").contains("compact") ? compacted : others)
        .push_back(topic.target);
  }
  if (!compacted.empty()) {
    plan.notes.push_back(fmt::format(
        "the copy of {} exceeds retention.bytes until it is compacted; brokers from Cairn 0.5.0 on "
        "compact it first, and others need --config retention.bytes=-1",
        some_of(compacted)));
  }
  if (!others.empty()) {
    plan.notes.push_back(
        fmt::format("{} exceeds retention.bytes, so the brokers may delete the oldest records, as "
                    "the source would; --config retention.bytes=-1 keeps them",
                    some_of(others)));
  }
}

}  // namespace cairn::backup
