// SPDX-License-Identifier: Apache-2.0
// ListTransactions (key 66), versions 0-2: the transactions that this broker coordinates (KIP-664).
// 1: by duration; 2: by a pattern that the whole id matches. A tag makes it a hold of commits.
#include <algorithm>
#include <set>

#include <re2/re2.h>

#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/protocol/backup_tags.hpp>

#include "handlers/admin/admin.hpp"
#include "handlers/internal_topics.hpp"

namespace cairn::broker {
namespace {

void keep_matching_ids(const std::string& pattern, protocol::ListTransactionsResponse& response) {
  const re2::RE2 matcher(pattern, re2::RE2::Quiet);
  if (!matcher.ok()) response = {.error_code = ErrorCode::invalid_regular_expression};
  std::erase_if(response.transaction_states, [&](const auto& transaction) {
    return !re2::RE2::FullMatch(transaction.transactional_id, matcher);
  });
}

}  // namespace

runtime::Task<protocol::ListTransactionsResponse> handle(
    Broker& broker, const RequestContext&, protocol::ListTransactionsRequest request) {
  protocol::ListTransactionsResponse response;
  if (const auto hold = protocol::commit_hold_of(request.unknown_tags)) {
    if (hold == protocol::CommitHold::release) broker.transactions.release_commits();
    if (hold == protocol::CommitHold::begin) co_await broker.transactions.hold_commits();
    co_return response;
  }
  if (has_unopened_leadership(broker, coordinator::transactions_topic)) {
    response.error_code = ErrorCode::coordinator_load_in_progress;
    co_return response;
  }
  std::vector<std::string> known, unknown;
  std::set<std::string_view> seen;
  for (const std::string& state : request.state_filters) {
    if (seen.insert(state).second)
      (transaction::is_state_name(state) ? known : unknown).push_back(state);
  }
  const bool names_no_state = known.empty() && !unknown.empty();
  request.state_filters = std::move(known);
  if (!names_no_state) response = broker.transactions.list(request);
  response.unknown_state_filters = std::move(unknown);
  if (const std::string pattern = request.transactional_id_pattern.value_or(""); !pattern.empty()) {
    // An expression can take seconds to compile and match.
    runtime::Disk& disk = broker.partitions.directories().environment().disk;
    co_await disk.compute_for(runtime::Work::request,
                              [&] { keep_matching_ids(pattern, response); });
  }
  co_return response;
}

}  // namespace cairn::broker
