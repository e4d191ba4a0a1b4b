// SPDX-License-Identifier: Apache-2.0
// A fetch that waits for more bytes than there are: its session tells it when one of the partitions
// that it watches has moved. Costs nothing while nothing moves. Owner: the fetch's handler, in its
// frame.
#pragma once

#include <cairn/replication/fetch_session.hpp>
#include <cairn/runtime/event.hpp>

namespace cairn::partition {

class FetchWait : private replication::FetchListener {
 public:
  /// For the session's latest request. The session outlives it.
  explicit FetchWait(replication::FetchSession& session);
  FetchWait(const FetchWait&) = delete;
  FetchWait& operator=(const FetchWait&) = delete;
  ~FetchWait() override;

  /// Returns when something has moved (session.take_moved()), or at the deadline, when prompted, or
  /// when the task is cancelled (all false).
  runtime::Task<bool> wait_until(runtime::Clock& clock, Instant deadline);
  /// Makes wait_until() return true.
  void wake() { moved_.set(); }

 private:
  void on_move() override { moved_.set(); }
  void on_prompt() override;

  replication::FetchSession& session_;
  runtime::Event moved_;
  bool prompted_ = false;
};

}  // namespace cairn::partition
