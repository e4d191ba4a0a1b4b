// SPDX-License-Identifier: Apache-2.0
// The responses to OffsetCommit and TxnOffsetCommit, which have an error code for each partition.
// Pure.
#pragma once

#include <cairn/base/error_code.hpp>

namespace cairn::group {

/// `judge` gets the topic and the partition of the request.
template <class Response, class Request, class Judge>
Response answer_commit(const Request& request, Judge judge) {
  Response reply;
  for (const auto& topic : request.topics) {
    auto& topic_result = reply.topics.emplace_back();
    topic_result.name = topic.name;
    topic_result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& one = topic_result.partitions.emplace_back();
      one.partition_index = partition.partition_index;
      one.error_code = judge(topic, partition);
    }
  }
  return reply;
}

template <class Response, class Request>
Response refuse_commit(const Request& request, ErrorCode why) {
  return answer_commit<Response>(request, [why](const auto&, const auto&) { return why; });
}

}  // namespace cairn::group
