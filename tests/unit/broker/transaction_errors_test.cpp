// SPDX-License-Identifier: Apache-2.0
// Each request version gets only the transaction errors that its clients can handle.
#include "src/broker/handlers/transaction/transaction_errors.hpp"

#include <gtest/gtest.h>

namespace cairn::broker {
namespace {

TEST(TransactionErrors, map_newer_codes_for_older_produce_versions_V5_V14) {
  constexpr ErrorCode ending = ErrorCode::concurrent_transactions;
  EXPECT_EQ(produce_error_for(ending, 12), ending);
  EXPECT_EQ(produce_error_for(ending, 11), ErrorCode::not_enough_replicas);
  constexpr ErrorCode abortable = ErrorCode::transaction_abortable;
  EXPECT_EQ(produce_error_for(abortable, 11), abortable);
  EXPECT_EQ(produce_error_for(abortable, 10), ErrorCode::invalid_txn_state);
}

TEST(TransactionErrors, are_retriable_when_the_coordinator_is_unavailable_V6) {
  for (const ErrorCode away : {ErrorCode::network_exception, ErrorCode::request_timed_out,
                               ErrorCode::coordinator_load_in_progress, ErrorCode::not_coordinator,
                               ErrorCode::coordinator_not_available}) {
    EXPECT_EQ(produce_error_for(away, 3), ErrorCode::not_enough_replicas);
    EXPECT_EQ(produce_error_for(away, 13), ErrorCode::not_enough_replicas);
  }
}

TEST(TransactionErrors, hide_coordinator_loading_from_the_oldest_commit_versions_V12) {
  constexpr ErrorCode loading = ErrorCode::coordinator_load_in_progress;
  EXPECT_EQ(offset_commit_error_for(loading, 1), ErrorCode::coordinator_not_available);
  EXPECT_EQ(offset_commit_error_for(loading, 2), loading);
  EXPECT_EQ(offset_commit_error_for(ErrorCode::network_exception, 1),
            ErrorCode::coordinator_not_available);
}

}  // namespace
}  // namespace cairn::broker
