// SPDX-License-Identifier: Apache-2.0
// The handlers of share groups (KIP-932): membership and administration at the group coordinator,
// fetches and acknowledgements at partition leaders, and the share coordinator's APIs for brokers.
#pragma once

#include <cairn/group/decision.hpp>

#include "apis.hpp"
#include "share/state_messages.hpp"

namespace cairn::broker {

/// UNSUPPORTED_VERSION unless the feature is enabled.
Result<> check_share_groups(const Broker& broker);

using ShareWorkFailures = std::map<group::PartitionId, Error>;
/// Has the share coordinators do the work, and records the result in the group. On the shard of the
/// group's coordinator.
runtime::Task<Result<ShareWorkFailures>> perform_share_work(Broker& broker,
                                                            group::ShareStateWork work);

}  // namespace cairn::broker
