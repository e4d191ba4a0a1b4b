// SPDX-License-Identifier: Apache-2.0
#include <set>

#include <cairn/protocol/error_response.hpp>

namespace cairn::protocol {

DeleteTopicsResponse error_response(const DeleteTopicsRequest& request, ErrorCode code,
                                    std::string_view message) {
  DeleteTopicsResponse response;
  const auto add = [&](std::optional<std::string> name, const Uuid& id) {
    response.responses.push_back({.name = std::move(name),
                                  .topic_id = id,
                                  .error_code = code,
                                  .error_message = std::string(message)});
  };
  for (const std::string& name : request.topic_names) add(name, {});
  for (const auto& topic : request.topics) add(topic.name, topic.topic_id);
  return response;
}

AlterUserScramCredentialsResponse error_response(const AlterUserScramCredentialsRequest& request,
                                                 ErrorCode code, std::string_view message) {
  std::set<std::string> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  AlterUserScramCredentialsResponse response;
  for (const std::string& user : users) {
    response.results.push_back(
        {.user = user, .error_code = code, .error_message = std::string(message)});
  }
  return response;
}

}  // namespace cairn::protocol
