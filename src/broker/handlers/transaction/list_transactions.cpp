// SPDX-License-Identifier: Apache-2.0
// ListTransactions (key 66), versions 0-2: the transactions that this broker coordinates (KIP-664).
// 1: by duration; 2: by a pattern that the whole id matches.
#include <algorithm>

#include <re2/re2.h>

#include <cairn/coordinator/transaction_coordinator.hpp>

#include "handlers/admin/admin.hpp"

namespace cairn::broker {

runtime::Task<protocol::ListTransactionsResponse> handle(
    Broker& broker, const RequestContext&, protocol::ListTransactionsRequest request) {
  const std::string pattern = request.transactional_id_pattern.value_or("");
  const re2::RE2 matcher(pattern, re2::RE2::Quiet);
  if (!matcher.ok()) {
    protocol::ListTransactionsResponse refused;
    refused.error_code = ErrorCode::invalid_regular_expression;
    co_return refused;
  }
  std::vector<std::string> unknown;
  std::erase_if(request.state_filters, [&](const std::string& state) {
    if (transaction::is_state_name(state)) return false;
    if (std::ranges::find(unknown, state) == unknown.end()) unknown.push_back(state);
    return true;
  });
  const bool names_no_state = request.state_filters.empty() && !unknown.empty();
  protocol::ListTransactionsResponse response;
  if (!names_no_state) response = broker.transactions.list(request);
  response.unknown_state_filters = std::move(unknown);
  if (!pattern.empty()) {
    std::erase_if(response.transaction_states, [&](const auto& transaction) {
      return !re2::RE2::FullMatch(transaction.transactional_id, matcher);
    });
  }
  co_return response;
}

}  // namespace cairn::broker
