// SPDX-License-Identifier: Apache-2.0
// The requests and responses of a transaction machine. All versions of five APIs are translated to
// these. Plain values.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <cairn/base/error_code.hpp>
#include <cairn/transaction/transaction.hpp>

namespace cairn::transaction {

/// A producer takes over the transactional ID, or resumes it (InitProducerId).
struct InitProducerId {
  Milliseconds timeout{};
  std::optional<Producer> known{};    // its current ID and epoch, if it resumes
  std::optional<ProducerId> fresh{};  // an unused id, if one was requested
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

/// The reply to AddPartitions and Verify.
struct Added {
  ErrorCode error = ErrorCode::none;
  std::vector<TopicPartition> missing{};  // of those to be verified
};

/// The producer ID's epochs are exhausted, so the caller must repeat the request with a fresh ID.
/// An InitProducerId that has waited for the end of its own transaction is repeated without
/// `known`, which was already checked.
struct NeedsProducerId {
  std::optional<Producer> known{};
};

using Reply = std::variant<Granted, Added, NeedsProducerId>;

}  // namespace cairn::transaction
