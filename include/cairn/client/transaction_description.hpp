// SPDX-License-Identifier: Apache-2.0
// Descriptions of transactions (KIP-664): the state of a transactional ID from its coordinator, and
// the producers of a partition from its leader. Value types. Owner: the caller.
#pragma once

#include <cairn/client/consumer.hpp>
#include <cairn/machine/decision.hpp>

namespace cairn::client {

/// Selects the transactional IDs that meet all of these conditions.
struct TransactionFilter {
  std::vector<std::string> states = {};                    // empty: any
  std::vector<ProducerId> producers = {};                  // empty: any
  std::optional<std::chrono::milliseconds> open_for = {};  // longer than this
  std::string pattern = {};  // a regular expression for the whole id; empty: any
};

/// A transactional id. Its state is one of Empty, Ongoing, PrepareCommit, PrepareAbort,
/// CompleteCommit and CompleteAbort.
struct TransactionListing {
  std::string id;
  BrokerId coordinator = no_broker;
  ProducerId producer = no_producer;
  std::string state;
};

/// The brokers whose transactional IDs could not be listed, each with its error.
using Untold = std::map<BrokerId, Error>;

struct TransactionListings {
  std::vector<TransactionListing> all;  // by id
  Untold untold;
  /// The list is complete: all coordinators responded, and none moved during the call.
  bool is_whole = false;
};

struct TransactionDescription {
  std::string id;
  ErrorCode error = ErrorCode::none;
  std::string message;
  BrokerId coordinator = no_broker;
  ProducerId producer = no_producer;
  ProducerEpoch epoch = no_producer_epoch;
  std::string state;
  std::chrono::milliseconds timeout{};
  std::int64_t started = no_timestamp;  // ms since 1970, while one is open
  Partitions partitions;                // those that have no marker yet
  /// Its state is CompleteCommit, in transaction version 2. Only Cairn reports this.
  bool has_commit_raised_epoch = false;
};

/// A producer with a producer id, as a partition's log knows it.
struct ActiveProducer {
  ProducerId id = no_producer;
  std::int32_t epoch = -1;
  std::int32_t last_sequence = -1;
  std::int64_t last_write = no_timestamp;  // ms since 1970
  std::int32_t coordinator_epoch = -1;     // of the last marker
  Offset open_since = no_offset;           // where its open transaction begins
};
using ProducersByPartition = std::map<TopicPartition, Result<std::vector<ActiveProducer>>>;

/// The producer that may use a transactional ID; all others are fenced.
struct TransactionOwner {
  ProducerId producer = no_producer;
  ProducerEpoch epoch = no_producer_epoch;
};

}  // namespace cairn::client
