// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/coordinator/marker_writer.hpp>

namespace cairn::coordinator {

runtime::Task<std::vector<ErrorCode>> MarkerWriter::write(machine::Marker marker,
                                                          std::vector<TopicPartition> to,
                                                          Instant deadline) {
  std::vector<ErrorCode> outcomes(to.size());
  const Order order{marker, to, deadline, outcomes};
  std::vector<std::vector<std::size_t>> places(sharers_.size());
  const auto shards = static_cast<int>(sharers_.size());
  for (std::size_t i = 0; i < to.size(); ++i) {
    const int owner = ShardSlot::owner(to[i].topic, to[i].partition, shards);
    places[static_cast<std::size_t>(owner)].push_back(i);
  }
  std::vector<runtime::Task<>> works;
  for (std::size_t i = 0; i < places.size(); ++i) {
    if (!places[i].empty()) works.push_back(hand_over(*sharers_[i], order, std::move(places[i])));
  }
  co_await runtime::do_all(shard_.context(), std::move(works));
  co_return outcomes;
}

runtime::Task<> MarkerWriter::hand_over(MarkerWriter& owner, const Order& order,
                                        std::vector<std::size_t> places) {
  auto write = [&owner, &order, &places] { return owner.write_here(order, std::move(places)); };
  co_await runtime::call_on(shard_, owner.shard_, write);
}

/// A pending marker for one partition. It lives in the coroutine frame of write_here().
struct MarkerWriter::Marking {
  std::shared_ptr<partition::Partition> partition;
  storage::LeaderAppend append;
  ErrorCode& outcome;
  Offset offset = no_offset;  // once it is appended
};

runtime::Task<> MarkerWriter::write_here(const Order& order, std::vector<std::size_t> places) {
  const WallTime time = partitions_.directories().environment().read_retention_clock().stamp;
  const Bytes batch = machine::build_marker_batch(order.marker, time);
  Bytes copies(batch.size() * places.size());  // each log stamps its own
  const log::Admission admission{.origin = record::Origin::coordinator, .rule = order.marker.rule};
  std::vector<Marking> markings;
  markings.reserve(places.size());
  std::vector<std::size_t> of_groups;
  for (const std::size_t place : places) {
    const TopicPartition& to = order.to[place];
    if (to.topic == offsets_topic) {
      of_groups.push_back(place);
    } else if (auto partition = partitions_.find(to.topic, to.partition)) {
      const auto copy = MutableBytes(copies).subspan(markings.size() * batch.size(), batch.size());
      std::ranges::copy(batch, copy.begin());
      markings.push_back(
          {std::move(partition), {copy, no_epoch, admission}, order.outcomes[place]});
      gathered_[markings.back().partition->key()].push_back(&markings.back());
    } else {
      order.outcomes[place] = partitions_.why_missing(to.topic, to.partition);
    }
  }
  if (!markings.empty()) co_await append_gathered();
  for (const std::size_t place : of_groups) {
    const PartitionIndex index = order.to[place].partition;
    order.outcomes[place] = code_of(co_await groups_.end_transaction(index, order.marker));
  }
  for (const Marking& one : markings) {
    const Epoch epoch = one.append.leader_epoch;
    if (one.offset == no_offset || one.partition->is_acknowledged(one.offset, epoch)) continue;
    one.outcome =
        code_of(co_await one.partition->wait_committed(one.offset, epoch, order.deadline));
  }
}

/// Returns when all gathered markers are appended or rejected, even in a cancelled task: the write
/// refers to the coroutine frames of all their requests.
runtime::Task<> MarkerWriter::append_gathered() {
  if (std::exchange(gathering_, true)) {
    runtime::Waiter waiter;
    waiting_for_write_.push_back(&waiter);
    co_await waiter.suspend(runtime::Cancellation::ignored);
    co_return;
  }
  co_await runtime::let_others();
  gathering_ = false;
  const auto gathered = std::exchange(gathered_, {});
  const auto waiting = std::exchange(waiting_for_write_, {});
  for (const auto& [key, markings] : gathered) co_await append_to_partition(markings);
  for (runtime::Waiter* waiter : waiting) waiter->wake(runtime::Wake::woken);
}

runtime::Task<> MarkerWriter::append_to_partition(const std::vector<Marking*>& markings) {
  const std::shared_ptr<partition::Partition> partition = markings.back()->partition;
  std::vector<storage::LeaderAppend> appends;
  appends.reserve(markings.size());
  for (const Marking* one : markings) appends.push_back(one->append);
  const auto appended = co_await partition->append_markers(std::move(appends));
  for (std::size_t i = 0; i < markings.size(); ++i) {
    Marking& one = *markings[i];
    one.outcome = appended ? code_of(appended->each[i]) : appended.error().code;
    if (one.outcome != ErrorCode::none) continue;
    one.partition = partition;  // the replica may have been recreated since the lookup
    one.append.leader_epoch = appended->leader_epoch;
    one.offset = appended->each[i]->last_offset;
  }
}

}  // namespace cairn::coordinator
