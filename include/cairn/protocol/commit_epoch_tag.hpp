// SPDX-License-Identifier: Apache-2.0
// An extension of DescribeTransactions (EXTENSIONS.md): whether a completed commit has raised the
// producer's epoch, as in transaction version 2. Only then does the epoch identify the committed
// transaction. Pure.
#pragma once

#include <string>
#include <vector>

#include <cairn/protocol/int64_tag.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>

namespace cairn::protocol {

/// Empty. In a request, it asks for the same tag in the descriptions to which it applies.
inline constexpr std::uint32_t commit_epoch_tag = 10'000;

inline DescribeTransactionsRequest describe_with_commit_epochs(std::vector<std::string> ids) {
  DescribeTransactionsRequest request{.transactional_ids = std::move(ids)};
  request.unknown_tags.push_back({commit_epoch_tag, {}});
  return request;
}

inline bool has_commit_raised_epoch(const DescribeTransactionsResponse::TransactionState& state) {
  return has_tag(state.unknown_tags, commit_epoch_tag);
}

}  // namespace cairn::protocol
