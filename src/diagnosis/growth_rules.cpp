// SPDX-License-Identifier: Apache-2.0
// Findings about groups that lag although they make progress. Rates come from the brokers'
// histories of commits and arrivals, and from an earlier survey where a broker keeps none.
#include <algorithm>

#include "group_lag.hpp"

namespace cairn::diagnosis {
namespace {

/// Offsets per second.
struct Flow {
  double read = 0, written = 0;
  Duration span = {};
};

std::int64_t window_ms(const GroupLag& lag) {
  constexpr std::chrono::seconds shortest(10);
  const Duration window = std::max<Duration>(2 * lag.exam.question.stalled_after, shortest);
  return std::chrono::duration_cast<std::chrono::milliseconds>(window).count();
}

double rise_per_second(const OffsetHistory& history, std::int64_t from, std::int64_t to) {
  if (history.empty()) return 0;
  return static_cast<double>(history.offset_at(to) - history.offset_at(from)) * 1000 /
         static_cast<double>(to - from);
}

/// A leader knows the arrivals only since its start and its election.
std::int64_t arrivals_known_since(const GroupLag& lag, const TopicPartition& partition) {
  const status::Node* const leader = lag.exam.report(lag.facts.partition(partition)->leader).node();
  const auto elected = lag.index.elections.find(partition);
  return std::max(leader == nullptr ? 0 : leader->started,
                  elected == lag.index.elections.end() ? 0 : to_timestamp(elected->second));
}

/// Before it, the group may have been stopped, or have had fewer members.
std::int64_t last_rebalance(const GroupLag& lag) {
  const auto found = lag.index.rebalances.find(lag.group.id());
  return found == lag.index.rebalances.end() ? 0 : to_timestamp(found->second);
}

/// The window ends at the latest commit, so that the time since then does not look like slowness.
std::optional<Flow> flow_in_history(const GroupLag& lag, const GroupOffset& offset) {
  constexpr std::int64_t recent_commit_ms = 15'000;
  const status::Progress* const progress = lag.progress(offset);
  if (progress == nullptr) return std::nullopt;
  const OffsetHistory& commits = progress->commits;
  const std::int64_t now = to_timestamp(lag.facts.taken);
  const bool is_recent = now - progress->changed < recent_commit_ms;
  if (commits.empty() && is_recent) return std::nullopt;
  const std::int64_t to = is_recent ? commits.samples().back().time : now;
  const std::int64_t from = std::max(
      {to - window_ms(lag), commits.empty() ? progress->changed : commits.samples().front().time,
       arrivals_known_since(lag, offset.partition), last_rebalance(lag)});
  const std::chrono::milliseconds span(to - from);
  if (span.count() <= 0 || span < lag.exam.shortest_loop()) return std::nullopt;
  return Flow{rise_per_second(commits, from, to),
              rise_per_second(lag.facts.log(offset.partition)->arrivals, from, to), span};
}

double written_since_earlier(const Facts& facts, const TopicPartition& partition) {
  const LogFacts* const before = facts.earlier ? facts.earlier->log(partition) : nullptr;
  const LogFacts* const now = facts.log(partition);
  if (before == nullptr || before->end == no_offset || now->end == no_offset) return 0;
  return facts.rate(now->end - before->end);
}

double written_to(const GroupLag& lag, const TopicPartition& partition, std::int64_t span_ms) {
  const OffsetHistory& arrivals = lag.facts.log(partition)->arrivals;
  if (arrivals.empty()) return written_since_earlier(lag.facts, partition);
  const std::int64_t now = to_timestamp(lag.facts.taken);
  const std::int64_t from = std::max(now - span_ms, arrivals_known_since(lag, partition));
  return from < now ? rise_per_second(arrivals, from, now) : 0;
}

double written_to(const GroupLag& lag, const TopicPartition& partition) {
  return written_to(lag, partition, window_ms(lag));
}

/// The producers' rate in the last quarter of the window, which shows that a burst has ended.
double written_lately(const GroupLag& lag, const GroupOffsets& late) {
  double rate = 0;
  for (const GroupOffset* offset : late)
    rate += written_to(lag, offset->partition, window_ms(lag) / 4);
  return rate;
}

/// Of all the partitions together; nothing if that of one is unknown.
std::optional<Flow> flow_in_histories(const GroupLag& lag, const GroupOffsets& late) {
  Flow sum;
  for (const GroupOffset* offset : late) {
    const auto flow = flow_in_history(lag, *offset);
    if (!flow) return std::nullopt;
    sum = {sum.read + flow->read, sum.written + flow->written, std::max(sum.span, flow->span)};
  }
  return sum;
}

/// Nothing unless the group is clearly slower: commits are periodic, so a short sample can miss up
/// to a half of what was read.
std::optional<Flow> slow_flow_since_earlier(const GroupLag& lag, const GroupOffsets& late) {
  Flow sum;
  for (const GroupOffset* offset : late) {
    const GroupOffset* const before = lag.earlier(*offset);
    if (before == nullptr) return std::nullopt;
    sum.written += written_since_earlier(lag.facts, offset->partition);
    sum.read += lag.facts.rate(offset->committed - before->committed);
    sum.span = lag.facts.taken - lag.facts.earlier->taken;
  }
  return sum.read > 0 && sum.read * 2 < sum.written ? std::optional(sum) : std::nullopt;
}

std::string rates_text(const Flow& flow) {
  const auto number = [](double rate) { return fmt::format("{:.{}f}", rate, rate < 10 ? 1 : 0); };
  return fmt::format(
      "it reads {} records per second from the lagging partitions, while producers write {}",
      number(flow.read), number(flow.written));
}

/// Empty unless the lagging partitions belong to a member that has far more than another.
std::string uneven_assignment(const GroupLag& lag, const GroupOffsets& late) {
  const auto& members = lag.group.description.members;
  const client::GroupMember* const owner =
      lag.owner(std::ranges::max(late, {}, &GroupOffset::lag)->partition);
  if (owner == nullptr || lag.group.type == "share") return "";
  const auto size_of = [](const client::GroupMember& one) { return one.partitions.size(); };
  const std::size_t fewest = size_of(*std::ranges::min_element(members, {}, size_of));
  if (size_of(*owner) < fewest + 2 || size_of(*owner) * 2 < fewest * 3) return "";
  return fmt::format(
      "the assignment is uneven: member {} owns {}, and another of the {} members owns {}; {}",
      member_name(owner->client_id, owner->host),
      counted(std::ssize(owner->partitions), "partition"), members.size(), fewest,
      lag.group.description.assignor == "range"
          ? "the assignor range distributes each topic separately, so use cooperative-sticky, "
            "roundrobin or uniform"
          : "check that all members subscribe to the same topics");
}

/// Empty unless one partition receives most of its topic's records.
std::string skewed_keys(const GroupLag& lag, const GroupOffsets& late) {
  const auto written = [&lag](const GroupOffset* one) { return written_to(lag, one->partition); };
  const TopicPartition& busiest = std::ranges::max(late, {}, written)->partition;
  const auto& partitions = lag.facts.topic(busiest.topic)->partitions;
  double of_topic = 0;
  for (const auto& one : partitions) of_topic += written_to(lag, {busiest.topic, one.index});
  if (partitions.size() < 3 || written_to(lag, busiest) * 3 <= of_topic * 2) return "";
  return fmt::format(
      "the keys are skewed: {} receives {:.0f} % of the records of the topic's {} partitions",
      busiest, written_to(lag, busiest) * 100 / of_topic, partitions.size());
}

void add_falling_behind(const GroupLag& lag, const GroupOffsets& late, const Flow& flow) {
  Finding finding = lag.about(Code::lag_slow_consumer, late, "is falling behind");
  finding.cause = rates_text(flow);
  finding.evidence = {"the rates are those of the last " + human_duration(flow.span) +
                      "; a burst of the producers looks the same as consumers that are too slow"};
  const std::pair<Code, std::string> deeper_causes[] = {
      {Code::lag_uneven_assignment, uneven_assignment(lag, late)},
      {Code::lag_skewed_keys, skewed_keys(lag, late)}};
  for (const auto& [code, cause] : deeper_causes) {
    if (cause.empty()) continue;
    finding.code = code;
    finding.evidence.insert(finding.evidence.begin(), std::exchange(finding.cause, cause));
    break;
  }
  lag.exam.add(std::move(finding));
}

void note_catching_up(const GroupLag& lag, const GroupOffsets& late, const Flow& flow) {
  constexpr double longest_s = 1e9;
  const GroupLag::Backlog backlog = lag.uncommitted_backlog();
  auto records = static_cast<double>(backlog.records);
  for (const GroupOffset* offset : late) records += static_cast<double>(offset->lag.value_or(0));
  const double seconds = std::min(records / (flow.read - flow.written), longest_s);
  lag.exam.notes.push_back(
      fmt::format("{}: {}, so it needs {} {} more", lag.about({}, late, "is catching up").summary,
                  rates_text(flow), backlog.partitions > 0 ? "up to about" : "about",
                  human_duration(std::chrono::seconds(static_cast<std::int64_t>(seconds)))));
}

}  // namespace

void explain_growth(const GroupLag& lag, const GroupOffsets& late) {
  constexpr double margin = 0.1;  // above the error of the histories
  if (lag.group.is_abandoned())
    return lag.exam.notes.push_back(lag.about({}, late, "has just lost its last member").summary);
  const auto flow = flow_in_histories(lag, late);
  if (!flow) {
    lag.exam.lacks_rates = true;
    if (const auto slow = slow_flow_since_earlier(lag, late))
      return add_falling_behind(lag, late, *slow);
    return lag.exam.notes.push_back(lag.about({}, late, "its rate is not known yet").summary);
  }
  if (flow->read < flow->written * (1 - margin)) {
    const Flow lately{flow->read, written_lately(lag, late), flow->span};
    const bool was_burst = lately.read > lately.written * (1 + margin);
    return was_burst ? note_catching_up(lag, late, lately) : add_falling_behind(lag, late, *flow);
  }
  if (flow->read > flow->written * (1 + margin)) return note_catching_up(lag, late, *flow);
  Finding finding = lag.about(Code::lag_not_shrinking, late, "is not catching up");
  finding.cause = rates_text(*flow);
  lag.exam.add(std::move(finding));
}

}  // namespace cairn::diagnosis
