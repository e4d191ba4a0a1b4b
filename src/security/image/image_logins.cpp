// SPDX-License-Identifier: Apache-2.0
// The images' variables for SASL: Bitnami's users of clients, brokers and controllers, and the
// administrator and node login of CAIRN_ADMIN_PASSWORD. Each listener gets only its own users.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/config/server_config.hpp>
#include <cairn/security/jaas.hpp>

#include "image_translation.hpp"
#include "letter_case.hpp"

namespace cairn::security {
namespace {

constexpr std::array<std::string_view, 11> login_variables = {
    "KAFKA_CLIENT_USERS",    "KAFKA_CLIENT_PASSWORDS",    "KAFKA_BROKER_USER",
    "KAFKA_BROKER_PASSWORD", "KAFKA_INTER_BROKER_USER",   "KAFKA_INTER_BROKER_PASSWORD",
    "KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD", "KAFKA_CLIENT_SASL_MECHANISM",
    "CAIRN_ADMIN_PASSWORD",  "CAIRN_NODE_PASSWORD"};
constexpr std::string_view accepts_brokers_variable = "CAIRN_CONTROLLER_ACCEPTS_INTER_BROKER_USER";
constexpr std::string_view plain_module = "org.apache.kafka.common.security.plain.PlainLoginModule";
constexpr std::string_view scram_module = "org.apache.kafka.common.security.scram.ScramLoginModule";
constexpr std::string_view node_password_file = "/node-password";
/// While it exists nodes log in as the administrator, as those of earlier releases do.
constexpr std::string_view shared_login_file = "/nodes-log-in-as-admin";

struct Account {
  std::string name;
  std::string password;
};

/// The accounts of nodes on one kind of listener.
struct NodeAccounts {
  std::optional<Account> own;
  std::vector<Account> others = {};  // of nodes that are not upgraded yet
};

struct Accounts {
  std::vector<Account> clients;
  NodeAccounts brokers, controllers;
  std::optional<Account> administrator;
  std::string where;  // the variable, for messages
};

std::vector<std::string> list_items(std::string_view list) {
  std::vector<std::string> words;
  for (auto begin = list.find_first_not_of(", ;"); begin != list.npos;) {
    const auto end = std::min(list.find_first_of(", ;", begin), list.size());
    words.emplace_back(list.substr(begin, end - begin));
    begin = list.find_first_not_of(", ;", end);
  }
  return words;
}

std::vector<Account> client_accounts(ImageTranslation& image) {
  const auto list = [&image](std::string_view name, std::string_view older_name) {
    const std::string given = image.variable(name);
    return list_items(given.empty() ? image.variable(older_name) : given);
  };
  std::vector<std::string> names = list("KAFKA_CLIENT_USERS", "KAFKA_BROKER_USER");
  const std::vector<std::string> passwords =
      list("KAFKA_CLIENT_PASSWORDS", "KAFKA_BROKER_PASSWORD");
  if (names.empty() && passwords.size() == 1) names = {"user"};
  if (names.size() != passwords.size()) {
    image.problems.emplace_back(
        "KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS must have the same number of entries");
    return {};
  }
  std::vector<Account> accounts;
  for (std::size_t i = 0; i < names.size(); ++i) accounts.push_back({names[i], passwords[i]});
  return accounts;
}

/// Bitnami's default names apply; its default password is public, and does not.
std::optional<Account> node_account(ImageTranslation& image, const std::string& prefix,
                                    std::string_view usual_name) {
  Account account{image.variable(prefix + "_USER"), image.variable(prefix + "_PASSWORD")};
  if (account.password.empty() && !account.name.empty()) {
    image.problems.push_back(fmt::format("{0}_USER needs a password; set {0}_PASSWORD", prefix));
  }
  if (account.password.empty()) return std::nullopt;
  if (account.name.empty()) account.name = usual_name;
  return account;
}

Accounts bitnami_accounts(ImageTranslation& image) {
  Accounts accounts;
  accounts.clients = client_accounts(image);
  accounts.where = "KAFKA_CLIENT_USERS";
  const auto broker = node_account(image, "KAFKA_INTER_BROKER", "user");
  const auto controller = node_account(image, "KAFKA_CONTROLLER", "controller_user");
  accounts.controllers.own = controller ? controller : broker;
  accounts.brokers.own = broker ? broker : controller;
  if (!accounts.brokers.own && !accounts.clients.empty()) {
    accounts.brokers.own = accounts.clients.front();
  }
  if (accounts.brokers.own && image.variable(accepts_brokers_variable) == "true") {
    accounts.controllers.others = {*accounts.brokers.own};
    if (!accounts.controllers.own) accounts.controllers.own = accounts.brokers.own;
  }
  return accounts;
}

void add_administrator(ImageTranslation& image, Account administrator, Accounts& accounts) {
  if (accounts.controllers.own) {
    image.problems.emplace_back(
        "CAIRN_ADMIN_PASSWORD generates the nodes' credentials; remove KAFKA_INTER_BROKER_PASSWORD "
        "and KAFKA_CONTROLLER_PASSWORD");
  }
  const std::string folder = certificates_folder(image.container.environment);
  const std::string password_file = folder + std::string(node_password_file);
  const bool is_shared = image.container.files.contains(folder + std::string(shared_login_file));
  NodeAccounts nodes{.own = administrator};
  if (std::string given = image.variable("CAIRN_NODE_PASSWORD"); !given.empty()) {
    nodes = {Account{"cairn-node", std::move(given)}};
  } else if (!is_shared || image.container.files.contains(password_file)) {
    const Account node{"cairn-node", image.text_of(password_file, "CAIRN_ADMIN_PASSWORD")};
    if (node.password.empty()) image.problems.push_back(password_file + " contains no password");
    nodes = is_shared ? NodeAccounts{administrator, {node}} : NodeAccounts{node};
  }
  accounts.brokers = accounts.controllers = nodes;
  accounts.clients.push_back(administrator);
  accounts.administrator = std::move(administrator);
  accounts.where = "CAIRN_ADMIN_PASSWORD";
}

std::string jaas_of(std::string_view module, const std::optional<Account>& own,
                    const std::vector<Account>& users) {
  JaasEntry entry{std::string(module), {}};
  for (const Account& user : users) entry.options["user_" + user.name] = user.password;
  if (own) entry.options.insert({{"username", own->name}, {"password", own->password}});
  return to_text({entry});
}

std::vector<std::string> mechanisms_of(const ImageTranslation& image,
                                       const ImageListener& listener) {
  const std::string own = image.value(listener.key("sasl.enabled.mechanisms"));
  return config::split_list(own.empty() ? image.value("sasl.enabled.mechanisms") : own);
}

void give_logins(ImageTranslation& image, const ImageListener& listener, const Accounts& accounts) {
  NodeAccounts nodes;
  if (listener.for_brokers) nodes = accounts.brokers;
  if (listener.for_controllers) nodes = accounts.controllers;
  std::vector<Account> plain_users =
      listener.for_controllers ? std::vector<Account>{} : accounts.clients;
  if (accounts.administrator) plain_users.push_back(*accounts.administrator);
  // The nodes of CAIRN_ADMIN_PASSWORD use SCRAM only.
  const bool nodes_use_plain = nodes.own && !accounts.administrator;
  if (nodes_use_plain) {
    plain_users.insert(plain_users.end(), nodes.others.begin(), nodes.others.end());
    plain_users.push_back(*nodes.own);
  }
  for (const std::string& mechanism : mechanisms_of(image, listener)) {
    const bool is_plain = mechanism == "PLAIN";
    const std::string key = listener.key(ascii_lower(mechanism) + ".sasl.jaas.config");
    const bool is_given =
        image.settings.contains(key) || image.settings.contains(listener.key("sasl.jaas.config"));
    if (is_given || (!is_plain && !mechanism.starts_with("SCRAM-"))) continue;
    if (listener.for_controllers && !nodes.own) {
      image.problems.push_back(
          fmt::format("listener {} needs controller credentials, and client credentials are not "
                      "used for it; set KAFKA_CONTROLLER_USER and KAFKA_CONTROLLER_PASSWORD",
                      listener.name));
      return;
    }
    const bool is_of_nodes =
        mechanism == image.value(listener.for_controllers ? "sasl.mechanism.controller.protocol"
                                                          : "sasl.mechanism.inter.broker.protocol");
    const std::optional<Account> own = is_of_nodes ? nodes.own : std::nullopt;
    if (is_plain && plain_users.empty()) continue;
    image.set(key,
              is_plain ? jaas_of(plain_module, own, plain_users) : jaas_of(scram_module, own, {}),
              accounts.where);
  }
  if (!nodes.others.empty()) {
    image.set(listener.key("cairn.scram.node.logins"), jaas_of(scram_module, {}, nodes.others),
              accounts.where);
  }
  if (listener.for_controllers) {
    image.set_default(listener.key("cairn.scram.allowed.users"),
                      accounts.administrator ? accounts.administrator->name : "", accounts.where);
  }
}

/// Bitnami's defaults. A mounted JAAS file enables only the mechanisms that it has modules for.
void choose_mechanisms(ImageTranslation& image, const std::string& jaas_file) {
  constexpr std::string_view where = "the default of Bitnami's image";
  const auto has = [&](std::string_view module) {
    return jaas_file.empty() || image.container.files.at(jaas_file).contains(module);
  };
  std::vector<std::string_view> usual;
  if (has("PlainLoginModule")) usual.emplace_back("PLAIN");
  if (has("ScramLoginModule")) usual.insert(usual.end(), {"SCRAM-SHA-256", "SCRAM-SHA-512"});
  if (usual.empty()) return;
  image.set_default("sasl.enabled.mechanisms", fmt::format("{}", fmt::join(usual, ",")), where);
  for (const ImageListener& listener : image.listeners()) {
    const std::vector<std::string> enabled = mechanisms_of(image, listener);
    if (!listener.has_sasl() || enabled.empty()) continue;
    if (listener.for_brokers) {
      image.set_default("sasl.mechanism.inter.broker.protocol", enabled.front(), where);
    } else if (listener.for_controllers) {
      image.set_default("sasl.mechanism.controller.protocol", enabled.front(), where);
    }
  }
}

}  // namespace

bool is_login_variable(std::string_view name) {
  if (name.ends_with("_FILE")) name.remove_suffix(std::string_view("_FILE").size());
  return std::ranges::count(login_variables, name) > 0;
}

void add_login_files(const Environment& environment, std::vector<std::string>& files) {
  for (const std::string_view folder : bitnami_config_folders) {
    files.push_back(fmt::format("{}/kafka_jaas.conf", folder));
  }
  files.push_back(certificates_folder(environment) + std::string(node_password_file));
  files.push_back(certificates_folder(environment) + std::string(shared_login_file));
}

std::string mounted_jaas_file(const Container& container) {
  for (const std::string_view folder : bitnami_config_folders) {
    std::string path = fmt::format("{}/kafka_jaas.conf", folder);
    if (container.files.contains(path)) return path;
  }
  return {};
}

void translate_logins(ImageTranslation& image) {
  Accounts accounts = bitnami_accounts(image);
  if (std::string password = image.variable("CAIRN_ADMIN_PASSWORD"); !password.empty()) {
    add_administrator(image, {"admin", std::move(password)}, accounts);
  } else if (!image.variable("CAIRN_NODE_PASSWORD").empty()) {
    image.problems.emplace_back(
        "CAIRN_NODE_PASSWORD has no effect without CAIRN_ADMIN_PASSWORD; set both");
  }
  const std::string jaas_file = accounts.administrator ? "" : mounted_jaas_file(image.container);
  if (!accounts.brokers.own && jaas_file.empty()) return;
  std::vector<ImageListener> listeners = image.listeners();
  std::erase_if(listeners, [](const ImageListener& listener) { return !listener.has_sasl(); });
  if (listeners.empty()) {
    image.settings.pass_over(
        accounts.where,
        "users and passwords are set, but no listener has SASL_PLAINTEXT or SASL_SSL in "
        "listener.security.protocol.map, so no client authenticates with them");
    return;
  }
  choose_mechanisms(image, jaas_file);
  if (!accounts.clients.empty()) {
    image.set("cairn.scram.initial.users", jaas_of(scram_module, {}, accounts.clients),
              accounts.where);
  }
  if (!jaas_file.empty()) return;  // it replaces the generated login modules, as in that image
  for (const ImageListener& listener : listeners) give_logins(image, listener, accounts);
}

}  // namespace cairn::security
