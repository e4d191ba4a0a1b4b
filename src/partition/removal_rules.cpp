// SPDX-License-Identifier: Apache-2.0
#include "removal_rules.hpp"

#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/partition/partition.hpp>

namespace cairn::partition {

RemovalStep next_removal_step(std::span<const OtherCopy> others) {
  const bool follows = std::ranges::any_of(others, &OtherCopy::is_leader);
  RemovalStep step = RemovalStep::forget;
  for (const OtherCopy& other : others) {
    if (other.holding == Holding::nothing_more) continue;
    if (other.holding != Holding::more && MUTANT("FIX3")) continue;
    const bool is_source = follows ? other.is_leader : other.is_in_sync;
    if (other.holding == Holding::more && is_source) return RemovalStep::rebuild;
    if (other.is_in_sync && other.holding != Holding::unreadable) step = RemovalStep::wait;
    if (step == RemovalStep::forget) step = RemovalStep::tolerate;
  }
  return step;
}

bool is_kept_out_of_isr(const Partition& partition, const metadata::Image& image, BrokerId self) {
  const storage::RemovedRecords& removed = partition.log().damage().removed();
  if (removed.ranges.empty() || MUTANT("FIX2")) return false;
  const Epoch epoch = partition.leader_epoch();
  if (removed.unavailable_in == epoch || partition.last_agreed_epoch() == epoch) return false;
  // An image in which this broker is still fenced may show an ISR from before its restart.
  const metadata::Partition* state =
      image.partition(partition.topic_id(), partition.id().partition);
  return state == nullptr || !state->in_isr(self) || !image.is_active(self);
}

}  // namespace cairn::partition
