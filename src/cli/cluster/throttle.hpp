// SPDX-License-Identifier: Apache-2.0
// Holds the copying of moved replicas to a rate: the brokers get the rate, the topics the replicas
// that it is for, as Kafka's tools set them. Both stay until they are cleared. Owner: the command.
#pragma once

#include <cairn/client/admin.hpp>

#include "reassignment_file.hpp"

namespace cairn::cli {

/// `from` is where the partitions are, `to` where they shall be. Moves that are under way keep
/// their share of the same rate.
runtime::Task<Result<>> throttle_moves(client::Admin& admin, Plan from, Plan to,
                                       std::int64_t bytes_per_second);
/// Takes the rate from all brokers, and these topics' replicas from under it.
runtime::Task<Result<>> clear_throttles(client::Admin& admin, std::vector<std::string> topics);

}  // namespace cairn::cli
