// SPDX-License-Identifier: Apache-2.0
// A limit on how many tasks of all shards do one kind of work at a time. Permits are granted in the
// order of the requests, so a busy shard cannot starve another. The count lives on one shard, its
// home, and the others call there. Owner: an actor on that shard; it outlives the tasks.
#pragma once

#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::runtime {

class Permits {
 public:
  /// A limit below one counts as one.
  Permits(Shard& home, int limit) : home_(home) { set_limit(limit); }

  /// False: the task was cancelled and has no permit.
  Task<bool> take(Shard& from);
  /// Also works in a task that was cancelled.
  Task<> give_back(Shard& from);
  /// Permits above a lower limit stay valid until they are given back. On the home shard only.
  void set_limit(int limit);

 private:
  Task<bool> wait();
  void grant();

  Shard& home_;
  int limit_ = 1;
  int taken_ = 0;
  Event granted_;
};

}  // namespace cairn::runtime
