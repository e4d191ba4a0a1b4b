// SPDX-License-Identifier: Apache-2.0
#include "transaction_errors.hpp"

namespace cairn::broker {
namespace {

constexpr std::int16_t first_produce_with_abortable = 11;
constexpr std::int16_t first_commit_with_loading = 2;
constexpr std::int16_t first_commit_with_abortable = 4;

}  // namespace

ErrorCode produce_error_for(ErrorCode error, std::int16_t version) {
  switch (error) {
    case ErrorCode::concurrent_transactions:
      return version >= first_produce_that_adds ? error : ErrorCode::not_enough_replicas;
    case ErrorCode::network_exception:
    case ErrorCode::request_timed_out:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::coordinator_not_available:
    case ErrorCode::not_coordinator:
      return ErrorCode::not_enough_replicas;
    case ErrorCode::producer_fenced:
      return ErrorCode::invalid_producer_epoch;
    case ErrorCode::transaction_abortable:
      return version >= first_produce_with_abortable ? error : ErrorCode::invalid_txn_state;
    case ErrorCode::cluster_authorization_failed:
      return ErrorCode::invalid_txn_state;
    default:
      return error;
  }
}

ErrorCode offset_commit_error_for(ErrorCode error, std::int16_t version) {
  switch (error) {
    case ErrorCode::producer_fenced:
      return ErrorCode::invalid_producer_epoch;
    case ErrorCode::transaction_abortable:
      return version >= first_commit_with_abortable ? error : ErrorCode::invalid_txn_state;
    case ErrorCode::network_exception:
      error = ErrorCode::coordinator_load_in_progress;
      [[fallthrough]];
    case ErrorCode::coordinator_load_in_progress:
      return version >= first_commit_with_loading ? error : ErrorCode::coordinator_not_available;
    default:
      return error;
  }
}

}  // namespace cairn::broker
