// SPDX-License-Identifier: Apache-2.0
// The requests that make a transaction: each goes to its coordinator, and is repeated while the
// failure is one that passes. What an answer means the Transaction says. Owner: the producer's
// Sender.
#pragma once

#include <cairn/protocol/messages/txn_offset_commit.hpp>

#include "coordinator_link.hpp"
#include "transaction.hpp"

namespace cairn::client {

class TransactionLink {
 public:
  /// REQUIRES: the options have a transactional_id. Both outlive it.
  TransactionLink(Cluster& cluster, const ProducerOptions& options);

  Transaction& transaction() { return transaction_; }
  const Transaction& transaction() const { return transaction_; }
  const std::string& id() const { return coordinator_.key(); }

  /// Takes the transactional id over, unless this producer has it.
  runtime::Task<Result<>> own(Instant deadline);
  /// Tells the coordinator of the partitions that it has to know (v1).
  runtime::Task<Result<>> add_partitions(Instant deadline);
  runtime::Task<Result<>> send_offsets(CommittedOffsets offsets, GroupMetadata group,
                                       Instant deadline);
  /// Asks for the outcome that the transaction is ending with.
  runtime::Task<Result<>> end(Instant deadline);

 private:
  template <class Request>
  runtime::Task<Result<typename Request::Response>> ask(CoordinatorLink& coordinator,
                                                        Request request, TransactionStep step,
                                                        Instant deadline);
  runtime::Task<Result<>> add_offsets(std::string group, Instant deadline);
  std::unexpected<Error> failed(const Error& why, TransactionStep step);

  Cluster& cluster_;
  const ProducerOptions& options_;
  CoordinatorLink coordinator_;
  std::optional<CoordinatorLink> group_coordinator_;     // of the group that committed last
  TransactionVersion offered_ = TransactionVersion::v1;  // by the coordinator, when last asked
  Transaction transaction_;
};

}  // namespace cairn::client
