// SPDX-License-Identifier: Apache-2.0
// What a point lacks of the topics that a restore selects. Invariant: whatever is missing, or may
// be, is in the plan's `unrestored`; a note only describes a state that the source had too. Pure.
#pragma once

#include <cairn/backup/cut.hpp>
#include <cairn/backup/restore_plan.hpp>

namespace cairn::backup {

/// The partitions of the topics, and of __consumer_offsets, that are not copied up to `ends`.
std::vector<TopicPartition> lagging_partitions(const State& state, const ClusterView& view,
                                               const Offsets& ends);

/// REQUIRES: the plan has its topics.
void plan_gaps(const RestoreRequest& request, const Point& point, RestorePlan& plan);

}  // namespace cairn::backup
