// SPDX-License-Identifier: Apache-2.0
// cairn quota list|set|remove: client quotas.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>
#include <cairn/client/access_admin.hpp>
#include <cairn/metadata/client_quotas.hpp>

#include "core/output.hpp"
#include "core/program.hpp"
#include "principal_names.hpp"

namespace cairn::cli {

namespace {

using client::AccessAdmin;
using client::ClientQuota;
using runtime::Task;

/// One component of a quota entity: a name of this type, or the type's default.
struct Part {
  const char* type;      // Kafka's
  const char* option;    // --user
  const char* defaults;  // --default-user
  const char* what;
};

constexpr Part parts[] = {
    {"user", "--user", "--default-user", "user"},
    {"client-id", "--client-id", "--default-client-id", "client ID"},
    {"ip", "--ip", "--default-ip", "IP address"},
};

struct QuotaArguments {
  std::string names[std::size(parts)];
  bool defaults[std::size(parts)] = {};
  std::vector<std::string> limits;  // key=value, or keys
};

ClientQuota quota_of(const QuotaArguments& arguments) {
  ClientQuota quota;
  for (std::size_t i = 0; i < std::size(parts); ++i) {
    if (arguments.defaults[i]) quota.entity[parts[i].type] = std::nullopt;
    if (!arguments.names[i].empty()) quota.entity[parts[i].type] = arguments.names[i];
  }
  return quota;
}

std::string check_key(const std::string& text) {
  using enum metadata::QuotaKey;
  std::vector<std::string_view> all;
  for (const auto key : {producer_byte_rate, consumer_byte_rate, request_percentage,
                         controller_mutation_rate, connection_creation_rate}) {
    all.push_back(to_string(key));
  }
  const std::string_view key = std::string_view(text).substr(0, text.find('='));
  if (std::ranges::find(all, key) != all.end()) return "";
  return fmt::format("unknown quota {}; expected one of {}", key, fmt::join(all, ", "));
}

std::string check_limit(const std::string& text) {
  if (std::string wrong = key_value(text); !wrong.empty()) return wrong;
  if (std::string wrong = check_key(text); !wrong.empty()) return wrong;
  const std::string limit = text.substr(text.find('=') + 1);
  return std::isinf(std::strtod(limit.c_str(), nullptr)) ? limit + " is too large"
                                                         : positive(limit);
}

/// "alice", "(default)", or nothing where the part is not named.
std::string shown(const ClientQuota& quota, const char* type) {
  const auto part = quota.entity.find(type);
  return part == quota.entity.end() ? "" : part->second.value_or("(default)");
}

/// A default entity is null, and a component that is not set is omitted.
std::string as_json(const std::vector<ClientQuota>& quotas) {
  Json json;
  json.begin_array();
  for (const ClientQuota& quota : quotas) {
    json.begin_object();
    for (const auto& [type, name] : quota.entity) {
      json.key(type == "client-id" ? "client_id" : type);
      if (name) {
        json.value(*name);
      } else {
        json.null();
      }
    }
    for (const auto& [key, limit] : quota.limits) json.field(key, required(limit));
    json.end_object();
  }
  json.end_array();
  return json.text() + '\n';
}

Task<int> list_quotas(Session& /*session*/, Globals globals, QuotaArguments /*arguments*/,
                      AccessAdmin& admin) {
  const auto quotas = co_await admin.quotas();
  if (!quotas) co_return report(globals, "list the quotas", quotas.error());
  Table table({"USER", "CLIENT-ID", "IP", "QUOTA", ">LIMIT"});
  for (const ClientQuota& quota : *quotas) {
    for (const auto& [key, limit] : quota.limits) {
      table.add({shown(quota, "user"), shown(quota, "client-id"), shown(quota, "ip"), key,
                 fmt::format("{}", required(limit))});
    }
  }
  Printer out(globals.json ? as_json(*quotas) : table.text());
  co_return 0;
}

std::string entity_text(const ClientQuota& quota) {
  std::vector<std::string> names;
  for (const Part& part : parts) {
    const auto found = quota.entity.find(part.type);
    if (found == quota.entity.end()) continue;
    names.push_back(found->second ? fmt::format("{} {}", part.what, required(found->second))
                                  : fmt::format("default {}", part.what));
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

Task<int> alter_quota(Globals globals, ClientQuota change, std::string doing, std::string done,
                      AccessAdmin& admin) {
  const auto result = co_await admin.alter_quota(std::move(change));
  if (!result) co_return report(globals, doing, result.error());
  if (result->error != ErrorCode::none) co_return report(doing, result->error, result->message);
  say("{}\n", done);
  co_return 0;
}

Task<int> set_quota(Session& /*session*/, Globals globals, QuotaArguments arguments,
                    AccessAdmin& admin) {
  arguments.names[0] = bare_user_name(arguments.names[0]);
  ClientQuota change = quota_of(arguments);
  for (const std::string& text : arguments.limits) {
    const auto equals = text.find('=');
    change.limits[text.substr(0, equals)] = std::strtod(text.c_str() + equals + 1, nullptr);
  }
  const std::string done =
      fmt::format("{}: {}", entity_text(change), fmt::join(arguments.limits, ", "));
  return alter_quota(std::move(globals), std::move(change), "set the quota", done, admin);
}

/// An earlier release stored "User:alice" as it was typed; such a quota is found by that name.
Task<std::string> stored_user_name(QuotaArguments arguments, AccessAdmin& admin) {
  const std::string bare = bare_user_name(arguments.names[0]);
  if (bare == arguments.names[0]) co_return bare;
  const auto quotas = co_await admin.quotas();
  const bool is_stored =
      quotas && std::ranges::count(*quotas, quota_of(arguments).entity, &ClientQuota::entity) > 0;
  co_return is_stored ? arguments.names[0] : bare;
}

Task<int> remove_quota(Session& /*session*/, Globals globals, QuotaArguments arguments,
                       AccessAdmin& admin) {
  arguments.names[0] = co_await stored_user_name(arguments, admin);
  ClientQuota change = quota_of(arguments);
  for (const std::string& key : arguments.limits) change.limits[key] = std::nullopt;
  if (change.limits.empty()) {
    const auto quotas = co_await admin.quotas();
    if (!quotas) co_return report(globals, "read the quotas", quotas.error());
    const auto there = std::ranges::find(*quotas, change.entity, &ClientQuota::entity);
    if (there == quotas->end()) co_return refuse(entity_text(change) + ": no quota is set");
    for (const auto& [key, limit] : there->limits) change.limits[key] = std::nullopt;
  }
  const std::string done = entity_text(change) + ": quota removed";
  co_return co_await alter_quota(std::move(globals), std::move(change), "remove the quota", done,
                                 admin);
}

void check_entity(const QuotaArguments& arguments) {
  const ClientQuota quota = quota_of(arguments);
  if (quota.entity.empty()) {
    throw CLI::ValidationError(
        "specify --user, --client-id, --ip, or one of their --default-* options");
  }
  if (quota.entity.contains("ip") && quota.entity.size() > 1) {
    throw CLI::ValidationError("an IP address quota cannot be combined with a user or a client ID");
  }
}

}  // namespace

void add_quota(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<QuotaArguments>();
  auto* quota =
      add_command(app, "quota", "List, set and remove client quotas, which apply per broker",
                  "cairn quota set --user alice producer_byte_rate=1048576");
  quota->require_subcommand(1);
  auto* list = add_command(*quota, "list", "List all client quotas", "cairn quota list");
  add_json(*list, program);
  choose(*list, program, arguments, list_quotas);
  const auto about_one = [&](CLI::App* command, Action<QuotaArguments, AccessAdmin> action) {
    for (std::size_t i = 0; i < std::size(parts); ++i) {
      auto* named = command->add_option(parts[i].option, arguments->names[i],
                                        fmt::format("Select the quota of this {}", parts[i].what));
      command
          ->add_flag(parts[i].defaults, arguments->defaults[i],
                     fmt::format(
                         "Select the default quota, which applies to each {} without its own quota",
                         parts[i].what))
          ->excludes(named);
    }
    choose(*command, program, arguments, action, check_entity);
  };
  auto* set =
      add_command(*quota, "set", "Set or change the quotas of a user, client ID or IP address",
                  "cairn quota set --user alice producer_byte_rate=1048576");
  set->add_option(
         "LIMIT", arguments->limits,
         "Quotas, each as key=value: producer_byte_rate and consumer_byte_rate (bytes per second), "
         "request_percentage (percent of one thread), controller_mutation_rate (partitions per "
         "second), connection_creation_rate (connections per second, for an IP address)")
      ->required()
      ->check(check_limit);
  about_one(set, set_quota);
  auto* remove = add_command(*quota, "remove", "Remove quotas from a user, client ID or IP address",
                             "cairn quota remove --user alice");
  remove
      ->add_option("QUOTA", arguments->limits,
                   "Quotas to remove, such as producer_byte_rate; default: all")
      ->check(check_key);
  about_one(remove, remove_quota);
}

}  // namespace cairn::cli
