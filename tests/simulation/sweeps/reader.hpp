// SPDX-License-Identifier: Apache-2.0
// Reads a partition with plain Fetch requests, and applies the list of aborted transactions as a
// read_committed consumer does. Owner: none.
#pragma once

#include <cairn/client/admin.hpp>

#include "oracle.hpp"

namespace cairn::sweeps {

/// Adds the records to `readout`. After a failed fetch it notes the error, and tries the next
/// offset.
runtime::Task<> read_partition(client::Admin& admin, TopicPartition partition, Readout& readout);

}  // namespace cairn::sweeps
