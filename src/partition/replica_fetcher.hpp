// SPDX-License-Identifier: Apache-2.0
// One connection to one leader's broker, and the partitions that are followed over it: ask for all
// in one Fetch, take what came, flush what must be on disk before its end is told, ask again. On a
// slow disk it asks while the flush runs, and FlushReports tells the leader of the flush's end.
// Invariant: a partition is asked for by one fetcher, and nothing of an answer is used after the
// partition went elsewhere. Owner: ReplicaFetchers.
#pragma once

#include <memory>
#include <set>

#include <cairn/partition/partition.hpp>
#include <cairn/partition/replica_fetchers.hpp>
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/replication/follower_state.hpp>
#include <cairn/transport/peer.hpp>

#include "flush_reports.hpp"
#include "followed.hpp"
#include "leader_offsets.hpp"
#include "replica_requests.hpp"

namespace cairn::partition {

enum class FetchLane { steady, joining };

class ReplicaFetcher {
 public:
  ReplicaFetcher(ReplicaFetchers& group, BrokerId leader, FetchLane lane, std::int64_t bank);
  ~ReplicaFetcher();

  void add(std::shared_ptr<Followed> one);
  void remove(const replication::ReplicaKey& key);
  void note_durable(const std::shared_ptr<Followed>& one);
  /// Looks again: someone may have caught up, or the leader's address may be known now.
  void wake() { changed_.set(); }
  /// The leader's broker is another process now, or elsewhere.
  void reconnect();
  runtime::Task<> run();
  void disconnect();
  runtime::Task<> close();

  BrokerId leader() const { return leader_; }
  std::int64_t bank() const { return bank_; }
  /// Nothing if it has no partitions, or if its latest request succeeded and none is overdue.
  std::optional<FetchFailure> failure() const;
  /// Those of the fetcher that have had all there was: it asks for them from now on.
  std::vector<std::shared_ptr<Followed>> take_caught_up(const ReplicaFetcher& steady);

 private:
  using FetchedData = protocol::FetchResponse::PartitionData;

  runtime::Task<> flush_before_asking();
  runtime::Task<> flush(std::shared_ptr<Followed> one);
  bool fetches_early(const Followed& one) const;
  void note_wishes();
  bool held_back(const Followed& one, Instant now) const;
  bool awaits_repair(const Followed& one) const;
  std::optional<Instant> next_retry() const;
  Duration patience() const;
  runtime::Task<> fetch_once();
  runtime::Task<bool> connect();
  protocol::FetchRequest make_request(const replication::FetcherSession::Request& asked) const;
  void end_rejections(const replication::FetcherSession::Request& asked,
                      std::vector<replication::ReplicaKey> answered);
  runtime::Task<> take(const protocol::FetchResponse& response);
  runtime::Task<> take_one(std::shared_ptr<Followed> one, replication::FetchWish asked,
                           const FetchedData& data);
  void release(const std::shared_ptr<Followed>& one);
  runtime::Task<> take_records(std::shared_ptr<Followed> one, replication::FetchWish asked,
                               const FetchedData& data);
  runtime::Task<> cut(std::shared_ptr<Followed> one, Offset to, Offset leader_high_watermark);
  runtime::Task<> settle_range(std::shared_ptr<Followed> one);
  runtime::Task<> restart_behind_remote(std::shared_ptr<Followed> one);
  LeaderOffsets offsets_of(const Followed& one) const;
  void failed(const std::shared_ptr<Followed>& one, const Error& error);
  void record_failure(std::string topic, std::string reason);
  void request_failed(std::string_view reason);
  void back_off();

  ReplicaFetchers& group_;
  BrokerId leader_;
  FetchLane lane_;
  std::int64_t bank_;
  std::map<replication::ReplicaKey, std::shared_ptr<Followed>> partitions_;
  std::set<replication::ReplicaKey> unasked_;    // not in the session as they stand now
  std::set<replication::ReplicaKey> caught_up_;  // of those who join: not yet taken
  /// The next request has their durable offsets again, so nothing depends on a flush report.
  std::vector<replication::ReplicaKey> asked_early_;
  replication::FetcherSession session_;
  std::unique_ptr<transport::Peer> peer_;
  std::unique_ptr<FlushReports>
      flush_reports_;  // exists with `peer_`, and connects at its first use
  /// Into a segment, by the answer that is being worked on: busy until that is saved.
  std::vector<std::shared_ptr<Followed>> log_starts_moved_;
  bool other_process_ = false;
  Duration wait_{0};  // after the last failure of a request
  Instant retry_at_{};
  std::optional<FetchFailure> failure_;
  std::optional<Instant> response_due_;  // of the pending request
  runtime::Event changed_;
};

}  // namespace cairn::partition
