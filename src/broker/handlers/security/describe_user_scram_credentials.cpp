// SPDX-License-Identifier: Apache-2.0
// DescribeUserScramCredentials (key 50), version 0. Lists the SCRAM users, without their keys. With
// a tag, a backup also gets the stored keys.
#include <map>

#include <cairn/protocol/backup_tags.hpp>

#include "handlers/admin/admin.hpp"

namespace cairn::broker {
namespace {

using protocol::DescribeUserScramCredentialsRequest;
using protocol::DescribeUserScramCredentialsResponse;
using UserCredentials = DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;
using Credentials = decltype(UserCredentials::credential_infos);

std::map<std::string, Credentials> credentials_by_user(
    const metadata::Image& image, const DescribeUserScramCredentialsRequest& request) {
  std::map<std::string, Credentials> users;
  for (const auto& [key, credential] : image.scram) {
    auto& shown = users[key.user].emplace_back();
    shown.mechanism = key.mechanism;
    shown.iterations = credential.iterations;
    if (!protocol::has_backup_tag(request.unknown_tags)) continue;
    protocol::set_backup_tag(shown.unknown_tags,
                             protocol::encode_credential(
                                 {credential.salt, credential.stored_key, credential.server_key}));
  }
  return users;
}

UserCredentials no_credentials(std::string user, ErrorCode code, std::string_view why) {
  UserCredentials result;
  result.error_code = code;
  result.error_message = fmt::format("{}: {}", why, user);
  result.user = std::move(user);
  return result;
}

}  // namespace

runtime::Task<DescribeUserScramCredentialsResponse> handle(
    Broker& broker, const RequestContext&, DescribeUserScramCredentialsRequest request) {
  auto users = credentials_by_user(*broker.image(), request);
  std::map<std::string, int> requested;  // occurrences of each user in the request
  if (request.users && !request.users->empty()) {
    for (const auto& user : *request.users) ++requested[user.name];
  } else {
    for (const auto& [name, credentials] : users) requested[name] = 1;
  }
  DescribeUserScramCredentialsResponse response;
  for (const auto& [name, times] : requested) {
    const auto found = users.find(name);
    if (times > 1) {
      response.results.push_back(no_credentials(
          name, ErrorCode::duplicate_resource,
          "Cannot describe SCRAM credentials for the same user twice in a single request"));
    } else if (found == users.end()) {
      response.results.push_back(
          no_credentials(name, ErrorCode::resource_not_found,
                         "Attempt to describe a user credential that does not exist"));
    } else {
      UserCredentials& result = response.results.emplace_back();
      result.user = name;
      result.credential_infos = std::move(found->second);
    }
  }
  co_return response;
}

}  // namespace cairn::broker
