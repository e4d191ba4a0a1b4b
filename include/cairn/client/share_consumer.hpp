// SPDX-License-Identifier: Apache-2.0
// Consumes records as a member of a share group (KIP-932): members share partitions, and the broker
// locks each record for the member that received it. The application acknowledges every record. A
// record that is not acknowledged is delivered again, to any member, when its lock expires or this
// consumer closes. One shard; one caller at a time, except for wakeup(). Owner: the application;
// close() it before it is destroyed.
#pragma once

#include <memory>

#include <cairn/client/consumer.hpp>

namespace cairn::client {

/// Where a new group starts, its isolation level and its lock duration are group configurations.
struct ShareOptions {
  std::string group_id;                         // group.id
  std::int32_t max_poll_records = 500;          // max.poll.records, for each broker
  bool limits_records = false;                  // share.acquire.mode=record_limit
  Duration fetch_max_wait = milliseconds(500);  // fetch.max.wait.ms
  std::int32_t fetch_max_bytes = 50 << 20;      // fetch.max.bytes
  bool check_crcs = true;                       // check.crcs
  std::string rack = {};                        // client.rack
};

enum class Acknowledge : std::int8_t {
  accept = 1,   // the record is processed
  release = 2,  // it is delivered again, up to share.delivery.count.limit times
  reject = 3,   // it is not delivered again, and goes to the dead-letter topic if there is one
  renew = 4,    // its lock starts again; it still needs one of the other three
};

struct SharedRecords : PolledRecords {
  std::int16_t delivery_count = 1;  // 1 for the first delivery
};

class ShareConsumer {
 public:
  ShareConsumer(runtime::Shard& shard, runtime::Network& network, ClientOptions client_options,
                ShareOptions share_options);
  ~ShareConsumer();

  /// Replaces the subscription. INVALID_GROUP_ID, or INVALID_REQUEST without topics.
  Result<> subscribe(std::vector<std::string> topics);
  /// Returns records as soon as there are some, and otherwise none after `timeout`. It also sends
  /// the acknowledgements so far. Fails for errors that a retry cannot resolve, such as a missing
  /// permission or a corrupt batch.
  runtime::Task<Result<std::vector<SharedRecords>>> poll(Duration timeout);
  /// Makes the current or the next poll() return at once.
  void wakeup();
  /// Whether the member has partitions, and has fetched from all their leaders.
  bool is_fetching() const;
  /// The last error of a partition that poll() retries, if there was one since the last call.
  std::optional<Error> take_retried_failure();

  /// Takes effect with the next commit(), poll() or close(). INVALID_RECORD_STATE if poll() has not
  /// returned the record, or it is acknowledged already.
  Result<> acknowledge(const TopicPartition& partition, Offset offset, Acknowledge type);
  /// Sends the acknowledgements and waits until they are stored. Fails if any acknowledgement since
  /// the last commit() failed; those records may be delivered again.
  runtime::Task<Result<>> commit();
  /// Renews the locks of all unacknowledged records once one is about to expire, and commits.
  runtime::Task<Result<>> keep_locks();
  /// Commits, releases the other records and leaves the group.
  runtime::Task<Result<>> close();

  Cluster& cluster();

 private:
  class Member;
  std::unique_ptr<Member> state_;
};

}  // namespace cairn::client
