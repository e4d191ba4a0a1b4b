// SPDX-License-Identifier: Apache-2.0
// The transaction coordinator of a data shard: an actor for each partition of `__transaction_state`
// that this broker leads, and the sender of their markers. It returns the reply types of the pure
// state machine; handlers convert them to protocol versions. Owner: server::Node, one per data
// shard. Register it with the PartitionTable, pass it each Image, and stop it before the
// partitions.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <cairn/coordinator/led_actors.hpp>
#include <cairn/coordinator/marker_sender.hpp>
#include <cairn/transaction/commit_hold.hpp>
#include <cairn/transaction/transaction_machine.hpp>

namespace cairn::coordinator {

inline constexpr std::string_view transactions_topic = "__transaction_state";

/// How long a request may wait for the previous transaction's markers. It then fails with
/// CONCURRENT_TRANSACTIONS, which Kafka returns without waiting.
inline constexpr Duration marker_wait = std::chrono::seconds(1);

class TransactionCoordinator : public partition::PartitionListener {
 public:
  using FreshProducerId = std::function<runtime::Task<Result<ProducerId>>()>;
  using Described = protocol::DescribeTransactionsResponse::TransactionState;

  TransactionCoordinator(runtime::Shard& shard, runtime::Network& network,
                         const config::ServerConfig& config, MarkerWriter& markers_here);
  TransactionCoordinator(const TransactionCoordinator&) = delete;
  TransactionCoordinator& operator=(const TransactionCoordinator&) = delete;
  ~TransactionCoordinator() override;

  /// The coordinators of all data shards of the node, in shard order. Call it before the first
  /// image.
  void share_with(std::vector<TransactionCoordinator*> all) { sharers_ = std::move(all); }
  /// The coordinator that owns the ID on this node. Call that one on its own shard().
  TransactionCoordinator& owner_of(std::string_view transactional_id);
  runtime::Shard& shard() { return shard_; }
  /// Starts the deadline timer. Call it once, before the broker leads a partition.
  void start(FreshProducerId fresh);
  /// Fails all pending requests with NOT_COORDINATOR and joins every task.
  runtime::Task<> stop();
  void on_leading(const std::shared_ptr<partition::Partition>& partition, Epoch epoch) override;
  void on_resigned(const std::shared_ptr<partition::Partition>& partition) override;
  /// Each image in order, after the partitions have applied it.
  void apply(std::shared_ptr<const metadata::Image> image);

  /// Whether this broker coordinates the id and has loaded its partition.
  bool is_ready_for(std::string_view transactional_id) const;
  /// InitProducerId and End return a Granted, the others an Added. These also carry the errors of
  /// the log and the coordinator, as Kafka's error codes.
  runtime::Task<transaction::Granted> take_over(std::string transactional_id,
                                                transaction::InitProducerId request);
  runtime::Task<transaction::Granted> end(std::string transactional_id, transaction::End request);
  runtime::Task<transaction::Added> add(std::string transactional_id,
                                        transaction::AddPartitions request,
                                        Duration timeout = marker_wait);
  runtime::Task<transaction::Added> verify(std::string transactional_id,
                                           transaction::Verify request);
  Described describe(const std::string& transactional_id) const;
  /// Of all partitions led here. COORDINATOR_LOAD_IN_PROGRESS if one still loads.
  protocol::ListTransactionsResponse list(const protocol::ListTransactionsRequest& request) const;
  /// Delays new commits. Returns when the earlier ones are complete, or the hold has ended.
  runtime::Task<> hold_commits();
  void release_commits();

  /// Describes a partition that cannot be loaded, whose transactions stay open; empty if there is
  /// none.
  std::string load_failure() const;
  void expose(Metrics& metrics);

 private:
  using Machine = transaction::TransactionMachine;
  using Actors = LedActors<Machine>;

  runtime::Task<Result<transaction::Reply>> submit(std::string transactional_id,
                                                   transaction::Request request, Duration timeout);
  bool knows(const std::vector<TopicPartition>& partitions) const;
  void send_markers(PartitionIndex index, std::vector<transaction::Decided> decided);
  transaction::Rules rules() const;
  bool has_unfinished_commit() const;

  runtime::Shard& shard_;
  const config::ServerConfig& config_;
  Actors actors_;
  std::vector<TransactionCoordinator*> sharers_{this};
  MarkerSender markers_;
  FreshProducerId fresh_;
  std::shared_ptr<const metadata::Image> image_;  // null before the first
  transaction::CommitHold hold_;
  runtime::Event hold_released_;
  int commits_being_decided_ = 0;
};

}  // namespace cairn::coordinator
