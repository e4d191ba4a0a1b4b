// SPDX-License-Identifier: Apache-2.0
// The handlers of the transaction APIs, one file per API. They validate the request against the
// metadata, translate between versions, and leave the rest to the coordinators.
#pragma once

#include <cairn/coordinator/transaction_coordinator.hpp>

#include "apis.hpp"

namespace cairn::broker {

/// Clients older than `first_with_fenced` expect INVALID_PRODUCER_EPOCH when they are fenced.
inline ErrorCode in_version(ErrorCode error, std::int16_t version, std::int16_t first_with_fenced) {
  const bool unknown = error == ErrorCode::producer_fenced && version < first_with_fenced;
  return unknown ? ErrorCode::invalid_producer_epoch : error;
}

}  // namespace cairn::broker
