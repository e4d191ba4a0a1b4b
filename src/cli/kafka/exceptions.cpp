// SPDX-License-Identifier: Apache-2.0
#include "exceptions.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::cli::kafka {

namespace {

/// Derives the Java name, with a few special cases: UNKNOWN_TOPIC_OR_PARTITION becomes
/// UnknownTopicOrPartitionException.
std::string exception_name(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case non_empty_group:
      return "GroupNotEmptyException";
    case request_timed_out:
      return "TimeoutException";
    case topic_already_exists:
      return "TopicExistsException";
    case invalid_config:
      return "InvalidConfigurationException";
    case network_exception:
      return "DisconnectException";
    default:
      break;
  }
  std::string name;
  bool begins = true;
  for (const char c : to_string(code)) {
    const bool is_letter = c >= 'A' && c <= 'Z';
    if (c != '_') name += begins || !is_letter ? c : static_cast<char>(c - 'A' + 'a');
    begins = c == '_';
  }
  return name.ends_with("Exception") ? name : name + "Exception";
}

}  // namespace

std::string message_of(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case non_empty_group:
      return "The group is not empty.";
    case group_id_not_found:
      return "The group id does not exist.";
    case unknown_topic_or_partition:
      return "This server does not host this topic-partition.";
    case group_subscribed_to_topic:
      return "Deleting offsets of a topic is forbidden while the consumer group is actively "
             "subscribed to it.";
    case coordinator_not_available:
      return "The coordinator is not available.";
    case request_timed_out:
      return "The request timed out.";
    case election_not_needed:
      return "Leader election not needed for topic partition.";
    case preferred_leader_not_available:
      return "The preferred leader was not available.";
    case eligible_leaders_not_available:
      return "Eligible topic partition leaders are not available.";
    default:
      return to_string(code);
  }
}

std::string exception_text(ErrorCode code, std::string message) {
  if (message.empty()) message = message_of(code);
  return fmt::format("org.apache.kafka.common.errors.{}: {}", exception_name(code), message);
}

}  // namespace cairn::cli::kafka
