// SPDX-License-Identifier: Apache-2.0
#include "completeness.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/display.hpp>

#include "cluster/chosen_partitions.hpp"

namespace cairn::cli {

using runtime::Task;

client::ConsumerOptions Completeness::observing(client::ConsumerOptions options) {
  options.on_out_of_range = [this](const TopicPartition& partition, Offset offset) {
    rejected_.try_emplace(partition, offset);
  };
  return options;
}

Result<> Completeness::look(client::Consumer& consumer,
                            std::vector<client::PolledRecords>& polled) {
  const std::uint64_t version = consumer.cluster().version();
  const bool has_news = std::exchange(metadata_version_, version) != version;
  if (has_news || misses_topic_) {
    misses_topic_ = false;
    for (const auto& [name, topic] : consumer.cluster().metadata().topics()) {
      if (!topic.id.is_zero()) topics_.try_emplace(name, topic.id);
    }
    for (const auto& [name, known] : topics_) {
      TRY(look_at_topic(consumer, name, polled));
    }
  }
  look_for_gaps(consumer, polled);
  return {};
}

Result<> Completeness::look_at_topic(client::Consumer& consumer, const std::string& name,
                                     std::vector<client::PolledRecords>& polled) {
  constexpr Duration longest_delay_of_metadata = 3 * client::news_of_topics;
  KnownTopic& known = topics_.at(name);
  const client::TopicMetadata* const topic = consumer.cluster().metadata().topic(name);
  const bool is_missing = topic == nullptr || topic->error == ErrorCode::unknown_topic_or_partition;
  const bool is_new = !is_missing && !topic->id.is_zero() && topic->id != known.id;
  if (!is_missing) known.missing_since.reset();
  if (!is_missing && !is_new) return {};
  if (is_new) known.id = topic->id;
  std::set<TopicPartition> own = consumer.assignment();
  std::erase_if(own, [&name](const TopicPartition& one) { return one.topic != name; });
  if (own.empty()) return {};
  const Instant now = consumer.cluster().now();
  if (is_missing) {
    misses_topic_ = true;
    known.missing_since = known.missing_since.value_or(now);
    if (goal_ == Goal::follow || now - *known.missing_since < longest_delay_of_metadata) return {};
  }
  if (goal_ == Goal::reach_end) {
    return fail(ErrorCode::unknown_topic_or_partition, "the topic was deleted",
                fmt::format("topic {} was deleted before it was read to its end", name));
  }
  fmt::print(stderr, "cairn: topic {} was deleted and created again; reading it from its start\n",
             name);
  std::erase_if(polled, [&name](const auto& part) { return part.partition.topic == name; });
  for (const TopicPartition& partition : own) {
    rejected_.erase(partition);
    consumer.seek_to(partition, client::OffsetReset::earliest);
  }
  return {};
}

/// Offsets are also missing after compaction, so only a rejected position proves a gap.
void Completeness::look_for_gaps(client::Consumer& consumer,
                                 const std::vector<client::PolledRecords>& polled) {
  std::erase_if(rejected_, [&](const auto& entry) {
    const auto& [partition, from] = entry;
    Offset next = consumer.position(partition).value_or(from);
    if (next <= from) return false;
    for (const client::PolledRecords& part : polled) {
      if (part.partition != partition) continue;
      for (const record::RecordView& record : part.records) {
        if (record.offset >= from) next = std::min(next, record.offset);
      }
    }
    if (next == from) return true;
    fmt::print(stderr,
               "cairn: warning: skipped offsets {} to {} of {}: retention or a trim deleted "
               "records before they were read\n",
               from, next - 1, partition);
    has_gaps_ = true;
    return true;
  });
}

Task<Result<bool>> has_read_everything(client::Consumer& consumer) {
  if (!consumer.settled()) co_return false;
  const std::set<TopicPartition> assigned = consumer.assignment();
  if (assigned.empty()) co_return true;
  client::Partitions partitions(assigned.begin(), assigned.end());
  CO_TRY(const auto ends, co_await consumer.end_offsets(std::move(partitions)));
  co_return std::ranges::all_of(ends, [&](const auto& end) {
    return consumer.position(end.first).value_or(Offset(0)) >= end.second.offset;
  });
}

Task<Result<>> check_unread_partitions(client::Consumer& consumer, ChosenPartitions& chosen) {
  if (chosen.is_fixed()) co_return Result<>();
  CO_TRY(client::Partitions others, co_await chosen.choose());
  CO_TRY(chosen.check_found());
  if (!chosen.is_of_group()) co_return Result<>();
  const std::set<TopicPartition> own = consumer.assignment();
  std::erase_if(others, [&own](const TopicPartition& one) { return own.contains(one); });
  if (others.empty()) co_return Result<>();
  CO_TRY(const auto starts, co_await consumer.beginning_offsets(others));
  CO_TRY(const auto ends, co_await consumer.end_offsets(others));
  CO_TRY(const auto committed, co_await consumer.committed(std::move(others)));
  const auto behind = std::ranges::count_if(ends, [&](const auto& end) {
    const auto done = committed.find(end.first);
    const Offset start = starts.at(end.first).offset;
    return std::max(start, done == committed.end() ? start : done->second.offset) <
           end.second.offset;
  });
  if (behind == 0) co_return Result<>();
  const std::string why = fmt::format(
      "other members of the group have {} with unread records; a killed member keeps its "
      "partitions until its session expires",
      counted(behind, "partition"));
  if (own.empty()) co_return fail(ErrorCode::rebalance_in_progress, "it got no partition", why);
  fmt::print(stderr, "cairn: warning: {}\n", why);
  co_return Result<>();
}

Task<Result<>> commit_first_positions(client::Consumer& consumer) {
  client::CommittedOffsets positions;
  client::Partitions partitions;
  for (const TopicPartition& partition : consumer.assignment()) {
    const std::optional<Offset> position = consumer.position(partition);
    if (!position) continue;
    positions[partition] = {*position, no_epoch, ""};
    partitions.push_back(partition);
  }
  if (partitions.empty()) co_return Result<>();
  CO_TRY(const auto committed, co_await consumer.committed(std::move(partitions)));
  for (const auto& [partition, one] : committed) {
    // An offset above the position lay beyond the log end, and was reset.
    if (one.offset != no_offset && one.offset <= positions[partition].offset)
      positions.erase(partition);
  }
  if (positions.empty()) co_return Result<>();
  const auto count = std::ssize(positions);
  if (consumer.settled()) {
    const Result<> done = co_await consumer.commit(std::move(positions));
    if (code_of(done) != ErrorCode::rebalance_in_progress) co_return done;
  }
  // Members that stop together cause a rebalance, which is no failure.
  fmt::print(stderr,
             "cairn: warning: the group is rebalancing, so it has no offset for {}; a later member "
             "begins at the end there\n",
             counted(count, "partition"));
  co_return Result<>();
}

Task<> commit_past_markers(client::Consumer& consumer, std::map<TopicPartition, Offset> ends) {
  client::Partitions partitions;
  for (const auto& [partition, end] : ends) partitions.push_back(partition);
  auto offsets = co_await consumer.committed(std::move(partitions));
  if (!offsets) co_return;
  std::erase_if(*offsets, [&ends](const auto& one) {
    return one.second.offset == no_offset || one.second.offset >= ends.at(one.first);
  });
  for (auto& [partition, committed] : *offsets) committed = {ends.at(partition), no_epoch, ""};
  // A failure leaves only a lag of markers.
  if (!offsets->empty()) static_cast<void>(co_await consumer.commit(*std::move(offsets)));
}

Task<> warn_of_open_transactions(client::Admin& admin, std::map<TopicPartition, Offset> ends) {
  constexpr std::int64_t latest = -1;
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& [partition, end] : ends) wanted[partition] = latest;
  const auto written = co_await admin.list_offsets(wanted);
  const auto stable = co_await admin.list_offsets(wanted, client::Isolation::read_committed);
  if (!written || !stable) co_return;
  for (const auto& [partition, end] : ends) {
    const auto &all = written->at(partition), &decided = stable->at(partition);
    if (!all || !decided || decided->offset != end || all->offset <= end) continue;
    fmt::print(stderr,
               "cairn: warning: an open transaction hides offsets {} to {} of {}; see `cairn "
               "transaction list`\n",
               end, all->offset - 1, partition);
  }
}

}  // namespace cairn::cli
