// SPDX-License-Identifier: Apache-2.0
// Notices when `cairn consume` prints less than the user has asked for: records were deleted before
// they were read, the topic was replaced, a leader does not respond, or a transaction is open.
// Invariant: each of these is named on standard error. Owner: the command.
#pragma once

#include <cairn/client/admin.hpp>
#include <cairn/client/consumer.hpp>

namespace cairn::cli {

class ChosenPartitions;

class Completeness {
 public:
  enum class Goal : std::uint8_t { follow, reach_end };

  explicit Completeness(Goal goal) : goal_(goal) {}

  /// The options with which the consumer reports to this object, which must outlive it.
  client::ConsumerOptions observing(client::ConsumerOptions options);
  /// After each poll. A topic that was created again is read from its start, and its records are
  /// removed from `polled`. Fails if the end can no longer be reached.
  Result<> look(client::Consumer& consumer, std::vector<client::PolledRecords>& polled);
  /// Whether records were skipped on the way to the end.
  bool has_gaps() const { return has_gaps_ && goal_ == Goal::reach_end; }

 private:
  struct KnownTopic {
    TopicId id;
    std::optional<Instant> missing_since = {};
  };

  void look_for_gaps(client::Consumer& consumer, const std::vector<client::PolledRecords>& polled);
  Result<> look_at_topic(client::Consumer& consumer, const std::string& name,
                         std::vector<client::PolledRecords>& polled);

  Goal goal_;
  std::map<TopicPartition, Offset> rejected_;  // positions that lay outside the log
  std::map<std::string, KnownTopic> topics_;
  std::uint64_t metadata_version_ = 0;
  bool has_gaps_ = false, misses_topic_ = false;
};

/// Whether a consumer without new records has read everything. Fails if a leader does not respond.
runtime::Task<Result<bool>> has_read_everything(client::Consumer& consumer);
/// Warns of the chosen partitions that other members of the group have, and have not read to their
/// ends. Fails if this member has none, because those members may have been killed, or if a topic
/// does not exist.
runtime::Task<Result<>> check_unread_partitions(client::Consumer& consumer,
                                                ChosenPartitions& chosen);
/// Commits the position of each partition that has no offset yet. A group that begins at the end
/// would otherwise skip what arrives before its next run. REQUIRES: all polled records were
/// printed.
runtime::Task<Result<>> commit_first_positions(client::Consumer& consumer);
/// Commits past the transaction markers that follow a group's last record, so that no lag remains.
/// REQUIRES: every record before `ends` was printed.
runtime::Task<> commit_past_markers(client::Consumer& consumer,
                                    std::map<TopicPartition, Offset> ends);
/// Names the partitions in which an open transaction has kept a read_committed consumer from later
/// records. `ends` are the offsets at which it has stopped.
runtime::Task<> warn_of_open_transactions(client::Admin& admin,
                                          std::map<TopicPartition, Offset> ends);

}  // namespace cairn::cli
