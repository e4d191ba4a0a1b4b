// SPDX-License-Identifier: Apache-2.0
// The state machine of a transactional producer: which operations are allowed, and how responses
// change the state. Pure: TransactionLink sends the requests, and Sender the records.
//
//   unowned --own--> idle --begin--> open --end--> committing | aborting --ended--> idle | unowned
//   open, committing --failed--> spoiled --end(abort)--> aborting
//   any --failed--> lost
//
// Invariants: a commit that was sent is retried until it gets a response, and no other request is
// sent before then (KAFKA-17754). A transaction in which anything failed can only be aborted.
// Owner: the producer's TransactionLink.
#pragma once

#include <set>

#include <cairn/client/producer.hpp>

#include "partition_queue.hpp"

namespace cairn::client {

/// The client's view of transaction.version. In v1 the client adds each partition at the
/// coordinator before it produces there, and the epoch does not change. In v2 (KIP-890) brokers add
/// the partitions, and each transaction has its own epoch.
enum class TransactionVersion : std::uint8_t { v1, v2 };

/// The purpose of a request.
enum class TransactionStep : std::uint8_t { init, produce, add, offsets, commit, abort };

/// How the producer must react to this error in the response to this step.
Remedy remedy_of(ErrorCode code, TransactionStep step, TransactionVersion version);

class Transaction {
 public:
  enum class State : std::uint8_t { unowned, idle, open, committing, aborting, spoiled, lost };
  enum class End : std::uint8_t { commit, abort };

  State state() const { return state_; }
  const Identity& identity() const { return identity_; }
  TransactionVersion version() const { return version_; }
  Remedy remedy() const;
  /// The error that made the transaction spoiled or lost.
  const Error& trouble() const { return trouble_; }

  /// Records that the coordinator assigned the transactional ID to this producer.
  void own(Identity identity, TransactionVersion version);
  Result<> begin();
  /// Whether records and offsets may be added.
  Result<> accepts() const;
  /// Whether batches may be sent. Accepted records are still sent during a commit.
  bool sends() const { return state_ == State::open || state_ == State::committing; }

  /// Whether the partition must be added at the coordinator before records are sent to it. If so,
  /// queues it in to_add().
  bool must_add(const TopicPartition& partition);
  const std::set<TopicPartition>& to_add() const { return to_add_; }
  void added(const std::set<TopicPartition>& partitions);
  /// Call before sending a request that may start the transaction at the coordinator.
  void touch() { is_touched_ = true; }
  /// In v1: a response confirmed that the transaction has started.
  void join() { is_joined_ = true; }

  /// A step was rejected, or its retries were exhausted.
  void failed(const Error& why, TransactionStep step);

  /// Starts or resumes a commit or an abort.
  Result<> end(End how);
  /// Whether ending the transaction requires an EndTxn request.
  bool needs_end_request() const { return is_touched_; }
  /// An EndTxn request got no response, and may still reach the coordinator.
  void note_end_without_response() { may_have_duplicate_end_ = true; }
  /// Whether this error in response to an abort means that there was no transaction to abort.
  bool had_nothing_to_abort(ErrorCode error_code) const;
  /// Takes the identity and version for the next transaction.
  void ended(Identity next, TransactionVersion next_version);

 private:
  State state_ = State::unowned;
  Identity identity_;
  TransactionVersion version_ = TransactionVersion::v1;
  Error trouble_{ErrorCode::none};
  std::set<TopicPartition> to_add_;
  std::set<TopicPartition> added_;
  bool is_touched_ = false;
  bool is_joined_ = false;
  bool may_have_duplicate_end_ = false;
};

}  // namespace cairn::client
