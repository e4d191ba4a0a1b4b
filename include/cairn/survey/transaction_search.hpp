// SPDX-License-Identifier: Apache-2.0
// Transactions that keep readers of committed records waiting, and who is to end each. Where
// nothing is undecided the search costs two questions a leader. Owner: the caller.
#pragma once

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/open_transaction.hpp>

namespace cairn::survey {

using diagnosis::OpenTransaction;

struct OpenTransactions {
  std::vector<OpenTransaction> all;  // by partition and offset
  client::Untold untold;
  bool is_judged = true;  // false: a coordinator that may know some did not answer
};

using PartitionsByLeader = std::map<BrokerId, client::Partitions>;
/// Those that have a leader.
PartitionsByLeader by_leader(const std::vector<client::TopicMetadata>& topics);

runtime::Task<Result<OpenTransactions>> find_open_transactions(client::Admin& admin,
                                                               PartitionsByLeader where);

}  // namespace cairn::survey
