// SPDX-License-Identifier: Apache-2.0
// What protects a topic against deletion, as a client sees and changes it: the entries of
// cairn.protected.topics, and a warning for internal topics. The command line and the console share
// it. Owner: the caller.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/client/admin.hpp>

namespace cairn::survey {

/// Nothing if the user may not read the entries. Kafka has none.
runtime::Task<Result<std::optional<std::vector<std::string>>>> find_protected_topics(
    client::Admin& admin);
/// For listings: also nothing if the request fails.
runtime::Task<std::optional<std::vector<std::string>>> query_protected_topics(client::Admin& admin);

enum class Protection : std::uint8_t { add, remove };

/// The controller edits the list, so concurrent changes do not overwrite each other. Returns the
/// list as it is after the change, or would be.
runtime::Task<Result<std::vector<std::string>>> change_protection(client::Admin& admin,
                                                                  Protection change,
                                                                  std::vector<std::string> entries,
                                                                  client::Admin::Effect effect);

/// What the cluster loses with an internal topic; empty for any other topic.
std::string_view lost_with(std::string_view topic);
/// Metadata responses do not mark __remote_log_metadata as internal, as in Kafka.
bool is_internal(const client::TopicMetadata& topic);

}  // namespace cairn::survey
