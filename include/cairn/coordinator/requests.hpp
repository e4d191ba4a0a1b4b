// SPDX-License-Identifier: Apache-2.0
// The requests an actor has taken and not answered. Invariant: each is answered at most once, and
// an answer to one whose caller has gone is dropped. A Pending lives in the frame of the task that
// waits. Owner: the actor.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <utility>

#include <cairn/base/assert.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/machine/decision.hpp>
#include <cairn/runtime/event.hpp>

namespace cairn::coordinator {

using machine::RequestId;

/// What an answer waits for: the record at `last` is committed, or the deadline has come.
struct AwaitedCommit {
  Offset last;
  Instant deadline;
};

template <class Reply>
class Requests {
 public:
  struct Pending {
    std::optional<Result<Reply>> result;
    runtime::Latch done;
  };

  RequestId next_id() { return RequestId{++last_}; }
  void open(RequestId id, Pending& pending) { pending_.emplace(id, &pending); }
  void close(RequestId id) { pending_.erase(id); }
  void answer(RequestId id, Result<Reply> result) {
    const auto found = pending_.extract(id);
    if (!found.empty()) finish(*found.mapped(), std::move(result));
  }
  /// In order of `last`.
  void answer_once(AwaitedCommit committed, RequestId id, Reply reply) {
    ASSERT(uncommitted_.empty() || uncommitted_.back().awaits.last <= committed.last,
           "answers wait in the order of the log");
    uncommitted_.push_back({committed, id, std::move(reply)});
  }
  std::optional<AwaitedCommit> first_awaited() const {
    return uncommitted_.empty() ? std::nullopt : std::optional(uncommitted_.front().awaits);
  }
  /// Gives the answers whose records are committed. `waited` is what became of the wait for the
  /// first of them: if it was too long, that holds for those whose deadline has come, else for all.
  void settle(Offset high_watermark, const Result<>& waited, Instant now) {
    const bool late = !waited && waited.error().code == ErrorCode::request_timed_out;
    while (!uncommitted_.empty()) {
      Uncommitted& front = uncommitted_.front();
      if (front.awaits.last < high_watermark) {
        answer(front.to, std::move(front.reply));
      } else if (!waited && (!late || front.awaits.deadline <= now)) {
        answer(front.to, std::unexpected(waited.error()));
      } else {
        return;
      }
      uncommitted_.pop_front();
    }
  }
  /// Takes the answers that depend on the decision's records out of it, and fails their requests.
  void fail_unwritten(machine::Decision<Reply>& decision, const Error& why) {
    std::erase_if(decision.answers, [&](const auto& one) {
      const bool depends = one.when == machine::When::once_committed;
      if (depends) answer(one.to, std::unexpected(why));
      return depends;
    });
  }
  void fail_all(Error why) {
    uncommitted_.clear();
    for (const auto& [id, pending] : std::exchange(pending_, {})) {
      finish(*pending, std::unexpected(why));
    }
  }

 private:
  struct Uncommitted {
    AwaitedCommit awaits;
    RequestId to;
    Reply reply;
  };

  static void finish(Pending& pending, Result<Reply> result) {
    ASSERT(!pending.result, "a request is answered once");
    pending.result = std::move(result);
    pending.done.set();
  }

  std::uint64_t last_ = 0;
  std::map<RequestId, Pending*> pending_;
  std::deque<Uncommitted> uncommitted_;
};

}  // namespace cairn::coordinator
