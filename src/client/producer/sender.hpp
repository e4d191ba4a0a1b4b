// SPDX-License-Identifier: Apache-2.0
// The inside of a Producer: queues of its partitions, the loop that sends what is ready, and the
// handling of answers. Invariant: a queue that is not empty is in active_, once, and held_bytes_
// is what the queues hold. Owner: Producer.
#pragma once

#include <cairn/client/producer.hpp>
#include <cairn/protocol/messages/produce.hpp>

#include "partition_queue.hpp"
#include "transaction_link.hpp"

namespace cairn::client {

class Producer::Sender {
 public:
  Sender(runtime::Shard& shard, runtime::Network& network, ClientOptions client_options,
         ProducerOptions options);

  runtime::Task<Result<Delivery>> send(ProducerRecord record);
  std::optional<Result<Delivery>> try_send(const ProducerRecord& record);
  runtime::Task<Result<>> flush(Instant deadline);
  runtime::Task<Result<>> close(Instant deadline);

  // sender_transactions.cpp
  runtime::Task<Result<>> init_transactions();
  runtime::Task<Result<>> begin();
  runtime::Task<Result<>> send_offsets(CommittedOffsets offsets, GroupMetadata group);
  runtime::Task<Result<>> end(Transaction::End how, Instant deadline);
  Remedy remedy() const {
    return transactions_ ? transactions_->transaction().remedy() : Remedy::retry;
  }
  /// The application's record was not taken: the open transaction, if there is one, lacks it.
  void note_refusal(const Error& why);

  const Statistics& statistics() const { return statistics_; }
  Cluster& cluster() { return cluster_; }

 private:
  using Linger = PartitionQueue::Linger;
  using Answer = protocol::ProduceResponse::PartitionProduceResponse;

  struct Topic {
    explicit Topic(const ProducerOptions& options)
        : partitioner(options.partitioner, options.batch_size) {}
    /// True for none: there is one to pick.
    bool has(std::optional<PartitionIndex> partition) const {
      return !partition || (partition->value() >= 0 && partition->value() < partitions);
    }
    Partitioner partitioner;
    TopicId id;
    std::int32_t partitions = 0;
    std::vector<std::unique_ptr<PartitionQueue>> queues;  // by partition, and of former ones
    std::vector<PartitionIndex> available;                // with a leader
    std::uint64_t version = 0;                            // of the metadata this is from
    Instant last_used{};
  };

  struct SentBatch {
    PartitionQueue* queue;
    PendingBatch* batch;
    BrokerId to;
  };
  /// Batches for one broker, at most one of a partition.
  struct Shipment {
    BrokerId broker;
    std::vector<SentBatch> batches;
    std::size_t bytes = 0;
    std::map<TopicId, std::string> names;  // answers go by id, which metadata may forget meanwhile
  };

  // appending
  Topic* find_topic(std::string_view name);
  runtime::Task<Result<>> await_partition(TopicPartition wanted, Instant deadline);
  void update_topic(Topic& topic, const TopicMetadata& metadata);
  void forget_idle_topics();
  PartitionQueue& pick_queue(Topic& topic, const ProducerRecord& record, std::size_t size);
  bool has_room(std::size_t size) const;

  // sending
  runtime::Task<> run();
  runtime::Task<> watch_metadata();
  std::optional<Instant> send_ready(Instant now);
  std::optional<Instant> gather(Instant now, std::map<BrokerId, Shipment>& shipments);
  void tend(PartitionQueue& queue, Instant now);
  void expire(PartitionQueue& queue, Instant now);
  Linger may_linger() const;
  bool reaches(BrokerId broker);
  runtime::Task<> dial(BrokerId broker);
  runtime::Task<> ship(Shipment shipment);
  runtime::Task<Result<protocol::ProduceResponse>> exchange(Shipment& shipment);
  protocol::ProduceRequest make_request(Shipment& shipment, std::size_t& bytes);

  // answers
  void on_failure(const Shipment& shipment, Error error);
  void on_response(const Shipment& shipment, const protocol::ProduceResponse& response);
  void heed_leader(const TopicPartition& partition, const Answer& answer,
                   const protocol::ProduceResponse& response);
  void on_error(const SentBatch& sent, Error error);
  void on_success(const SentBatch& sent, Offset base_offset, std::int64_t append_time);
  void retry(const SentBatch& sent, Error error, Outcome outcome);
  void give_up(const SentBatch& sent, Error error, Outcome outcome);
  void release(PartitionQueue::Ended ended);
  Duration pause_before_retry(const SentBatch& sent, ErrorCode code) const;

  // transactions
  void adopt_identity();
  runtime::Task<bool> settle(Instant deadline);
  runtime::Task<Result<>> leave_transaction(Instant deadline);
  runtime::Task<> add_partitions();
  void spoil(const Error& why);
  void drop_waiting(const Error& why);
  bool may_send() const { return !transactions_ || transactions_->transaction().sends(); }
  void on_error_in_transaction(const SentBatch& sent, Error error);

  // identity
  void begin_epoch();
  void renew_identity(PartitionQueue& queue);
  runtime::Task<> obtain_identity();

  Cluster cluster_;
  ProducerOptions options_;
  std::map<std::string, Topic, std::less<>> topics_;
  std::vector<PartitionQueue*> active_;
  std::size_t turn_ = 0;  // where gather() begins: no partition is always last
  std::map<BrokerId, std::int32_t> requests_in_flight_;
  std::set<BrokerId> dialling_;
  std::map<BrokerId, Error> unreachable_;  // and why
  std::size_t held_bytes_ = 0;
  std::size_t waiting_for_room_ = 0;
  int flushing_ = 0;
  bool closing_ = false;
  bool started_ = false;
  Identity identity_;
  bool obtaining_identity_ = false;
  std::optional<TransactionLink> transactions_;  // with a transactional_id
  bool adding_partitions_ = false;
  int offsets_under_way_ = 0;
  bool gave_up_ = false;  // batches, since the identity last changed
  Statistics statistics_;
  runtime::Event wake_;
  runtime::Event room_;  // set for each batch that ends
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::client
