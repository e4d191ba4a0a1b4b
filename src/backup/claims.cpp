// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup/claims.hpp>
#include <cairn/backup/restore_plan.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::backup {
namespace {

/// A loss is reported for so long, so that a daily check sees it.
constexpr std::int64_t recent_loss_ms = 86'400'000;

std::string first_with_count(const std::string& first, std::size_t count) {
  return count == 1 ? first : fmt::format("{:.350}; and {} more", first, count - 1);
}

/// Describes the newest one, or is empty.
std::string recent_losses(const State& state, std::int64_t now) {
  const Loss* newest = nullptr;
  std::size_t count = 0;
  for (const auto& [copy, loss] : state.losses) {
    if (loss.time <= now - recent_loss_ms) continue;
    ++count;
    if (newest == nullptr || loss.time >= newest->time) newest = &loss;
  }
  return newest == nullptr ? "" : first_with_count(describe(*newest), count);
}

}  // namespace

Chain chain_of(const Point& point) {
  return {point.header.base, point.header.number, point.base_bytes + point.bytes_since_base};
}

Result<> check_listed(const Chain& chain, const PointSizes& listed) {
  ASSERT(chain.base >= 1 && chain.base <= chain.number, "the chain is that of a stored point");
  std::string lack;
  std::uint64_t bytes = 0;
  for (std::uint64_t number = chain.base; number <= chain.number; ++number) {
    const auto found = listed.find(number);
    if (found != listed.end()) {
      bytes += found->second;
    } else {
      lack = fmt::format("the object points/{:012} is missing", number);
    }
  }
  if (lack.empty() && bytes != chain.bytes)
    lack = fmt::format("one of the points {} to {} has the wrong size", chain.base, chain.number);
  if (lack.empty() || MUTANT("CLM2")) return {};
  if (listed.upper_bound(chain.number) != listed.end())
    return std::unexpected(Error{.cause = Cause::exists});
  return fail(ErrorCode::corrupt_message, "a point is lost", lack);
}

std::string loss_at_start(std::uint64_t held, std::uint64_t intact, std::uint64_t newest) {
  if (intact >= std::max(held, newest)) return {};
  if (newest == 0) return "all points are missing";
  return fmt::format("the points after {} are missing or corrupt", intact);
}

bool selects_nothing(const Point& point) {
  return !point.header.selection.empty() && point.state.topics.empty();
}

std::vector<TopicPartition> heartbeat_partitions(const Point& last) {
  const auto& copies = last.state.copies;
  const TopicPartition first{std::string(offsets_topic), PartitionIndex(0)};
  const TopicPartition second{std::string(offsets_topic), PartitionIndex(1)};
  const bool is_copied = copies.contains(first);
  // Without a copy and without a flaw, the topic does not exist until the first commit.
  if (copies.contains(second) || (!is_copied && (copies.empty() || last.header.flaws.empty())))
    return {first, second};
  std::vector<TopicPartition> partitions;
  if (is_copied) partitions.push_back(first);
  for (auto row = copies.begin(); row != copies.end() && partitions.size() < 2; ++row) {
    if (row->first != first) partitions.push_back(row->first);
  }
  return partitions;
}

void Claims::resume(const Heartbeat& earlier, std::uint64_t first_point, std::int64_t now) {
  if (!loss_.empty()) return;
  const auto loss = earlier.problems.find(Problem::lost_objects);
  if (first_point == 1) {
    loss_ = fmt::format("{}: all earlier points are missing", utc_text(now));
    beat_.loss_time = now;
  } else if (loss != earlier.problems.end()) {
    loss_ = loss->second;
    beat_.loss_time = earlier.loss_time;
  }
}

void Claims::note_loss(const Point& last, std::string what, std::int64_t now) {
  ASSERT(!what.empty(), "a loss has a description");
  distrust(last);
  loss_ = fmt::format("{}: {}", utc_text(now), std::move(what));
  beat_.loss_time = now;
  beat_.point_time = std::max(beat_.point_time, last.header.time);
  if (beat_.point_time == 0) beat_.point_time = now;
}

Heartbeat Claims::confirm(const PointHeader& cut, const Point& last) {
  ASSERT(last.header.number != 0, "only a stored point is confirmed");
  if (cut.kind == PointKind::exact && last.header.kind == PointKind::exact) {
    exact_ = {last.header.number, cut.time};
  } else if (exact_.point != last.header.last_exact.point) {
    exact_ = last.header.last_exact;
  }
  const bool is_trusted = exact_.point >= trusted_from_ || MUTANT("CLM3");
  beat_.point_time = cut.time;
  beat_.exact_time = is_trusted && !selects_nothing(last) ? exact_.time : 0;
  std::map<Problem, std::string>& problems = beat_.problems;
  problems.clear();
  if (!loss_.empty() && cut.time - beat_.loss_time < recent_loss_ms)
    problems[Problem::lost_objects] = loss_;
  if (selects_nothing(last)) problems[Problem::no_topics] = cut.selection;
  if (std::string lost = recent_losses(last.state, cut.time); !lost.empty())
    problems[Problem::lost_records] = std::move(lost);
  if (!cut.omissions.empty()) {
    problems[Problem::omission] =
        "it lacks " + first_with_count(cut.omissions.front(), cut.omissions.size());
  }
  if (has_overwrites_) problems[Problem::overwrites] = "";
  return beat_;
}

Heartbeat Claims::withdraw(Problem problem, std::string detail, std::int64_t point_time) const {
  Heartbeat beat = beat_;
  beat.point_time = std::max(beat.point_time, point_time);
  beat.exact_time = 0;
  beat.problems[problem] = std::move(detail);
  return beat;
}

}  // namespace cairn::backup
