// SPDX-License-Identifier: Apache-2.0
// The names of Kafka's internal topics, for the modules that may not include their owners: the
// coordinators and the controller. Invariant: the names never change, because clients and log
// directories have them. That of tiered storage is config::remote_metadata_topic.
#pragma once

#include <string_view>

namespace cairn::internal_topics {

inline constexpr std::string_view offsets_topic = "__consumer_offsets";
inline constexpr std::string_view transactions_topic = "__transaction_state";
inline constexpr std::string_view shares_topic = "__share_group_state";
inline constexpr std::string_view metadata_topic = "__cluster_metadata";

}  // namespace cairn::internal_topics
