// SPDX-License-Identifier: Apache-2.0
#include <tuple>

#include <cairn/group/streams/assignor.hpp>

namespace cairn::group {
namespace {

class StickyTasks {
 public:
  StickyTasks(const ConfiguredTopology& topology, const std::vector<TaskAssignee>& members)
      : members_(members), result_(members.size()), process_of_(members.size()) {
    for (const auto& [id, part] : topology.subtopologies) {
      for (std::int32_t partition = 0; partition < part.tasks; ++partition) {
        tasks_.push_back({.id = {id, partition}, .is_stateful = part.is_stateful});
      }
    }
    std::map<std::string_view, std::size_t> process_index;
    for (std::size_t member = 0; member < members.size(); ++member) {
      const auto [known, is_new] =
          process_index.emplace(members[member].process, processes_.size());
      if (is_new) processes_.emplace_back();
      process_of_[member] = known->second;
      processes_[known->second].members.push_back(member);
      for (const auto& [id, use] : members[member].target) {
        Task* const task = find_task(id);
        if (task == nullptr) continue;
        if (use.role == Role::active) task->previous = member;
        task->with_state.push_back(member);
      }
    }
    for (std::size_t member = 0; member < members.size(); ++member) {
      for (const TaskId& id : members[member].on_disk) {
        if (Task* const task = find_task(id)) task->with_state.push_back(member);
      }
    }
  }

  std::vector<Tasks> run(std::size_t standby_replicas) {
    if (members_.empty()) return {};
    quota_ = tasks_.size() / members_.size();
    extras_ = tasks_.size() % members_.size();
    keep_active_tasks();
    for (Task& task : tasks_) activate_near_state(task);
    deal_active_tasks();
    const std::size_t replicas = std::min(standby_replicas, processes_.size() - 1);
    const auto stateful = std::ranges::count_if(tasks_, &Task::is_stateful);
    const std::size_t total = tasks_.size() + replicas * static_cast<std::size_t>(stateful);
    quota_ = (total + members_.size() - 1) / members_.size();
    for (std::size_t replica = 0; replica < replicas; ++replica) {
      // Previous holders choose first, or new standby tasks would take their places.
      for (const Placement placement : {Placement::kept, Placement::anywhere}) {
        for (Task& task : tasks_) {
          if (task.is_stateful && task.holders.size() == replica + 1) add_standby(task, placement);
        }
      }
    }
    return std::move(result_);
  }

 private:
  enum class Placement { kept, anywhere };
  struct Task {
    TaskId id;
    bool is_stateful = false;
    std::optional<std::size_t> previous{};  // the member on which it was active
    std::vector<std::size_t> with_state{};  // members
    std::vector<std::size_t> holders{};     // members; the active one first
  };
  struct Process {
    std::vector<std::size_t> members;
    std::size_t tasks = 0;
  };

  Task* find_task(const TaskId& id) {
    const auto found = std::ranges::lower_bound(tasks_, id, {}, &Task::id);
    return found != tasks_.end() && found->id == id ? &*found : nullptr;
  }

  void give(Task& task, std::size_t member, Role role) {
    task.holders.push_back(member);
    result_[member].emplace_hint(result_[member].end(), task.id, Holding{role});
    ++processes_[process_of_[member]].tasks;
  }

  /// Does nothing if the task is active already or the member has its part.
  void try_activate(Task& task, std::size_t member) {
    const std::size_t load = result_[member].size();
    if (!task.holders.empty() || load > quota_ || (load == quota_ && extras_ == 0)) return;
    if (load == quota_) --extras_;
    give(task, member, Role::active);
  }

  /// In order of partition, so that a member gives up tasks of all subtopologies alike.
  void keep_active_tasks() {
    std::vector<Task*> order;
    for (Task& task : tasks_) {
      if (task.previous) order.push_back(&task);
    }
    std::ranges::sort(order, {}, [](Task* task) { return std::pair(task->id.partition, task); });
    for (Task* task : order) try_activate(*task, required(task->previous));
  }

  void activate_near_state(Task& task) {
    for (const std::size_t member : task.with_state) try_activate(task, member);
    for (const std::size_t member : task.with_state) {
      if (!task.holders.empty()) return;
      try_activate(task, least_loaded_in(process_of_[member]));
    }
  }

  /// Ties go to the first members of all processes before the second ones.
  void deal_active_tasks() {
    std::set<std::tuple<std::size_t, std::size_t, std::size_t>> by_load;
    for (const Process& process : processes_) {
      for (std::size_t rank = 0; rank < process.members.size(); ++rank) {
        by_load.emplace(result_[process.members[rank]].size(), rank, process.members[rank]);
      }
    }
    for (Task& task : tasks_) {
      if (!task.holders.empty()) continue;
      const auto [load, rank, member] = by_load.extract(by_load.begin()).value();
      give(task, member, Role::active);
      by_load.emplace(load + 1, rank, member);
    }
  }

  std::size_t least_loaded_in(std::size_t process) const {
    return *std::ranges::min_element(processes_[process].members, {},
                                     [this](std::size_t member) { return result_[member].size(); });
  }

  /// How often a tag of the process equals that of a holder; nothing if the process is a holder.
  std::optional<std::size_t> shared_tags(const Task& task, std::size_t process) const {
    const std::vector<std::string>& tags = members_[processes_[process].members.front()].tags;
    std::size_t shared = 0;
    for (const std::size_t holder : task.holders) {
      if (process_of_[holder] == process) return std::nullopt;
      for (std::size_t i = 0; i < tags.size(); ++i) shared += tags[i] == members_[holder].tags[i];
    }
    return shared;
  }

  /// REQUIRES: some process does not hold the task.
  void add_standby(Task& task, Placement placement) {
    std::tuple<std::size_t, double, std::size_t> best{SIZE_MAX, 0, 0};
    for (std::size_t process = 0; process < processes_.size(); ++process) {
      const auto shared = shared_tags(task, process);
      const double load = static_cast<double>(processes_[process].tasks) /
                          static_cast<double>(processes_[process].members.size());
      if (shared) best = std::min(best, {*shared, load, process});
    }
    if (placement == Placement::anywhere) {
      return give(task, least_loaded_in(std::get<2>(best)), Role::standby);
    }
    for (const std::size_t member : task.with_state) {
      const bool is_as_good = shared_tags(task, process_of_[member]) == std::get<0>(best);
      if (is_as_good && result_[member].size() < quota_) return give(task, member, Role::standby);
    }
  }

  const std::vector<TaskAssignee>& members_;
  std::vector<Tasks> result_;
  std::vector<std::size_t> process_of_;  // each member's
  std::vector<Process> processes_;
  std::vector<Task> tasks_;  // sorted by ID
  std::size_t quota_ = 0;    // tasks per member
  std::size_t extras_ = 0;   // members that may still exceed the quota of active tasks by one
};

}  // namespace

std::vector<Tasks> assign_tasks(const ConfiguredTopology& topology,
                                const std::vector<TaskAssignee>& members,
                                std::int32_t standby_replicas) {
  return StickyTasks(topology, members).run(static_cast<std::size_t>(standby_replicas));
}

}  // namespace cairn::group
