// SPDX-License-Identifier: Apache-2.0
#include "record_times.hpp"

namespace cairn::survey {
namespace {

/// Of one leader in one survey.
constexpr std::size_t most_fetched_bytes = std::size_t{16} << 20;
constexpr std::size_t partitions_per_fetch = 16;

/// Calls visit(offset, topic, log, position) for each offset with lag in a readable topic. The
/// position is never a remote one, because monitoring must not cause downloads.
template <class Visit>
void for_each_lagging(Inquiry& inquiry, Visit visit) {
  for (diagnosis::GroupFacts& group : inquiry.facts.groups) {
    for (diagnosis::GroupOffset& offset : group.offsets) {
      if (offset.lag.value_or(0) == 0) continue;
      const client::TopicMetadata& topic = *inquiry.facts.topic(offset.partition.topic);
      const diagnosis::LogFacts& log = *inquiry.log(&topic, offset.partition.partition.value());
      if (inquiry.may(AclOperation::read, topic))
        visit(offset, topic, log, std::max({offset.committed, log.start, log.local_start}));
    }
  }
}

runtime::Task<> find_local_starts(Inquiry& inquiry) {
  std::map<BrokerId, std::set<TopicPartition>> by_leader;
  for_each_lagging(inquiry, [&](const auto& offset, const auto&, const auto&, Offset) {
    by_leader[inquiry.facts.partition(offset.partition)->leader].insert(offset.partition);
  });
  std::vector<runtime::Task<>> queries;
  queries.reserve(by_leader.size());
  for (auto& [leader, partitions] : by_leader)
    queries.push_back(add_local_starts(inquiry, leader, std::move(partitions)));
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(queries));
}

}  // namespace

runtime::Task<> RecordTimes::fill_in(Inquiry& inquiry, Duration late_after) {
  co_await find_local_starts(inquiry);
  const Instant began = inquiry.cluster.now();
  std::erase_if(earlier_ends_, [&](const LogEnds& one) { return began - one.taken >= late_after; });
  std::map<Position, Found> kept;
  std::map<BrokerId, Wanted> by_leader;
  for_each_lagging(inquiry, [&](const auto& offset, const auto& topic, const auto& log, Offset at) {
    const Position position{topic.id, offset.partition.partition, at};
    const auto known = found_.find(position);
    if (known != found_.end() && known->second.is_final &&
        (known->second.timestamp || known->second.only_markers_before >= log.end)) {
      kept.insert(*known);
    } else {
      Wanted& wanted = by_leader[inquiry.facts.partition(offset.partition)->leader];
      (is_recent(topic.id, offset) ? wanted.recent : wanted.doubtful)[offset.partition].insert(at);
    }
  });
  note_ends(inquiry, late_after);
  found_ = std::move(kept);
  std::vector<runtime::Task<>> fetches;
  fetches.reserve(by_leader.size());
  const Instant deadline = inquiry.cluster.now() + time_limit_;
  for (auto& [leader, wanted] : by_leader)
    fetches.push_back(fetch_wanted(inquiry, leader, wanted, deadline));
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(fetches));
  for_each_lagging(inquiry, [&](auto& offset, const auto& topic, const auto& log, Offset at) {
    const auto known = found_.find({topic.id, offset.partition.partition, at});
    if (known == found_.end()) {
      Missing& skipped = by_leader[inquiry.facts.partition(offset.partition)->leader].doubtful;
      if (skipped[offset.partition].contains(at))
        inquiry.skipped_ages.emplace(offset.partition, offset.committed);
      return;
    }
    if (known->second.timestamp >= 0) offset.first_unread = known->second.timestamp;
    const bool is_behind_in_remote = at > std::max(offset.committed, log.start);
    if (known->second.only_markers_before >= log.end && !is_behind_in_remote) offset.lag = 0;
  });
}

std::size_t RecordTimes::scale() const {
  constexpr std::chrono::seconds usual_limit(5);
  return static_cast<std::size_t>(std::max<std::int64_t>(time_limit_ / usual_limit, 1));
}

/// Frequent surveys share a sample, which bounds the memory.
void RecordTimes::note_ends(const Inquiry& inquiry, Duration late_after) {
  const Instant now = inquiry.cluster.now();
  if (late_after == Duration::zero()) return;
  if (!earlier_ends_.empty() && now - earlier_ends_.back().taken < late_after / 3) return;
  LogEnds sample{now};
  for (const diagnosis::GroupFacts& group : inquiry.facts.groups) {
    for (const diagnosis::GroupOffset& offset : group.offsets) {
      const diagnosis::LogFacts* const log = inquiry.facts.log(offset.partition);
      if (log == nullptr || log->end == no_offset) continue;
      const TopicId topic = inquiry.facts.topic(offset.partition.topic)->id;
      sample.ends[{topic, offset.partition.partition}] = log->end;
    }
  }
  earlier_ends_.push_back(std::move(sample));
}

bool RecordTimes::is_recent(TopicId topic, const diagnosis::GroupOffset& offset) const {
  return std::ranges::any_of(earlier_ends_, [&](const LogEnds& sample) {
    const auto end = sample.ends.find({topic, offset.partition.partition});
    return end != sample.ends.end() && offset.committed >= end->second;
  });
}

runtime::Task<> RecordTimes::fetch_wanted(Inquiry& inquiry, BrokerId leader, Wanted& wanted,
                                          Instant deadline) {
  std::size_t budget = most_fetched_bytes * scale();
  Result<> fetched = co_await fetch_missing(inquiry, leader, wanted.doubtful, budget, deadline);
  if (fetched) fetched = co_await fetch_missing(inquiry, leader, wanted.recent, budget, deadline);
  if (fetched) co_return;
  wanted = {};
  inquiry.note_unavailable(fmt::format("the age of unread records on broker {}", leader),
                           fetched.error());
}

runtime::Task<Result<>> RecordTimes::fetch_missing(Inquiry& inquiry, BrokerId leader,
                                                   Missing& missing, std::size_t& budget,
                                                   Instant deadline) {
  // One batch is enough. Only the first of a response may exceed the limit, so it grows on demand.
  constexpr std::int32_t small_batch = 1 << 10, usual_batch = 16 << 10;
  FetchLimits limits{.partition_bytes = small_batch,
                     .channel = client::Channel::control,
                     .is_probe = true,
                     .wants_outcomes = true};
  std::map<TopicPartition, Offset> scanned_to;
  while (!missing.empty() && budget > 0 && inquiry.cluster.now() < deadline) {
    std::map<TopicPartition, Offset> from;
    for (const auto& [partition, offsets] : missing) {
      const auto [scanned, is_new] = scanned_to.try_emplace(partition, *offsets.begin());
      from.emplace(partition, std::max(scanned->second, *offsets.begin()));
      if (from.size() == partitions_per_fetch) break;
    }
    CO_TRY(const auto logs, co_await fetch_logs(inquiry.cluster, leader, from, limits,
                                                inquiry.cluster.api_deadline()));
    bool has_advanced = false;
    for (const FetchedLog& log : logs) {
      std::set<Offset>& offsets = missing[log.partition];
      const std::size_t before = offsets.size();
      const Offset next = take_times(inquiry, log, offsets, budget);
      scanned_to[log.partition] = next;
      // A partition that returned nothing lost to a larger batch of another, and is fetched again.
      if (offsets.size() == before) limits.partition_bytes = usual_batch;
      budget -= std::min(budget, log.batches.size());
      has_advanced |= offsets.size() < before || next > log.from;
      if (offsets.empty()) missing.erase(log.partition);
    }
    if (has_advanced || budget == 0) continue;
    // These partitions return nothing, which must not keep the others from being fetched.
    for (const auto& [partition, offset] : from) missing.erase(partition);
  }
  co_return Result<>();
}

/// Aborted records count like markers, because a read_committed consumer never commits past them.
Offset RecordTimes::take_times(const Inquiry& inquiry, const FetchedLog& log,
                               std::set<Offset>& offsets, std::size_t& budget) {
  const auto settle_to = [&](Offset last, Found found) {
    const TopicId topic = inquiry.facts.topic(log.partition.topic)->id;
    for (; !offsets.empty() && *offsets.begin() <= last; offsets.erase(offsets.begin()))
      found_[{topic, log.partition.partition, *offsets.begin()}] = found;
  };
  const TransactionOutcomes outcomes(log);
  const Scanned scanned = scan(log, budget, [&](const record::RecordView& record) {
    const Outcome outcome = outcomes.of(record.offset);
    const bool is_final = outcome != Outcome::open && outcome != Outcome::unknown;
    if (outcome != Outcome::aborted)
      settle_to(record.offset, {.timestamp = record.timestamp, .is_final = is_final});
    return !offsets.empty();
  });
  if (log.error != ErrorCode::none || !scanned.problem.empty()) {
    offsets.erase(offsets.begin(), offsets.upper_bound(log.from));
  } else if (scanned.next >= log.end) {
    settle_to(log.end, {.only_markers_before = log.end});
  }
  return scanned.next;
}

}  // namespace cairn::survey
