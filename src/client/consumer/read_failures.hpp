// SPDX-License-Identifier: Apache-2.0
// What went wrong with a consumer's partitions and does not pass: poll() fails with each once, when
// it has no records to give. Owner: Consumer.
#pragma once

#include <deque>
#include <optional>
#include <utility>

#include <cairn/client/consumer.hpp>

namespace cairn::client {

class ReadFailures {
 public:
  /// `offset`: that was to be read; no_offset if it was being looked up.
  void add(Error error, const TopicPartition& partition, Offset offset = no_offset) {
    untold_.emplace_back(error, FailedRead{partition, offset});
  }
  /// The earliest that was not told yet.
  std::optional<Error> tell() {
    if (untold_.empty()) return std::nullopt;
    auto [error, read] = std::move(untold_.front());
    untold_.pop_front();
    told_ = std::move(read);
    return error;
  }
  const std::optional<FailedRead>& told() const { return told_; }

 private:
  std::deque<std::pair<Error, FailedRead>> untold_;
  std::optional<FailedRead> told_;
};

}  // namespace cairn::client
