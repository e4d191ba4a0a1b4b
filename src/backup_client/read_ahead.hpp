// SPDX-License-Identifier: Apache-2.0
// Runs downloads side by side, and returns their results in the order of their start.
// Owner: the restore; stop() it before it is destroyed.
#pragma once

#include <deque>

#include <cairn/base/result.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/runtime/task_group.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

template <class T>
class ReadAhead {
 public:
  ReadAhead(runtime::Context& context, std::uint64_t most_bytes)
      : most_bytes_(most_bytes), tasks_(context) {}

  bool is_empty() const { return slots_.empty(); }
  bool has_room() const { return slots_.size() < 2 * requests_at_once && bytes_ < most_bytes_; }

  void start(runtime::Task<Result<T>> download, std::uint64_t bytes) {
    bytes_ += bytes;
    tasks_.spawn(fill(std::move(download), slots_.emplace_back(bytes)));
  }

  /// REQUIRES: it is not empty.
  runtime::Task<Result<T>> next() {
    while (!slots_.front().result) {
      if (!co_await filled_.wait()) co_return fail(ErrorCode::request_timed_out, "cancelled");
    }
    Result<T> result = required(std::move(slots_.front().result));
    bytes_ -= slots_.front().bytes;
    slots_.pop_front();
    co_return result;
  }

  runtime::Task<> stop() {
    tasks_.cancel();
    co_await tasks_.join();
  }

 private:
  struct Slot {
    std::uint64_t bytes = 0;
    std::optional<Result<T>> result = {};
  };

  runtime::Task<> fill(runtime::Task<Result<T>> download, Slot& slot) {
    co_await keep_result(std::move(download), slot.result);
    filled_.set();
  }

  std::uint64_t most_bytes_, bytes_ = 0;
  std::deque<Slot> slots_;
  runtime::Event filled_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::backup_client
