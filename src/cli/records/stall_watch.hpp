// SPDX-License-Identifier: Apache-2.0
// Ends a read that has an end once it makes no progress for --timeout, because consumers retry for
// ever. Waiting for new records is no stall while the cluster responds. Owner: the command.
#pragma once

#include <cairn/client/consumer.hpp>

namespace cairn::cli {

/// A rebalance may wait this much longer, until the session of a killed member expires.
inline constexpr Duration usual_session_timeout = std::chrono::seconds(45);

/// The failure of a member that got no assignment in that time.
std::unexpected<Error> cannot_join();

class StallWatch {
 public:
  /// `group` is empty without one.
  StallWatch(client::Consumer& consumer, std::string group)
      : consumer_(consumer), group_(std::move(group)), progressed_(consumer.cluster().now()) {}

  /// After records were printed, which may take long.
  void note_progress();
  /// After a poll without records. `is_behind`: the records that it waits for are known to exist.
  runtime::Task<Result<>> check(bool is_behind);

 private:
  std::map<TopicPartition, std::optional<Offset>> positions() const;

  client::Consumer& consumer_;
  std::string group_;
  Instant progressed_;
  std::optional<Instant> joining_since_;
  std::map<TopicPartition, std::optional<Offset>> positions_;  // at the last empty poll
  bool has_unread_records_ = false;                            // at the last check
};

/// Fails if the group's coordinator does not respond.
runtime::Task<Result<>> check_coordinator(client::Cluster& cluster, std::string group);

}  // namespace cairn::cli
