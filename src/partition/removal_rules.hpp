// SPDX-License-Identifier: Apache-2.0
// What a replica does about offsets from which `cairn log repair` has removed the records.
// Invariant: it forgets them only if it is rebuilt, or every other replica is known to lack them.
// Stateless.
#pragma once

#include <span>

#include <cairn/metadata/image.hpp>

namespace cairn::partition {

class Partition;

/// Whether another replica has batches in the range that this one lacks.
enum class Holding : std::uint8_t {
  more,
  nothing_more,
  unreadable,  // it responded with a storage error
  unknown,
};

struct OtherCopy {
  Holding holding = Holding::unknown;
  bool is_leader = false;
  bool is_in_sync = false;
};

enum class RemovalStep : std::uint8_t {
  rebuild,
  forget,    // no replica has the records
  tolerate,  // no in-sync replica can serve them, so this one may join the ISR with its marker
  wait,
};

/// A follower is rebuilt from its leader, and a leader from the in-sync replica that succeeds it.
RemovalStep next_removal_step(std::span<const OtherCopy> others);

/// Whether the replica must not fetch, because it would join the ISR without the removed records.
/// It has not fetched in this leader epoch, so the leader cannot be adding it.
bool is_kept_out_of_isr(const Partition& partition, const metadata::Image& image, BrokerId self);

}  // namespace cairn::partition
