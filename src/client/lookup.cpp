// SPDX-License-Identifier: Apache-2.0
// Where the positions of a consumer's partitions come from: what the group committed, else what
// auto.offset.reset says. Each broker is asked once, beside poll(), and what it does not answer is
// asked again; an answer is taken only if the partition still waits for it.
#include "consumer/consumer_state.hpp"
#include "errors.hpp"

namespace cairn::client {

namespace {

std::int64_t timestamp_of(Lookup lookup) {
  return lookup == Lookup::beginning ? special_timestamp::earliest : special_timestamp::latest;
}

}  // namespace

void Consumer::State::find_positions() {
  const Instant now = cluster_.now();
  Partitions committed;
  std::map<BrokerId, Timestamps> by_leader;
  for (auto& [partition, progress] : positions_.all()) {
    if (progress.position || progress.revoking || progress.not_before > now) continue;
    if (progress.lookup == Lookup::committed && options_.group_id.empty()) {
      if (!fetcher_.reset(partition)) continue;
    }
    if (progress.lookup == Lookup::committed) {
      committed.push_back(partition);
    } else if (const auto leader = cluster_.metadata().leader(partition); leader != no_broker) {
      by_leader[leader][partition] = timestamp_of(progress.lookup);
    } else {
      const auto* topic = cluster_.metadata().topic(partition.topic);
      if (topic && topic->error != ErrorCode::none) fail_lookup(partition, error_of(topic->error));
      cluster_.miss_leader(partition);
      continue;
    }
    progress.not_before = cluster_.call_deadline();  // or its answer
  }
  if (!committed.empty()) tasks_.spawn(look_up_committed(std::move(committed)));
  for (auto& [leader, wanted] : by_leader) {
    tasks_.spawn(look_up_offsets(leader, std::move(wanted)));
  }
}

runtime::Task<> Consumer::State::look_up_committed(Partitions partitions) {
  const auto found = co_await fetch_offsets(link_, partitions, cluster_.call_deadline());
  for (const auto& partition : partitions) {
    Progress* progress = positions_.find(partition);
    if (!progress || progress->position || progress->lookup != Lookup::committed) continue;
    if (!found) {
      fail_lookup(partition, found.error());
      continue;
    }
    const auto committed = found->find(partition);
    if (committed != found->end()) {
      positions_.seek(partition, committed->second.offset);
      progress->epoch = committed->second.leader_epoch;
      continue;
    }
    fetcher_.reset(partition);
  }
  activity_.set();
}

runtime::Task<> Consumer::State::look_up_offsets(BrokerId leader, Timestamps wanted) {
  const auto found =
      co_await ask_leader(cluster_, leader, wanted, options_.isolation, cluster_.call_deadline());
  for (const auto& [partition, timestamp] : wanted) {
    const Progress* progress = positions_.find(partition);
    if (!progress || progress->position || progress->lookup == Lookup::committed) continue;
    if (timestamp_of(progress->lookup) != timestamp) continue;
    const auto& result = found.at(partition);
    if (result && progress->lookup == Lookup::beginning) {
      positions_.begin(partition, result->offset);
    } else if (result) {
      positions_.seek(partition, result->offset);
    } else {
      fail_lookup(partition, result.error());
    }
  }
  activity_.set();
}

void Consumer::State::fail_lookup(const TopicPartition& partition, Error error) {
  if (auto* progress = positions_.find(partition)) {
    progress->not_before = cluster_.now() + cluster_.options().retry_backoff;
  }
  if (wants_metadata(error.code)) cluster_.mark_stale();
  if (!passes_in_lookup(error.code)) failures_.add(error, partition);
}

}  // namespace cairn::client
