// SPDX-License-Identifier: Apache-2.0
// The figures of `cairn topic list` and `cairn group list`, from a few requests to each broker.
// What a broker does not report in time is absent, and Facts::unavailable says why. Owner: the
// caller.
#pragma once

#include <cairn/diagnosis/facts.hpp>

namespace cairn::survey {

/// The offsets and sizes of the topics, in Facts::logs. Sizes need Describe on the cluster.
runtime::Task<diagnosis::Facts> survey_logs(client::Cluster& cluster,
                                            std::vector<client::TopicMetadata> topics);
/// All groups with their members, offsets and lag.
runtime::Task<diagnosis::Facts> survey_groups(client::Cluster& cluster);

}  // namespace cairn::survey
