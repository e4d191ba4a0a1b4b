// SPDX-License-Identifier: Apache-2.0
// A transactional producer that sends protocol requests directly. It shares no logic with the
// native producer, so that neither hides a fault of the other. It supports both protocols: the
// older one with AddPartitionsToTxn (Produce 11, EndTxn 4), and KIP-890 with an epoch per
// transaction (Produce 12, EndTxn 5). Invariant: an EndTxn without a response is retried with the
// same outcome. A caller that stops retrying must call take_over() before the next transaction.
// Owner: a workload; stop() it before it is destroyed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <cairn/client/cluster.hpp>
#include <cairn/machine/decision.hpp>

namespace cairn::simulation {

enum class TransactionProtocol { adds_partitions, adds_by_itself };

/// The outcome of a request.
enum class Verdict {
  done,
  rejected,  // this transaction can only be aborted
  fenced,    // the ID has another owner, or none
  unknown,   // no response revealed the outcome
};

struct TransactionalOptions {
  std::string id;  // transactional.id
  TransactionProtocol protocol = TransactionProtocol::adds_by_itself;
  std::chrono::milliseconds timeout{10'000};          // transaction.timeout.ms
  Duration retry_timeout = std::chrono::seconds(60);  // for one request, including its retries
};

struct Ending {
  Verdict verdict = Verdict::unknown;
  bool may_have_happened = false;  // despite the verdict
};

/// One batch of a transaction.
struct TransactionalBatch {
  TopicPartition to;
  std::vector<std::string> values;
  Offset base_offset = no_offset;  // from the acknowledgement
  Verdict verdict = Verdict::unknown;
};

class TransactionalClient {
 public:
  TransactionalClient(runtime::Shard& shard, runtime::Network& network,
                      client::ClientOptions client_options, TransactionalOptions options);
  runtime::Task<> stop() { return cluster_.stop(); }

  /// Fences every earlier owner of the ID. Also resolves an EndTxn whose outcome is unknown.
  runtime::Task<Verdict> take_over();
  const machine::Producer& producer() const { return producer_; }

  /// Before the first request of each transaction.
  runtime::Task<Verdict> begin();
  /// Writes batches of different partitions concurrently. Returns the worst of their verdicts.
  runtime::Task<Verdict> write(std::vector<TransactionalBatch>& batches);
  runtime::Task<Verdict> commit_offsets(std::string group,
                                        std::map<TopicPartition, Offset> offsets);
  runtime::Task<Ending> end(machine::Outcome outcome);

 private:
  /// The last known location of a coordinator.
  struct Coordinator {
    std::int8_t key_type;
    std::string key;
    BrokerId broker = no_broker;
  };
  static constexpr std::int8_t of_group = 0, of_transaction = 1;
  struct Reply {
    ErrorCode error = ErrorCode::request_timed_out;
    bool is_ambiguous = false;  // an earlier attempt may have taken effect, or may still do so
  };

  bool adds_partitions() const { return options_.protocol == TransactionProtocol::adds_partitions; }
  Instant retry_deadline() { return cluster_.now() + options_.retry_timeout; }
  runtime::Task<Result<std::shared_ptr<transport::Peer>>> find(Coordinator& coordinator);
  /// Retries the request until the response has no retriable error.
  template <class Request, class ErrorOf>
  runtime::Task<Reply> call_with_retries(Coordinator& coordinator, Request request,
                                         std::int16_t version, ErrorOf error_of);
  /// Continues as the known producer (KIP-360), or starts as a new owner of the ID.
  runtime::Task<Verdict> initialise(machine::Producer known);
  runtime::Task<Verdict> add_partitions(const std::vector<TransactionalBatch>& batches);
  runtime::Task<> write_one(TransactionalBatch& batch);
  runtime::Task<Result<Offset>> produce_once(const TransactionalBatch& batch);

  TransactionalOptions options_;
  client::Cluster cluster_;
  Coordinator coordinator_;
  machine::Producer producer_;
  std::map<TopicPartition, std::int32_t> sequences_;  // the next of each partition, in this epoch
  std::set<TopicPartition> added_;                    // to this transaction
  bool tried_ = false;      // the coordinator may know of this transaction
  bool unsettled_ = false;  // a request of this epoch may still arrive and take effect
};

}  // namespace cairn::simulation
