// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/scram_users.hpp>
#include <cairn/metadata/topics.hpp>
#include <cairn/protocol/backup_tags.hpp>

namespace cairn::metadata {
namespace {

using protocol::AlterUserScramCredentialsRequest;

constexpr std::int32_t least_iterations = 4096;
constexpr std::int32_t most_iterations = 16384;

ApiError check_user(const std::string& name, std::int8_t mechanism) {
  if (name.empty()) return {ErrorCode::unacceptable_credential, "Username must not be empty"};
  if (mechanism != scram_sha_256 && mechanism != scram_sha_512) {
    return {ErrorCode::unsupported_sasl_mechanism, "Unknown SCRAM mechanism"};
  }
  return {};
}

ApiError check(const Image& image,
               const AlterUserScramCredentialsRequest::ScramCredentialDeletion& deletion) {
  if (auto error = check_user(deletion.name, deletion.mechanism); !error.ok()) return error;
  if (image.scram.contains(ScramKey{deletion.mechanism, deletion.name})) return {};
  return {ErrorCode::resource_not_found, "Attempt to delete a user credential that does not exist"};
}

ApiError check(const Image&,
               const AlterUserScramCredentialsRequest::ScramCredentialUpsertion& upsertion) {
  if (auto error = check_user(upsertion.name, upsertion.mechanism); !error.ok()) return error;
  if (upsertion.iterations < least_iterations) {
    return {ErrorCode::unacceptable_credential, "Too few iterations"};
  }
  if (upsertion.iterations > most_iterations) {
    return {ErrorCode::unacceptable_credential, "Too many iterations"};
  }
  const Bytes* restored = protocol::backup_tag_of(upsertion.unknown_tags);
  if (restored != nullptr && !protocol::decode_credential(upsertion.mechanism, *restored))
    return {ErrorCode::unacceptable_credential, "The stored keys are too short"};
  return {};
}

/// A restore sends the stored keys, because a backup has no password.
protocol::StoredCredential credential_of(
    const AlterUserScramCredentialsRequest::ScramCredentialUpsertion& upsertion,
    const DeriveKeys& derive) {
  if (const Bytes* restored = protocol::backup_tag_of(upsertion.unknown_tags))
    return required(protocol::decode_credential(upsertion.mechanism, *restored));
  DerivedKeys keys = derive(upsertion.mechanism, upsertion.salted_password);
  return {upsertion.salt, std::move(keys.stored_key), std::move(keys.server_key)};
}

void remove_tokens(const Image& image, const std::string& user, std::vector<Record>& records) {
  const std::string owner = "User:" + user;
  for (const auto& [id, token] : image.tokens) {
    if (token.owner != owner) continue;
    protocol::RemoveDelegationTokenRecord record;
    record.token_id = id;
    records.push_back({std::move(record)});
  }
}

}  // namespace

std::string created_user_entry(std::string_view name) {
  std::string entry;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    entry += byte <= ' ' || c == ',' || c == '%' ? fmt::format("%{:02X}", byte) : std::string(1, c);
  }
  return entry;
}

bool was_created(const Image& image, std::string_view initial_user) {
  const auto cluster = image.overrides(ResourceType::broker, "");
  const auto created = cluster->find(created_users_key);
  if (created == cluster->end()) return false;
  const std::string entry = created_user_entry(initial_user);
  return std::ranges::count(config::split_list(created->second), entry) > 0;
}

bool has_scram_credential(const Image& image, const std::string& user) {
  return image.scram.contains(ScramKey{scram_sha_256, user}) ||
         image.scram.contains(ScramKey{scram_sha_512, user});
}

Decision<protocol::AlterUserScramCredentialsResponse> alter_user_scram_credentials(
    const Image& image, const AlterUserScramCredentialsRequest& request, const DeriveKeys& derive) {
  std::map<std::string, ApiError> users;
  const bool supported = supports_scram(image.metadata_version());
  const auto judge = [&](const auto& change) {
    const auto [place, is_first] = users.try_emplace(change.name);
    if (!is_first) {
      place->second = {ErrorCode::duplicate_resource,
                       "A user credential cannot be altered twice in the same request"};
    } else if (!supported) {
      place->second = {ErrorCode::unsupported_version,
                       "The current metadata version does not support SCRAM"};
    } else {
      place->second = check(image, change);
    }
  };
  for (const auto& each : request.deletions) judge(each);
  for (const auto& each : request.upsertions) judge(each);

  Decision<protocol::AlterUserScramCredentialsResponse> decision;
  for (const auto& deletion : request.deletions) {
    if (!users[deletion.name].ok()) continue;
    protocol::RemoveUserScramCredentialRecord record;
    record.name = deletion.name;
    record.mechanism = deletion.mechanism;
    decision.records.push_back({record});
    const std::int8_t other = deletion.mechanism == scram_sha_256 ? scram_sha_512 : scram_sha_256;
    if (!image.scram.contains(ScramKey{other, deletion.name})) {
      remove_tokens(image, deletion.name, decision.records);
    }
  }
  for (const auto& upsertion : request.upsertions) {
    if (!users[upsertion.name].ok()) continue;
    protocol::StoredCredential keys = credential_of(upsertion, derive);
    protocol::UserScramCredentialRecord record;
    record.name = upsertion.name;
    record.mechanism = upsertion.mechanism;
    record.salt = std::move(keys.salt);
    record.stored_key = std::move(keys.stored_key);
    record.server_key = std::move(keys.server_key);
    record.iterations = upsertion.iterations;
    decision.records.push_back({std::move(record)});
  }
  for (const auto& [name, error] : users) {
    auto& result = decision.response.results.emplace_back();
    result.user = name;
    result.error_code = error.code;
    if (!error.ok()) result.error_message = error.message;
  }
  return decision;
}

}  // namespace cairn::metadata
