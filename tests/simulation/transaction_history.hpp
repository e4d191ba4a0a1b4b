// SPDX-License-Identifier: Apache-2.0
// The requests, responses and reads of the transactional clients of a simulated run;
// transaction_checkers.hpp checks them. Values are unique, so each record identifies the
// transaction that wrote it. Invariant: steps order the events of all clients. Owner: the run;
// written by its workloads.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "history.hpp"

namespace cairn::simulation {

/// What a client knows about the outcome of its transaction.
enum class Fate {
  aborted,    // also while it is open: no commit was requested
  unknown,    // a commit was requested, and no response revealed its outcome
  committed,  // confirmed by the coordinator
};

struct TransactionalWrite {
  TopicPartition to;
  std::string value;
  Offset offset = no_offset;  // from the acknowledgement
};

/// A committed record that a transaction copies.
struct TransactionalRead {
  TopicPartition from;
  Offset offset;
  std::string value;
};

struct TransactionAttempt {
  std::string id;  // transactional.id
  int owner = 0;   // the process that had the id
  std::vector<TransactionalWrite> writes{};
  std::vector<TransactionalRead> reads{};
  std::map<TopicPartition, Offset> group_offsets{};  // the input offsets that it commits
  std::uint64_t begun = 0;
  std::uint64_t commit_invoked = 0;  // 0: never
  Fate fate = Fate::aborted;
};

/// A producer ID and epoch that a coordinator assigned to the owner of a transactional ID.
struct TransactionalGrant {
  std::string id;
  int owner = 0;
  ProducerId producer;
  ProducerEpoch epoch;
  std::uint64_t invoked = 0, completed = 0;
};

struct TransactionHistory {
  std::uint64_t step = 0;
  std::vector<TransactionAttempt> attempts;
  std::vector<TransactionalGrant> grants;  // of InitProducerId alone
  std::vector<Polled> polled;              // by consumers of committed records
  /// Read after everything was healed and all transactions had ended.
  std::map<TopicPartition, FinalLog> committed, uncommitted;
  std::map<TopicPartition, Offset> group_offsets;  // of partitions that transactions read
};

}  // namespace cairn::simulation
