// SPDX-License-Identifier: Apache-2.0
#include "node_security.hpp"

#include <cairn/base/log.hpp>

namespace cairn::server {

using runtime::Task;

namespace {

constexpr Duration between_looks_at_files = std::chrono::seconds(3);
constexpr Duration between_warnings = std::chrono::hours(24);

/// The dynamic keys that a SaslSetup may read, including the identity provider's TLS keys.
config::Overrides sasl_keys_of(const config::ServerConfig& effective) {
  config::Overrides keys = effective.dynamic_broker;
  keys.insert(effective.dynamic_cluster.begin(), effective.dynamic_cluster.end());
  std::erase_if(keys, [](const auto& entry) {
    const std::string& key = entry.first;
    return !key.contains("sasl.") && !key.contains(".oauthbearer.") && !key.contains("reauth");
  });
  return keys;
}

}  // namespace

NodeSecurity::NodeSecurity(const config::ServerConfig& config, const Seams& seams)
    : to_controllers(seams.control, seams.control_network),
      config_(config),
      seams_{seams.data.front().shard, seams.data.front().network, seams.data.front().disk},
      certificates_(config, seams_.shard, seams_.disk) {}

Task<Result<>> NodeSecurity::load() {
  if (const auto users = security::read_initial_users(config_); !users) {
    co_return std::unexpected(users.error());
  }
  CO_TRY(co_await certificates_.load());
  CO_TRY(auto sasl, co_await SaslSetup::load(config_, seams_));
  sasl_ = std::move(sasl);
  co_return Result<>{};
}

void NodeSecurity::watch(runtime::TaskGroup& tasks, std::function<void()> changed) {
  if (!is_in_use()) return;
  tasks_ = &tasks;
  changed_ = std::move(changed);
  begin_sasl();
  tasks.spawn(keep_watch());
}

void NodeSecurity::begin_sasl() {
  for (const auto& keys : sasl_.signing_keys) tasks_->spawn(SigningKeys::watch(keys));
  for (const auto& [listener, rules] : sasl_.listeners) {
    for (const std::string& warning : rules.warnings) logging::warn("{}", warning);
  }
}

void NodeSecurity::configure(std::shared_ptr<const config::ServerConfig> effective) {
  effective_ = std::move(effective);
  configured_.set();
}

Task<Result<>> NodeSecurity::catch_up() {
  if (!is_in_use()) co_return Result<>{};
  co_await update();
  const std::string why = certificates_.unapplied_protection();
  if (why.empty()) co_return Result<>{};
  co_return invalid(fmt::format(
      "the TLS settings in this node's dynamic configuration cannot be applied: {}. Restore the "
      "file, or delete the setting with kafka-configs.sh --bootstrap-controller",
      why));
}

Task<> NodeSecurity::keep_watch() {
  runtime::Clock& clock = seams_.shard.clock();
  while (!co_await runtime::cancelled()) {
    co_await update();
    if (seen_ != effective_) continue;
    co_await configured_.wait_until(clock, clock.now() + between_looks_at_files);
  }
}

Task<> NodeSecurity::update() {
  const auto turn = co_await updating_.begin();
  bool is_new = false;
  if (const auto effective = effective_; std::exchange(seen_, effective) != effective) {
    certificates_.configure(*effective);
    is_new = co_await update_sasl(*effective);
  }
  const bool renewed = co_await certificates_.renew();
  if (co_await runtime::cancelled()) co_return;
  if (is_new || renewed) changed_();
  seams_.shard.metrics()
      .gauge("cairn_security_problems",
             "Number of certificates and security settings that were rejected or have expired.")
      .set(static_cast<double>(problems().size()));
  const Instant now = seams_.shard.clock().now();
  if (!renewed && now < next_warning_) co_return;
  next_warning_ = now + between_warnings;
  certificates_.report_ends();
}

/// Returns true if the SASL setup has changed.
Task<bool> NodeSecurity::update_sasl(const config::ServerConfig& effective) {
  config::Overrides keys = sasl_keys_of(effective);
  if (keys == sasl_keys_) co_return false;
  sasl_keys_ = std::move(keys);
  auto sasl = co_await SaslSetup::load(effective, seams_);
  if (co_await runtime::cancelled()) co_return false;
  sasl_problem_ =
      sasl ? ""
           : fmt::format("the dynamic SASL settings were not applied: {}", sasl.error().message());
  if (!sasl) {
    logging::error("{}", sasl_problem_);
    co_return false;
  }
  for (const auto& old : sasl_.signing_keys) old->retire();
  sasl_ = *std::move(sasl);
  begin_sasl();
  logging::info("the dynamic SASL settings now apply to new authentications");
  co_return true;
}

std::vector<std::string> NodeSecurity::problems() const {
  std::vector<std::string> lines = certificates_.problems();
  if (!sasl_problem_.empty()) lines.push_back(sasl_problem_);
  return lines;
}

Task<std::string> NodeSecurity::try_out(const config::ServerConfig& proposed) {
  const auto turn = co_await updating_.begin();
  if (std::string why = co_await certificates_.why_unusable(proposed); !why.empty()) co_return why;
  if (sasl_keys_of(proposed) == sasl_keys_) co_return "";
  const auto sasl = co_await SaslSetup::load(proposed, seams_);
  co_return sasl ? "" : sasl.error().message();
}

Task<std::string> NodeSecurity::why_unusable(runtime::Shard& caller,
                                             config::ServerConfig proposed) {
  auto attempt = [this, &proposed] { return try_out(proposed); };
  co_return co_await runtime::call_on(caller, seams_.shard, attempt);
}

Task<broker::SecurityStatus> NodeSecurity::status(runtime::Shard& caller) {
  return runtime::call_on(caller, seams_.shard,
                          [this] { return broker::SecurityStatus{sasl_.users(), problems()}; });
}

std::vector<security::Mechanism> NodeSecurity::mechanisms_of(const std::string& listener) const {
  const auto found = sasl_.listeners.find(listener);
  return found == sasl_.listeners.end() ? std::vector<security::Mechanism>()
                                        : found->second.mechanisms;
}

security::LoginRules NodeSecurity::login_rules_of(const std::string& listener) const {
  const auto found = sasl_.listeners.find(listener);
  return found == sasl_.listeners.end() ? security::LoginRules{} : found->second;
}

transport::ConnectionSecurity NodeSecurity::towards(security::Towards to,
                                                    runtime::Disk& disk) const {
  transport::ConnectionSecurity security{.disk = &disk};
  security.tls = certificates_.towards(to);
  if (const auto login = sasl_.own.find(to); login != sasl_.own.end()) {
    security.login = login->second;
  }
  return security;
}

}  // namespace cairn::server
