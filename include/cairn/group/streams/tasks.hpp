// SPDX-License-Identifier: Apache-2.0
// The tasks of a streams group (KIP-1071), and their conversion from and to the per-subtopology
// rows of messages and records. A task reads one partition of each of its subtopology's source
// topics. Plain values.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include <cairn/base/required.hpp>
#include <cairn/group/member_assignment.hpp>

namespace cairn::group {

struct TaskId {
  std::string subtopology;
  std::int32_t partition = 0;

  bool operator==(const TaskId&) const = default;
  /// An assignment compares each task about a hundred times. Clients number their subtopologies,
  /// and a call of memcmp costs more than comparing those few characters.
  std::strong_ordering operator<=>(const TaskId& other) const {
    constexpr std::size_t short_id = 8;
    const std::size_t size = subtopology.size(), other_size = other.subtopology.size();
    const std::size_t common = std::min(size, other_size);
    if (common > short_id) {
      return std::tie(subtopology, partition) <=> std::tie(other.subtopology, other.partition);
    }
    for (std::size_t i = 0; i < common; ++i) {
      const auto mine = static_cast<unsigned char>(subtopology[i]);
      const auto theirs = static_cast<unsigned char>(other.subtopology[i]);
      if (mine != theirs) return mine <=> theirs;
    }
    return size != other_size ? size <=> other_size : partition <=> other.partition;
  }
};

using Tasks = Holdings<TaskId>;

/// `Row` has the fields `subtopology_id` and `partitions`. `since` stands in for missing epochs.
template <class Row>
void add_task_rows(Tasks& tasks, const std::vector<Row>& rows, Role role, std::int32_t since = 0) {
  for (const Row& row : rows) {
    for (std::size_t i = 0; i < row.partitions.size(); ++i) {
      Holding use{role, role == Role::active ? since : 0};
      if constexpr (requires { row.assignment_epochs; }) {
        const auto& epochs = row.assignment_epochs;
        if (epochs && epochs->size() == row.partitions.size()) use.since = (*epochs)[i];
      }
      tasks.try_emplace(tasks.end(), {row.subtopology_id, row.partitions[i]}, use);
    }
  }
}

template <class Row>
std::vector<Row> to_task_rows(const Tasks& tasks, Role role) {
  std::vector<Row> rows;
  for (const auto& [task, use] : tasks) {
    if (use.role != role) continue;
    if (rows.empty() || rows.back().subtopology_id != task.subtopology) {
      rows.emplace_back().subtopology_id = task.subtopology;
    }
    rows.back().partitions.push_back(task.partition);
    if constexpr (requires { rows.back().assignment_epochs; }) {
      if (role == Role::active) required(rows.back().assignment_epochs).push_back(use.since);
    }
  }
  return rows;
}

/// `lists` has the fields `active_tasks`, `standby_tasks` and `warmup_tasks`.
Tasks tasks_in(const auto& lists, std::int32_t since = 0) {
  Tasks tasks;
  add_task_rows(tasks, lists.active_tasks, Role::active, since);
  add_task_rows(tasks, lists.standby_tasks, Role::standby);
  add_task_rows(tasks, lists.warmup_tasks, Role::warmup);
  return tasks;
}

template <class Row>
void set_tasks(auto& lists, const Tasks& tasks) {
  lists.active_tasks = to_task_rows<Row>(tasks, Role::active);
  lists.standby_tasks = to_task_rows<Row>(tasks, Role::standby);
  lists.warmup_tasks = to_task_rows<Row>(tasks, Role::warmup);
}

}  // namespace cairn::group
