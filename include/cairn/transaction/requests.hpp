// SPDX-License-Identifier: Apache-2.0
// What a transaction machine is asked and what it answers, in its own words: the requests of five
// APIs in all their versions come down to these. Plain values.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <cairn/base/error_code.hpp>
#include <cairn/transaction/transaction.hpp>

namespace cairn::transaction {

/// A producer takes the transactional id over, or goes on with it (InitProducerId).
struct InitProducerId {
  Milliseconds timeout{};
  std::optional<Producer> known{};    // what it had, if it goes on
  std::optional<ProducerId> fresh{};  // an unused id, if one was asked for
};

/// Partitions become part of the transaction, which begins with the first.
struct AddPartitions {
  Producer producer;
  std::vector<TopicPartition> partitions;
  record::EpochRule rule = record::EpochRule::kept;  // of the client
};

/// Whether partitions are part of the open transaction. Changes nothing.
struct Verify {
  Producer producer;
  std::vector<TopicPartition> partitions;
};

struct End {
  Producer producer;
  Outcome outcome = Outcome::abort;
  record::EpochRule rule = record::EpochRule::kept;
  std::optional<ProducerId> fresh{};
};

using Request = std::variant<InitProducerId, AddPartitions, Verify, End>;

/// The reply to InitProducerId and End: the producer ID and epoch of the next transaction.
struct Granted {
  ErrorCode error = ErrorCode::none;
  Producer producer{};
};

/// To AddPartitions and Verify.
struct Added {
  ErrorCode error = ErrorCode::none;
  std::vector<TopicPartition> missing{};  // of those to be verified
};

/// The epochs of the producer id are used up: the same request again, with a fresh one. A
/// InitProducerId that has waited for the end of its own transaction goes on without `known`: that
/// was checked.
struct NeedsProducerId {
  std::optional<Producer> known{};
};

using Reply = std::variant<Granted, Added, NeedsProducerId>;

}  // namespace cairn::transaction
