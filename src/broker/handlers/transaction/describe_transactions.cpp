// SPDX-License-Identifier: Apache-2.0
// DescribeTransactions (key 65), version 0 (KIP-664): transactions that this broker coordinates.
#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/protocol/commit_epoch_tag.hpp>

#include "handlers/admin/admin.hpp"

namespace cairn::broker {

runtime::Task<protocol::DescribeTransactionsResponse> handle(
    Broker& broker, const RequestContext&, protocol::DescribeTransactionsRequest request) {
  protocol::DescribeTransactionsResponse response;
  for (const std::string& id : request.transactional_ids) {
    if (!id.empty()) {
      response.transaction_states.push_back(broker.transactions.describe(id));
      if (!protocol::has_tag(request.unknown_tags, protocol::commit_epoch_tag))
        response.transaction_states.back().unknown_tags = {};
    } else {
      response.transaction_states.emplace_back().error_code = ErrorCode::invalid_request;
    }
  }
  co_return response;
}

}  // namespace cairn::broker
