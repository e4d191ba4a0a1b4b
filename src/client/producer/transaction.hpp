// SPDX-License-Identifier: Apache-2.0
// What a transactional producer may do next, and what the answers to its requests mean for that.
// Pure: TransactionLink sends the requests, the Sender the records.
//
//   unowned --own--> idle --begin--> open --end--> committing | aborting --ended--> idle | unowned
//   open, committing --failed--> spoiled --end(abort)--> aborting
//   any --failed--> lost
//
// Invariants: a commit that was sent is repeated until it is answered, and nothing else follows it
// before (KAFKA-17754); a transaction in which anything failed is only aborted.
// Owner: the producer's TransactionLink.
#pragma once

#include <set>

#include <cairn/client/producer.hpp>

#include "partition_queue.hpp"

namespace cairn::client {

/// The feature transaction.version as clients see it. In v1 the coordinator is told of each
/// partition before records go there, and the epoch stays; in v2 (KIP-890) brokers tell it, and
/// each transaction has an epoch of its own.
enum class TransactionVersion : std::uint8_t { v1, v2 };

/// What a request is for.
enum class TransactionStep : std::uint8_t { init, produce, add, offsets, commit, abort };

/// What an error that a broker answered to that request calls for.
Remedy remedy_of(ErrorCode code, TransactionStep step, TransactionVersion version);

class Transaction {
 public:
  enum class State : std::uint8_t { unowned, idle, open, committing, aborting, spoiled, lost };
  enum class End : std::uint8_t { commit, abort };

  State state() const { return state_; }
  const Identity& identity() const { return identity_; }
  TransactionVersion version() const { return version_; }
  Remedy remedy() const;
  /// Why it is spoiled or lost.
  const Error& trouble() const { return trouble_; }

  /// The coordinator gave the transactional id to this producer.
  void own(Identity identity, TransactionVersion version);
  Result<> begin();
  /// Whether records and offsets may join it.
  Result<> accepts() const;
  /// Whether batches may go out: what was accepted is still sent while it is being committed.
  bool sends() const { return state_ == State::open || state_ == State::committing; }

  /// Says whether the coordinator has to be told of a partition before records go there, and
  /// remembers to do so.
  bool must_add(const TopicPartition& partition);
  const std::set<TopicPartition>& to_add() const { return to_add_; }
  void added(const std::set<TopicPartition>& partitions);
  /// A request leaves after which the coordinator may count something to the transaction.
  void touch() { is_touched_ = true; }
  /// In v1: an answer said that it does.
  void join() { is_joined_ = true; }

  /// A step was refused, or tried in vain.
  void failed(const Error& why, TransactionStep step);

  /// Begins to end it, or goes on doing so.
  Result<> end(End how);
  /// The coordinator has to be asked.
  bool has_an_end() const { return is_touched_; }
  /// The request to end it got no answer, and may still arrive.
  void end_unanswered() { is_end_doubled_ = true; }
  /// Whether an abort that the coordinator refuses with this found nothing to abort.
  bool was_never_there(ErrorCode refusal) const;
  /// With what the next one is to use.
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
  bool is_end_doubled_ = false;
};

}  // namespace cairn::client
