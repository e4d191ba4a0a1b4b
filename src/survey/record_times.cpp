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

runtime::Task<> RecordTimes::fill_in(Inquiry& inquiry) {
  co_await find_local_starts(inquiry);
  std::map<Position, Found> kept;
  std::map<BrokerId, Missing> by_leader;
  for_each_lagging(inquiry, [&](const auto& offset, const auto& topic, const auto& log, Offset at) {
    const Position position{topic.id, offset.partition.partition, at};
    const auto known = found_.find(position);
    if (known != found_.end() && known->second.is_final &&
        (known->second.timestamp || known->second.only_markers_before >= log.end)) {
      kept.insert(*known);
    } else {
      by_leader[inquiry.facts.partition(offset.partition)->leader][offset.partition].insert(at);
    }
  });
  found_ = std::move(kept);
  std::vector<runtime::Task<>> fetches;
  fetches.reserve(by_leader.size());
  const Instant deadline = inquiry.cluster.now() + time_limit_;
  for (auto& [leader, missing] : by_leader)
    fetches.push_back(fetch_missing(inquiry, leader, std::move(missing), deadline));
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(fetches));
  for_each_lagging(inquiry, [&](auto& offset, const auto& topic, const auto& log, Offset at) {
    const auto known = found_.find({topic.id, offset.partition.partition, at});
    if (known == found_.end()) return;
    if (known->second.timestamp >= 0) offset.first_unread = known->second.timestamp;
    const bool is_behind_in_remote = at > std::max(offset.committed, log.start);
    if (known->second.only_markers_before >= log.end && !is_behind_in_remote) offset.lag = 0;
  });
}

runtime::Task<> RecordTimes::fetch_missing(Inquiry& inquiry, BrokerId leader, Missing missing,
                                           Instant deadline) {
  // One batch is enough. Only the first of a response may exceed the limit, so it grows on demand.
  constexpr std::int32_t small_batch = 1 << 10, usual_batch = 16 << 10;
  FetchLimits limits{.partition_bytes = small_batch,
                     .channel = client::Channel::control,
                     .is_probe = true,
                     .wants_outcomes = true};
  std::size_t budget = most_fetched_bytes;
  std::map<TopicPartition, Offset> scanned_to;
  while (!missing.empty() && budget > 0 && inquiry.cluster.now() < deadline) {
    std::map<TopicPartition, Offset> from;
    for (const auto& [partition, offsets] : missing) {
      const auto [scanned, is_new] = scanned_to.try_emplace(partition, *offsets.begin());
      from.emplace(partition, std::max(scanned->second, *offsets.begin()));
      if (from.size() == partitions_per_fetch) break;
    }
    auto logs = co_await fetch_logs(inquiry.cluster, leader, std::move(from), limits,
                                    inquiry.cluster.api_deadline());
    if (!logs)
      co_return inquiry.note_unavailable(
          fmt::format("the age of unread records on broker {}", leader), logs.error());
    bool has_advanced = false;
    for (const FetchedLog& log : *logs) {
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
    if (!has_advanced) break;
  }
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
