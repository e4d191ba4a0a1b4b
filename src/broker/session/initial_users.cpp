// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/base/log.hpp>
#include <cairn/broker/initial_users.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/metadata/scram_users.hpp>

#include "handlers/forward.hpp"
#include "listener_users.hpp"

namespace cairn::broker {

using runtime::Task;
using security::Mechanism;

namespace {

constexpr std::size_t mark_size = 4;

/// Sends the request as the node itself, which needs no ACL.
template <class Method, class Request>
Task<typename Request::Response> submit_as_node(Broker& broker, Method method, Request request) {
  constexpr Duration request_timeout = std::chrono::seconds(5);
  RequestContext context;
  context.api_key = Request::api_key;
  context.version = Request::versions.max;
  context.caller.client_id = fmt::format("broker-{}", broker.node_id());
  context.caller.host = "127.0.0.1";
  context.caller.is_this_node = true;
  return on_active_controller(broker, method, std::move(context), std::move(request),
                              request_timeout);
}

/// The first failure among the results of a response; empty if there is none.
std::string first_failure(const auto& results) {
  for (const auto& result : results) {
    if (result.error_code == ErrorCode::none) continue;
    return fmt::format("{} {}", to_string(result.error_code), result.error_message.value_or(""));
  }
  return {};
}

}  // namespace

/// A PLAIN-only user gets a SCRAM credential too, because deleting it is how the user is removed.
InitialUsers::InitialUsers(Broker& broker)
    : broker_(broker),
      users_(security::read_initial_users(broker.config).value_or(security::Passwords{})) {
  const config::ServerConfig& config = broker.config;
  for (const Mechanism scram : {Mechanism::scram_sha_512, Mechanism::scram_sha_256}) {
    const auto serves = [&](const config::ListenerConfig& listener) {
      const auto rules = security::read_login_rules(config, listener.name, listener.protocol);
      return rules && std::ranges::count(rules->mechanisms, scram) > 0;
    };
    if (std::ranges::any_of(config.listeners, serves)) mechanisms_.push_back(scram);
  }
  if (mechanisms_.empty()) mechanisms_.push_back(Mechanism::scram_sha_512);
}

/// The end of the salt records that the password came from the configuration. Kafka's record has no
/// other place for that. Without the cluster id, which needs a login, the salt looks random.
Bytes InitialUsers::marked_salt(BytesView random) const {
  Bytes salt(random.begin(), random.end());
  const Bytes mark =
      security::hmac(security::Digest::sha_256, as_bytes(broker_.cluster_id), random);
  append(salt, BytesView(mark).first(mark_size));
  return salt;
}

bool InitialUsers::is_from_configuration(BytesView salt) const {
  return salt.size() > mark_size &&
         std::ranges::equal(salt, marked_salt(salt.first(salt.size() - mark_size)));
}

bool InitialUsers::needs_credential(const std::string& name, Mechanism mechanism) const {
  const auto image = broker_.image();
  const auto* known = image->scram.find(metadata::ScramKey{scram_number(mechanism), name});
  if (known == nullptr) {
    const auto other =
        mechanism == Mechanism::scram_sha_256 ? metadata::scram_sha_512 : metadata::scram_sha_256;
    const auto* beside = image->scram.find(metadata::ScramKey{other, name});
    return !metadata::was_created(*image, name) &&
           (beside == nullptr || is_from_configuration(beside->salt));
  }
  const security::ScramKeys configured = security::derive_scram_keys(
      security::digest_of(mechanism), users_.at(name), known->salt, known->iterations);
  if (configured.stored_key == known->stored_key) return false;
  if (is_from_configuration(known->salt)) return true;
  logging::info(
      "user {} keeps the {} password stored in the cluster; the configured one is ignored", name,
      to_string(mechanism));
  return false;
}

Task<bool> InitialUsers::create() {
  std::string why;
  for (const Mechanism mechanism : mechanisms_) {
    if (why.empty()) why = co_await store_credentials(mechanism);
  }
  if (why.empty()) why = co_await mark_as_created();
  if (why.empty()) co_return true;
  if (std::exchange(last_problem_, why) != why) {
    logging::warn("cannot create the users in cairn.scram.initial.users, will retry: {}", why);
  }
  co_return false;
}

Task<std::string> InitialUsers::store_credentials(Mechanism mechanism) {
  protocol::AlterUserScramCredentialsRequest request;
  for (const auto& [name, password] : users_) {
    co_await runtime::let_others();  // a derivation takes milliseconds
    if (!needs_credential(name, mechanism)) continue;
    auto& added = request.upsertions.emplace_back();
    added.name = name;
    added.mechanism = scram_number(mechanism);
    added.iterations = security::least_scram_iterations;
    added.salt = marked_salt(security::random_bytes(security::usual_salt_size - mark_size));
    added.salted_password = security::salted_password(security::digest_of(mechanism), password,
                                                      added.salt, added.iterations);
  }
  if (request.upsertions.empty()) co_return "";
  const auto response = co_await submit_as_node(
      broker_, &controller::Controller::alter_user_scram_credentials, std::move(request));
  co_return first_failure(response.results);
}

Task<std::string> InitialUsers::mark_as_created() {
  std::vector<std::string> entries;
  for (const auto& [name, password] : users_) {
    if (metadata::was_created(*broker_.image(), name)) continue;
    entries.push_back(metadata::created_user_entry(name));
  }
  if (entries.empty()) co_return "";
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(config::ResourceType::broker);
  auto& entry = resource.configs.emplace_back();
  entry.name = metadata::created_users_key;
  entry.config_operation = static_cast<std::int8_t>(config::AlterOperation::append);
  entry.value = fmt::format("{}", fmt::join(entries, ","));
  const auto response = co_await submit_as_node(
      broker_, &controller::Controller::incremental_alter_configs, std::move(request));
  co_return first_failure(response.responses);
}

}  // namespace cairn::broker
