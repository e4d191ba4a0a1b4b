// SPDX-License-Identifier: Apache-2.0
// What follows from other settings, or from none. The rule of the single node: with neither
// controller.quorum.voters nor controller.quorum.bootstrap.servers there is one node, and it is
// named 1, has both roles and listens on loopback. There, and where controller.quorum.voters names
// this node alone, internal topics have one replica, since nobody else holds another.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/base/text.hpp>
#include <cairn/config/remote_storage.hpp>

#include "values.hpp"

namespace cairn::config {

namespace {

class Derivation {
 public:
  explicit Derivation(StaticConfig& settings) : settings_(settings) {}

  void set(std::string_view key, std::string value, std::string_view because) {
    if (settings_.contains(key)) return;
    settings_.add({{.key = std::string(key),
                    .value = std::move(value),
                    .origin = Origin::derived,
                    .where = std::string(because)}},
                  unused_);
  }

  void replace(std::string_view key, const std::vector<std::string>& elements) {
    if (settings_.contains(key))
      settings_.fill_in(key, fmt::format("{}", fmt::join(elements, ",")));
  }

  bool is_set(std::string_view key) const {
    const auto* setting = settings_.find(key);
    return setting != nullptr && !text::trim(setting->value).empty();
  }

  std::string value(std::string_view key) const {
    const auto* setting = settings_.find(key);
    return setting != nullptr ? setting->value : "";
  }

 private:
  StaticConfig& settings_;
  Problems unused_;
};

constexpr std::string_view single_node = "single node";

/// controller.quorum.voters names this node and no other.
bool is_only_voter(const Derivation& derivation) {
  const auto voters = split_list(derivation.value("controller.quorum.voters"));
  if (voters.size() != 1) return false;
  const auto id = text::parse_integer(voters[0].substr(0, voters[0].find('@')));
  return id && id == text::parse_integer(text::trim(derivation.value("node.id")));
}

/// cairn.roles.from.voters.enable
void drop_controller_role_unless_voter(Derivation& derivation) {
  const auto voters = split_list(derivation.value("controller.quorum.voters"));
  const auto own_id = text::parse_integer(text::trim(derivation.value("node.id")));
  const auto is_own = [own_id](const std::string& voter) {
    return text::parse_integer(voter.substr(0, voter.find('@'))) == own_id;
  };
  const bool is_broker =
      std::ranges::count(split_list(derivation.value("process.roles")), "broker") > 0;
  if (!is_broker || voters.empty() || std::ranges::any_of(voters, is_own)) return;
  derivation.replace("process.roles", {"broker"});
  const auto names = split_list(text::upper(derivation.value("controller.listener.names")));
  for (const std::string_view key : {"listeners", "advertised.listeners"}) {
    auto listeners = split_list(derivation.value(key));
    std::erase_if(listeners, [&names](const std::string& listener) {
      return std::ranges::count(names, text::upper(listener.substr(0, listener.find(':')))) > 0;
    });
    derivation.replace(key, listeners);
  }
}

std::string default_listeners(const std::string& roles, const std::string& controller_names) {
  std::string listeners;
  if (roles.find("broker") != roles.npos) listeners = "PLAINTEXT://127.0.0.1:9092";
  if (roles.find("controller") != roles.npos) {
    const auto names = split_list(controller_names);
    const auto name = names.empty() ? std::string("CONTROLLER") : names.front();
    listeners += (listeners.empty() ? "" : ",") + name + "://127.0.0.1:9093";
  }
  return listeners;
}

}  // namespace

void derive(StaticConfig& settings, std::string default_data_dir) {
  Derivation derivation(settings);
  const bool standalone = !derivation.is_set("controller.quorum.voters") &&
                          !derivation.is_set("controller.quorum.bootstrap.servers");
  const auto* broker_id = settings.find("broker.id");
  if (broker_id != nullptr && text::trim(broker_id->value) != "-1") {
    derivation.set("node.id", broker_id->value, "broker.id");
  }
  if (standalone) {
    derivation.set("node.id", "1", single_node);
    derivation.set("process.roles", "broker,controller", single_node);
  }
  if (standalone || is_only_voter(derivation)) {
    for (const auto key :
         {"offsets.topic.replication.factor", "transaction.state.log.replication.factor",
          "transaction.state.log.min.isr", "share.coordinator.state.topic.replication.factor",
          "share.coordinator.state.topic.min.isr"}) {
      derivation.set(key, "1", single_node);
    }
  }
  if (split_list(derivation.value("controller.quorum.voters")).size() > 1) {
    derivation.set("controller.quorum.auto.join.enable", "true", "controller.quorum.voters");
  }
  if (derivation.is_set("node.id")) {
    derivation.set("broker.id", derivation.value("node.id"), "node.id");
  }
  if (!text::trim(derivation.value(remote_url_key)).empty())
    derivation.set(remote_enable_key, "true", remote_url_key);
  derivation.set("controller.listener.names", "CONTROLLER", "Cairn's default");
  if (text::parse_boolean(text::trim(derivation.value("cairn.roles.from.voters.enable"))) == true)
    drop_controller_role_unless_voter(derivation);
  derivation.set("listeners",
                 default_listeners(derivation.value("process.roles"),
                                   derivation.value("controller.listener.names")),
                 "loopback by default");
  if (!derivation.is_set("log.dirs") && !derivation.is_set("log.dir")) {
    derivation.set("log.dirs", std::move(default_data_dir), "user's data directory");
  }
}

}  // namespace cairn::config
