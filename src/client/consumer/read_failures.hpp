// SPDX-License-Identifier: Apache-2.0
// A queue of the non-retriable errors of a consumer's partitions. poll() returns each error once,
// when it has no records to return. Owner: Consumer.
#pragma once

#include <deque>
#include <optional>
#include <utility>

#include <cairn/client/consumer.hpp>

namespace cairn::client {

class ReadFailures {
 public:
  /// `offset` is the fetch offset, or no_offset if the offset lookup failed.
  void add(Error error, const TopicPartition& partition, Offset offset = no_offset) {
    pending_.emplace_back(error, FailedRead{partition, offset});
  }
  /// Removes and returns the oldest unreported error.
  std::optional<Error> take_next() {
    if (pending_.empty()) return std::nullopt;
    auto [error, read] = std::move(pending_.front());
    pending_.pop_front();
    last_reported_ = std::move(read);
    return error;
  }
  const std::optional<FailedRead>& last_reported() const { return last_reported_; }

 private:
  std::deque<std::pair<Error, FailedRead>> pending_;
  std::optional<FailedRead> last_reported_;
};

}  // namespace cairn::client
