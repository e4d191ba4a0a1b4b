// SPDX-License-Identifier: Apache-2.0
// The transaction coordinator of a data shard: an actor for each partition of `__transaction_state`
// that this broker leads, and the markers of what they decide. It answers in the words of the pure
// machine; handlers know the versions of the protocol. Owner: server::Node, one a data shard;
// register it with the PartitionTable, hand it each Image, and stop it before the partitions.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <cairn/coordinator/led_actors.hpp>
#include <cairn/coordinator/marker_sender.hpp>
#include <cairn/transaction/transaction_machine.hpp>

namespace cairn::coordinator {

inline constexpr std::string_view transactions_topic = "__transaction_state";

/// How long a client's request may wait for the markers of the transaction before. Then it is told
/// to come back, as by Kafka at once.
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

  /// Those of all data shards of the node, in their order. Before the first image.
  void share_with(std::vector<TransactionCoordinator*> all) { sharers_ = std::move(all); }
  /// Whose the id is if this node coordinates it. Ask it on its own shard().
  TransactionCoordinator& owner_of(std::string_view transactional_id);
  runtime::Shard& shard() { return shard_; }
  /// Begins to watch deadlines. Once, before the first partition leads.
  void start(FreshProducerId fresh);
  /// Answers everyone with NOT_COORDINATOR and joins every task.
  runtime::Task<> stop();
  void on_leading(const std::shared_ptr<partition::Partition>& partition, Epoch epoch) override;
  void on_resigned(const std::shared_ptr<partition::Partition>& partition) override;
  /// Each image in order, after the partitions have applied it.
  void apply(std::shared_ptr<const metadata::Image> image);

  /// Whether this broker coordinates the id and has loaded its partition.
  bool is_ready_for(std::string_view transactional_id) const;
  /// To InitProducerId and End a Granted, to the others an Added; refusals of the log and of the
  /// coordinator are in them, in Kafka's words.
  runtime::Task<transaction::Granted> take_over(std::string transactional_id,
                                                transaction::InitProducerId request);
  runtime::Task<transaction::Granted> end(std::string transactional_id, transaction::End request);
  runtime::Task<transaction::Added> add(std::string transactional_id,
                                        transaction::AddPartitions request,
                                        Duration patience = marker_wait);
  runtime::Task<transaction::Added> verify(std::string transactional_id,
                                           transaction::Verify request);
  Described describe(const std::string& transactional_id) const;
  /// Of all partitions led here. COORDINATOR_LOAD_IN_PROGRESS if one still loads.
  protocol::ListTransactionsResponse list(const protocol::ListTransactionsRequest& request) const;

  /// A line about a partition whose transactions stay open since it cannot be loaded; else empty.
  std::string load_failure() const;
  void expose(Metrics& metrics);

 private:
  using Machine = transaction::TransactionMachine;
  using Actors = LedActors<Machine>;

  runtime::Task<Result<transaction::Reply>> ask(std::string transactional_id,
                                                transaction::Request request, Duration patience);
  bool knows(const std::vector<TopicPartition>& partitions) const;
  void send_markers(PartitionIndex index, std::vector<transaction::Decided> decided);
  transaction::Rules rules() const;

  runtime::Shard& shard_;
  const config::ServerConfig& config_;
  Actors actors_;
  std::vector<TransactionCoordinator*> sharers_{this};
  MarkerSender markers_;
  FreshProducerId fresh_;
  std::shared_ptr<const metadata::Image> image_;  // null before the first
};

}  // namespace cairn::coordinator
