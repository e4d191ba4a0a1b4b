// SPDX-License-Identifier: Apache-2.0
// The transactional clients of a simulated run. Writers span partitions of several topics in one
// transaction. Copiers consume, transform and produce, and commit their input offsets in the same
// transaction. Readers consume committed records. All record their requests and responses.
// Invariant: after `stop` is set, each ends its transaction and returns. Owner: the run.
#pragma once

#include <memory>
#include <set>

#include <cairn/client/consumer.hpp>

#include "transaction_client.hpp"
#include "transaction_history.hpp"
#include "world/world.hpp"

namespace cairn::simulation {

/// What all transactional clients of a run share.
struct TransactionStage {
  TransactionHistory& history;
  std::vector<runtime::Endpoint> bootstrap;
  bool stop = false;             // no new transactions
  bool avoids_timeouts = false;  // no transaction is left open until it times out
  std::set<int> running{};       // clients that have not ended, by owner
};

/// The group for which copiers commit their input offsets.
inline constexpr const char* copying_group = "copies";

struct TransactionalPlan {
  int owner = 0;
  TransactionalOptions options{};
  std::vector<TopicPartition> inputs{};  // the partitions to copy; none: it generates records
  std::vector<TopicPartition> outputs{};
  Duration pause = std::chrono::milliseconds(20);  // between transactions
};

/// One owner of a transactional ID, until it is fenced, killed or stopped.
class TransactionalWorker {
 public:
  TransactionalWorker(world::Process& process, TransactionStage& stage, TransactionalPlan plan);
  runtime::Task<> run();

 private:
  enum class Next { transaction, take_over, leave };

  bool copies() const { return !plan_.inputs.empty(); }
  Random& random() { return shard_.random(); }
  TransactionAttempt& attempt() { return stage_.history.attempts[attempt_]; }
  runtime::Task<Next> take_over();
  runtime::Task<Next> transact();
  runtime::Task<bool> prepare();
  void make_up();
  runtime::Task<bool> consume();
  void plan_write(const TopicPartition& to);
  runtime::Task<Verdict> write();
  runtime::Task<Next> commit();
  runtime::Task<Next> abort();
  /// Seeks back to the group's committed offsets.
  runtime::Task<> rewind();

  runtime::Shard& shard_;
  TransactionStage& stage_;
  TransactionalPlan plan_;
  TransactionalClient client_;
  client::Consumer consumer_;
  std::size_t attempt_ = 0;
  int session_ = 0;  // of the consumer
  std::int64_t next_value_ = 0;
};

/// Runs such a client in a new process.
void start_worker(world::Process& process, TransactionStage& stage, TransactionalPlan plan);

/// Reads committed records of all partitions as they come, until stop.
runtime::Task<> follow_committed(runtime::Shard& shard, runtime::Network& network,
                                 TransactionStage& stage, int id,
                                 std::vector<TopicPartition> partitions);

/// The final read: every partition at both isolation levels, and the group's offsets.
runtime::Task<> read_everything(runtime::Shard& shard, runtime::Network& network,
                                TransactionStage& stage, std::vector<TopicPartition> partitions,
                                std::vector<TopicPartition> copied, bool& done);

}  // namespace cairn::simulation
