// SPDX-License-Identifier: Apache-2.0
// The startup steps that enable a node's security before anything can connect, and that reject
// metadata which Cairn cannot honour.
#include <cairn/config/unsupported.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/storage/metadata_rescue.hpp>

#include "parts.hpp"
#include "tiered_refusal.hpp"

namespace cairn::server {

using runtime::Task;

namespace {

constexpr Duration between_attempts_at_users = std::chrono::seconds(2);

/// Java writes the date as a comment below the first line of meta.properties.
Task<bool> was_formatted_by_kafka(runtime::Disk& disk, std::string directory) {
  const auto text = co_await runtime::read_file(disk, directory + "/meta.properties");
  co_return text&& as_text(*text).contains("\n#");
}

bool last_ran_kafka(const config::ServerConfig& config, const metadata::Image& image) {
  const auto last = config.broker_role ? metadata::broker_implementation(image, config.node_id)
                                       : metadata::controller_implementation(image, config.node_id);
  return last == metadata::Implementation::kafka;
}

/// Empty if Cairn can apply the dynamic configuration of this node.
std::string why_dynamic_config_prevents_start(const config::ServerConfig& config,
                                              const metadata::Image& image) {
  for (const std::string& name : {fmt::format("{}", config.node_id), std::string()}) {
    const std::string why =
        config::why_unsupported(config, *image.overrides(metadata::ResourceType::broker, name));
    if (why.empty()) continue;
    return fmt::format(
        "dynamic broker configuration {}. To delete the setting, start the server that stored it "
        "and use kafka-configs.sh --delete-config",
        why);
  }
  return {};
}

/// Empty if Cairn can take the place of the Kafka node that stored this metadata.
std::string why_not_replace_kafka(const config::ServerConfig& config,
                                  const metadata::Image& image) {
  const std::string why = metadata::why_cairn_cannot_join(image);
  if (why.empty()) return why_dynamic_config_prevents_start(config, image);
  return why + " after starting Kafka on these directories again";
}

}  // namespace

Task<StartResult> Node::Parts::protect() {
  if (auto loaded = co_await protection.load(); !loaded) {
    co_return std::unexpected(loaded.error().message());
  }
  introduce_self();
  protection.watch(tasks, [this] { renew_protection(); });
  co_return co_await read_stored_metadata();
}

/// Controller listeners serve before the committed metadata is known, and a node that cannot
/// replace Kafka must find out before a byte is written. So the node's own copy of the metadata is
/// read first.
Task<StartResult> Node::Parts::read_stored_metadata() {
  runtime::Disk& disk = data.seams.disk;
  const bool may_be_tiered = config.broker_role && co_await has_traces_of_tiering(disk, config);
  const bool is_kafkas = co_await was_formatted_by_kafka(disk, config.metadata_log.dir);
  if (!may_be_tiered && !is_kafkas && !protection.is_in_use() && !config.authorizer.enabled) {
    co_return StartResult{};
  }
  const std::string directory =
      fmt::format("{}/{}", config.metadata_log.dir, log::metadata_log_directory);
  const auto status = co_await disk.stat(directory);
  if (!status || !status->exists) co_return StartResult{};
  const auto stored = co_await storage::salvage_metadata(data.environment, directory);
  if (!stored) co_return StartResult{};  // the controller reports the error
  if (may_be_tiered) {
    std::string why = co_await why_tiered_logs_prevent_start(disk, config, *stored->image);
    if (!why.empty()) co_return std::unexpected(std::move(why));
  }
  // Only then: a stale copy that Cairn stored must not block a start that would update it.
  if (last_ran_kafka(config, *stored->image)) {
    std::string why = why_not_replace_kafka(config, *stored->image);
    if (!why.empty()) co_return std::unexpected(std::move(why));
  }
  stored_rules.acls = stored->image->acls;
  stored_rules.acl_rules = stored->image->acl_rules;
  stored_rules.scram = stored->image->scram;
  protection.configure(effective_by(*stored->image));
  // The cluster may have corrected a setting since; check_metadata() decides by the current one.
  (void)co_await protection.catch_up();
  co_return StartResult{};
}

std::shared_ptr<const config::ServerConfig> Node::Parts::effective_by(
    const metadata::Image& image) const {
  using metadata::ResourceType;
  return std::make_shared<const config::ServerConfig>(config::with_dynamic(
      config, *image.overrides(ResourceType::broker, fmt::format("{}", config.node_id)),
      *image.overrides(ResourceType::broker, "")));
}

/// With the cluster's current metadata, before this node's broker registers.
Task<StartResult> Node::Parts::check_metadata() {
  auto newest = [this] { return controller->image(); };
  const auto image = co_await runtime::call_on(data.seams.shard, seams.control, newest);
  std::string why = co_await why_tiered_logs_prevent_start(data.seams.disk, config, *image);
  if (why.empty()) why = why_dynamic_config_prevents_start(config, *image);
  if (!why.empty()) co_return std::unexpected(std::move(why));
  protection.configure(effective_by(*image));
  const auto applied = co_await protection.catch_up();
  if (!applied) co_return std::unexpected(applied.error().message());
  co_return StartResult{};
}

/// Applies the node's current TLS and SASL settings to its outgoing connections.
void Node::Parts::introduce_self() {
  using security::Towards;
  for (const auto& side : shards) {
    const auto how = protection.towards(Towards::brokers, side->seams.disk);
    runtime::post(side->seams.shard, [&side = *side, how] { side.to_brokers.protect(how); });
  }
  const auto how = protection.towards(Towards::controllers, seams.control_disk);
  runtime::post(seams.control, [this, how] { protection.to_controllers.protect(how); });
}

void Node::Parts::renew_protection() {
  introduce_self();
  for (const BoundListener& listener : listeners) {
    const std::string& name = listener.name;
    const auto tls = protection.tls_of(name);
    const security::LoginRules rules = protection.login_rules_of(name);
    if (listener.for_controllers) {
      runtime::post(seams.control, [this, name, tls, rules] {
        if (control != nullptr) control->renew(name, tls, rules);
      });
    } else if (acceptors != nullptr) {
      acceptors->renew(name, tls);
      for (const auto& side : shards) {
        runtime::post(side->seams.shard, [&side = *side, name, rules] { side.renew(name, rules); });
      }
    }
  }
}

/// The first attempt delays the start, so that a node that is ready has its users.
Task<> Node::Parts::create_initial_users() {
  if (!config.settings.contains("cairn.scram.initial.users")) co_return;
  initial_users = std::make_unique<broker::InitialUsers>(*data.broker);
  if (!co_await initial_users->create()) tasks.spawn(retry_initial_users());
}

Task<> Node::Parts::retry_initial_users() {
  while (co_await data.seams.shard.clock().sleep_for(between_attempts_at_users)) {
    if (co_await initial_users->create()) co_return;
  }
}

}  // namespace cairn::server
