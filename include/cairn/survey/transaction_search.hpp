// SPDX-License-Identifier: Apache-2.0
// Finds the transactions that block read_committed consumers, and how each can end. If none is
// open, the search costs two requests per leader. Owner: the caller.
#pragma once

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/open_transaction.hpp>

namespace cairn::survey {

using diagnosis::OpenTransaction;

struct OpenTransactions {
  std::vector<OpenTransaction> all;  // by partition and offset
  client::Untold untold;
  bool is_judged = true;  // false: a coordinator did not respond
  /// Fails if an open transaction is missing from `all`, or has an unknown fate.
  Result<> completeness;
};

using PartitionsByLeader = std::map<BrokerId, client::Partitions>;
/// Groups partitions by leader. Those without one are under no_broker, and cannot be checked.
PartitionsByLeader by_leader(const std::vector<client::TopicMetadata>& topics);

runtime::Task<Result<OpenTransactions>> find_open_transactions(client::Admin& admin,
                                                               PartitionsByLeader where);

}  // namespace cairn::survey
