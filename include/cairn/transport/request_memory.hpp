// SPDX-License-Identifier: Apache-2.0
// The budget of bytes that requests in progress may hold (queued.max.request.bytes). A connection
// that finds it used up reads no large request, and no second one, until some is returned. A
// request larger than all that is left may still take it below zero, so that one large request
// cannot wait for ever. Answers have a budget of the same size, from when they are read until they
// are sent: while it runs short, fetches are answered with less, so that slow readers block no
// requests, and a client that reads nothing is disconnected sooner. Each shard has a RequestMemory;
// all those of a node count against one Budget. Owner: the broker; it outlives the connections.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <memory>

#include <cairn/runtime/event.hpp>
#include <cairn/transport/frame.hpp>

namespace cairn::transport {

class RequestMemory {
 public:
  struct Budget {
    explicit Budget(std::int64_t bytes) : limit(bytes), left(bytes), answers_left(bytes) {}

    const std::int64_t limit;
    std::atomic<std::int64_t> left, answers_left;
    std::atomic<const RequestMemory*> reserved_for = nullptr;  // a shard that has waited long
  };

  /// No limit by default, as in Kafka (-1).
  explicit RequestMemory(std::int64_t limit = std::numeric_limits<std::int64_t>::max())
      : budget_(std::make_shared<Budget>(limit)) {}
  /// For another shard of the same node.
  explicit RequestMemory(std::shared_ptr<Budget> budget) : budget_(std::move(budget)) {}
  const std::shared_ptr<Budget>& budget() const { return budget_; }

  /// Returns once something is left; false if the task was cancelled.
  runtime::Task<bool> wait_for_room(runtime::Clock& clock);
  bool has_room() const {
    const RequestMemory* next = budget_->reserved_for;
    return left() > 0 && (next == nullptr || next == this);
  }
  std::int64_t left() const { return budget_->left; }
  void take(std::size_t bytes) { budget_->left -= static_cast<std::int64_t>(bytes); }
  void give_back(std::size_t bytes);

  /// What an answer that holds so much already may hold at most. Many that grow side by side end
  /// with equal shares.
  std::size_t answer_room(std::size_t held = 0) const {
    const std::int64_t left_by_others = budget_->answers_left + static_cast<std::int64_t>(held);
    return static_cast<std::size_t>(std::max(left_by_others / 4, least_answer));
  }
  bool is_short_for_answers() const { return budget_->answers_left < budget_->limit / 4; }
  void hold_answer(std::size_t bytes) { budget_->answers_left -= static_cast<std::int64_t>(bytes); }
  void drop_answer(std::size_t bytes) { budget_->answers_left += static_cast<std::int64_t>(bytes); }

  BlockPool& blocks() { return blocks_; }

 private:
  static constexpr std::int64_t least_answer = std::int64_t{64} << 10;

  runtime::Task<> watch_budget(runtime::Clock& clock);

  std::shared_ptr<Budget> budget_;
  bool watching_ = false;
  runtime::Event room_;
  BlockPool blocks_;
};

/// What one answer holds of the memory for answers, which outlives it. Owner: the Connection, until
/// the answer is sent or dropped.
class AnswerMemory {
 public:
  explicit AnswerMemory(RequestMemory& memory) : memory_(memory) {}
  AnswerMemory(const AnswerMemory&) = delete;
  AnswerMemory& operator=(const AnswerMemory&) = delete;
  ~AnswerMemory() { hold(0); }

  /// What it may hold at most.
  std::size_t room() const { return memory_.answer_room(held_); }
  /// So many bytes from now on, in place of those before.
  void hold(std::size_t bytes) {
    if (bytes > held_) memory_.hold_answer(bytes - held_);
    if (bytes < held_) memory_.drop_answer(held_ - bytes);
    held_ = bytes;
  }

 private:
  RequestMemory& memory_;
  std::size_t held_ = 0;
};

}  // namespace cairn::transport
