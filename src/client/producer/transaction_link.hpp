// SPDX-License-Identifier: Apache-2.0
// Sends the requests of a transaction to their coordinators, and retries after retriable errors.
// Transaction interprets the responses. Owner: the producer's Sender.
#pragma once

#include <cairn/protocol/messages/txn_offset_commit.hpp>

#include "coordinator_link.hpp"
#include "transaction.hpp"

namespace cairn::client {

class TransactionLink {
 public:
  /// REQUIRES: the options have a transactional_id. Both arguments outlive this object.
  TransactionLink(Cluster& cluster, const ProducerOptions& options);

  Transaction& transaction() { return transaction_; }
  const Transaction& transaction() const { return transaction_; }
  const std::string& id() const { return coordinator_.key(); }

  /// Acquires the transactional ID with InitProducerId, unless this producer already owns it.
  runtime::Task<Result<>> own(Instant deadline);
  /// Adds the pending partitions to the transaction (v1 only).
  runtime::Task<Result<>> add_partitions(Instant deadline);
  runtime::Task<Result<>> send_offsets(CommittedOffsets offsets, GroupMetadata group,
                                       Instant deadline);
  /// Sends EndTxn for the commit or abort that is in progress.
  runtime::Task<Result<>> end(Instant deadline);

 private:
  template <class Request>
  runtime::Task<Result<typename Request::Response>> call_coordinator(CoordinatorLink& coordinator,
                                                                     Request request,
                                                                     TransactionStep step,
                                                                     Instant deadline);
  runtime::Task<Result<>> add_offsets(std::string group, Instant deadline);
  std::unexpected<Error> failed(const Error& why, TransactionStep step);

  Cluster& cluster_;
  const ProducerOptions& options_;
  CoordinatorLink coordinator_;
  std::optional<CoordinatorLink> group_coordinator_;     // of the group that committed last
  TransactionVersion offered_ = TransactionVersion::v1;  // as last reported by the coordinator
  Transaction transaction_;
};

}  // namespace cairn::client
