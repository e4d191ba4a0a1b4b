// SPDX-License-Identifier: Apache-2.0
// The sticky assignor of streams groups. Every task is active on exactly one member, and the
// members' numbers of active tasks differ by at most one. Within that, a task stays with its member
// or goes to a process that has its state. A stateful task also gets standby tasks, each in another
// process and, where possible, with other values of the rack-aware tags. A pure function.
#pragma once

#include <set>

#include <cairn/group/streams/topology.hpp>

namespace cairn::group {

struct TaskAssignee {
  std::string process;
  std::vector<std::string> tags{};  // the values of streams.rack.aware.assignment.tags, in order
  Tasks target{};                   // the previous one
  std::set<TaskId> on_disk{};       // tasks for which it reported offsets
};

/// The results are in the order of `members`.
std::vector<Tasks> assign_tasks(const ConfiguredTopology& topology,
                                const std::vector<TaskAssignee>& members,
                                std::int32_t standby_replicas);

}  // namespace cairn::group
