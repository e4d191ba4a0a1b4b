// SPDX-License-Identifier: Apache-2.0
// The tasks of a streams group (KIP-1071), and their conversion from and to the per-subtopology
// rows of messages and records. A task reads one partition of each of its subtopology's source
// topics. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace cairn::group {

struct TaskId {
  std::string subtopology;
  std::int32_t partition = 0;

  auto operator<=>(const TaskId&) const = default;
};

enum class TaskRole : std::uint8_t { active, standby, warmup };

struct TaskUse {
  TaskRole role = TaskRole::active;
  std::int32_t since = 0;  // the member epoch at which it was assigned; stored for active tasks

  bool operator==(const TaskUse&) const = default;
};

/// A member has a task in at most one role.
using Tasks = std::map<TaskId, TaskUse>;

/// `Row` has the fields `subtopology_id` and `partitions`. `since` stands in for missing epochs.
template <class Row>
void add_task_rows(Tasks& tasks, const std::vector<Row>& rows, TaskRole role,
                   std::int32_t since = 0) {
  for (const Row& row : rows) {
    for (std::size_t i = 0; i < row.partitions.size(); ++i) {
      TaskUse use{role, role == TaskRole::active ? since : 0};
      if constexpr (requires { row.assignment_epochs; }) {
        const auto& epochs = row.assignment_epochs;
        if (epochs && epochs->size() == row.partitions.size()) use.since = (*epochs)[i];
      }
      tasks.try_emplace({row.subtopology_id, row.partitions[i]}, use);
    }
  }
}

template <class Row>
std::vector<Row> to_task_rows(const Tasks& tasks, TaskRole role) {
  std::vector<Row> rows;
  for (const auto& [task, use] : tasks) {
    if (use.role != role) continue;
    if (rows.empty() || rows.back().subtopology_id != task.subtopology) {
      rows.emplace_back().subtopology_id = task.subtopology;
    }
    rows.back().partitions.push_back(task.partition);
    if constexpr (requires { rows.back().assignment_epochs; }) {
      if (role == TaskRole::active) rows.back().assignment_epochs->push_back(use.since);
    }
  }
  return rows;
}

/// `lists` has the fields `active_tasks`, `standby_tasks` and `warmup_tasks`.
Tasks tasks_in(const auto& lists, std::int32_t since = 0) {
  Tasks tasks;
  add_task_rows(tasks, lists.active_tasks, TaskRole::active, since);
  add_task_rows(tasks, lists.standby_tasks, TaskRole::standby);
  add_task_rows(tasks, lists.warmup_tasks, TaskRole::warmup);
  return tasks;
}

template <class Row>
void set_tasks(auto& lists, const Tasks& tasks) {
  lists.active_tasks = to_task_rows<Row>(tasks, TaskRole::active);
  lists.standby_tasks = to_task_rows<Row>(tasks, TaskRole::standby);
  lists.warmup_tasks = to_task_rows<Row>(tasks, TaskRole::warmup);
}

}  // namespace cairn::group
