// SPDX-License-Identifier: Apache-2.0
// A name of a few bytes can stand for a large description. Requests that repeat such a name are
// refused, so that the size of a response is bounded by the state of the cluster.
// Used by exchange.hpp, after a request is decoded.
#pragma once

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include <cairn/protocol/header.hpp>

namespace cairn::broker::detail {

inline constexpr std::size_t most_repetitions = 8;
inline constexpr const char* too_many_repetitions =
    "the request names one group, partition or transactional ID more than 8 times";

/// A name, and a partition where the request has them.
using Mention = std::pair<std::string_view, std::int32_t>;

inline bool has_too_many_of_one(std::vector<Mention> mentions) {
  std::ranges::sort(mentions);
  for (std::size_t i = most_repetitions; i < mentions.size(); ++i) {
    if (mentions[i] == mentions[i - most_repetitions]) return true;
  }
  return false;
}

template <class Request>
bool repeats_a_name(const Request& request) {
  using enum protocol::ApiKey;
  constexpr protocol::ApiKey key = Request::api_key;
  std::vector<Mention> mentions;
  if constexpr (key == describe_groups) {
    for (const auto& group : request.groups) mentions.emplace_back(group, 0);
  } else if constexpr (key == consumer_group_describe || key == share_group_describe ||
                       key == streams_group_describe) {
    for (const auto& group : request.group_ids) mentions.emplace_back(group, 0);
  } else if constexpr (key == offset_fetch || key == describe_share_group_offsets) {
    for (const auto& group : request.groups) {
      if (!group.topics) mentions.emplace_back(group.group_id, 0);
    }
  } else if constexpr (key == describe_transactions) {
    for (const auto& id : request.transactional_ids) mentions.emplace_back(id, 0);
  } else if constexpr (key == describe_producers) {
    for (const auto& topic : request.topics) {
      for (const std::int32_t index : topic.partition_indexes)
        mentions.emplace_back(topic.name, index);
    }
  } else {
    return false;
  }
  return has_too_many_of_one(std::move(mentions));
}

}  // namespace cairn::broker::detail
