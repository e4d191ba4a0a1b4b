// SPDX-License-Identifier: Apache-2.0
#include "client_configs.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/client/access_admin.hpp>

#include "config_changes.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "java_number.hpp"

namespace cairn::cli::kafka {

using client::AccessAdmin;
using client::ClientQuota;
using runtime::Task;

namespace {

struct Kind {
  std::string_view plural;    // the value of --entity-type
  std::string_view singular;  // the option name ("--user"), also used in messages
  const char* type;           // the entity type in the protocol
  std::string_view shown;
};

constexpr Kind kinds[] = {{"users", "user", "user", "user-principal"},
                          {"clients", "client", "client-id", "client-id"},
                          {"ips", "ip", "ip", "ip"}};
constexpr const Kind &users = kinds[0], &addresses = kinds[2];

constexpr std::string_view mechanisms[] = {"", "SCRAM-SHA-256", "SCRAM-SHA-512"};
constexpr std::string_view quota_keys[] = {"producer_byte_rate", "consumer_byte_rate",
                                           "request_percentage", "controller_mutation_rate",
                                           "connection_creation_rate"};

/// One component of a quota entity. Without `name` it matches all entities of its kind, or only the
/// default entity if `is_default` is set.
struct Part {
  const Kind* kind = nullptr;
  std::optional<std::string> name = {};
  bool is_default = false;

  bool is_one() const { return name || is_default; }
};

const Kind* kind_of(std::string_view plural) {
  const auto found = std::ranges::find(kinds, plural, &Kind::plural);
  return found == std::end(kinds) ? nullptr : &*found;
}

/// Pairs names and defaults with entity types in command-line order.
std::vector<Part> parts_of(const Given& given) {
  std::vector<Part> parts;
  for (const std::string& type : given.texts("entity-type")) {
    if (const Kind* kind = kind_of(type)) parts.push_back({.kind = kind});
  }
  const std::vector<std::string> names = given.texts("entity-name");
  std::size_t part = 0, named = 0;
  for (const std::string& option : given.order()) {
    if ((option != "entity-name" && option != "entity-default") || part == parts.size()) continue;
    if (option == "entity-name") parts[part].name = names[named++];
    parts[part++].is_default = option == "entity-default";
  }
  for (const Kind& kind : kinds) {
    if (given.has(kind.singular)) parts.push_back({&kind, given.text(kind.singular), false});
    if (given.has(fmt::format("{}-defaults", kind.singular))) {
      parts.push_back({&kind, std::nullopt, true});
    }
  }
  return parts;
}

bool fits(const ClientQuota& quota, const std::vector<Part>& parts) {
  return quota.entity.size() == parts.size() && std::ranges::all_of(parts, [&](const Part& part) {
           const auto found = quota.entity.find(part.kind->type);
           return found != quota.entity.end() && (!part.is_one() || found->second == part.name);
         });
}

std::string quota_line(const ClientQuota& quota) {
  std::vector<std::string> whose, limits;
  for (const Kind& kind : kinds) {
    const auto part = quota.entity.find(kind.type);
    if (part == quota.entity.end()) continue;
    whose.push_back(part->second ? fmt::format("{} '{}'", kind.shown, required(part->second))
                                 : fmt::format("the default {}", kind.shown));
  }
  for (const auto& [key, limit] : quota.limits) {
    limits.push_back(fmt::format("{}={}", key, java_number(required(limit))));
  }
  return fmt::format("Quota configs for {} are {}", fmt::join(whose, ", "),
                     fmt::join(limits, ", "));
}

Task<Result<>> describe(AccessAdmin& admin, std::vector<Part> parts) {
  const auto quotas = co_await admin.quotas();
  if (!quotas) co_return invalid(exception_text(quotas.error().code));
  Printer out;
  for (const ClientQuota& quota : *quotas) {
    if (fits(quota, parts)) out.line(quota_line(quota));
  }
  if (parts.size() > 1 || parts.front().kind != &users || parts.front().is_default) {
    co_return Result<>{};
  }
  const auto logins = co_await admin.users();
  if (!logins) co_return invalid(exception_text(logins.error().code));
  std::map<std::string, std::vector<std::string>> by_user;
  for (const client::ScramUser& user : *logins) {
    if (parts.front().name && user.name != required(parts.front().name)) continue;
    by_user[user.name].push_back(
        fmt::format("{}=iterations={}", mechanisms[user.mechanism == 1 ? 1 : 2], user.iterations));
  }
  for (const auto& [name, credentials] : by_user) {
    out.line(fmt::format("SCRAM credential configs for user-principal '{}' are {}", name,
                         fmt::join(credentials, ", ")));
  }
  co_return Result<>{};
}

bool is_mechanism(std::string_view key) { return key.starts_with("SCRAM-"); }

std::string check_keys(const client::Configs& changes, const std::vector<Part>& parts) {
  const bool of_user = parts.size() == 1 && parts.front().kind == &users;
  std::vector<std::string> strange;
  std::size_t logins = 0;
  bool deletes = false;
  for (const auto& [key, value] : changes) {
    deletes = deletes || !value;
    const bool is_login = of_user && std::ranges::find(mechanisms, key) != std::end(mechanisms);
    logins += is_login;
    if (!is_login && std::ranges::find(quota_keys, key) == std::end(quota_keys)) {
      strange.push_back(key);
    }
  }
  if (!strange.empty()) {
    return fmt::format(
        "Only quota {}configs can be {} for '{}' using --bootstrap-server. Unexpected config "
        "names: {}",
        of_user ? "and SCRAM credential " : "", deletes ? "deleted" : "added",
        parts.front().kind->plural, fmt::join(strange, ","));
  }
  if (logins == 0 || logins == changes.size()) return "";
  return "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using "
         "--bootstrap-server.";
}

Task<Result<>> alter_quota(AccessAdmin& admin, client::Configs changes, std::vector<Part> parts) {
  ClientQuota change;
  for (const Part& part : parts) change.entity[part.kind->type] = part.name;
  const auto quotas = co_await admin.quotas();
  if (!quotas) co_return invalid(exception_text(quotas.error().code));
  const auto now = std::ranges::find(*quotas, change.entity, &ClientQuota::entity);
  for (const auto& [key, value] : changes) {
    if (!value) {
      if (now == quotas->end() || !now->limits.contains(key)) {
        co_return invalid("Invalid config(s): " + key);
      }
      change.limits[key] = std::nullopt;
      continue;
    }
    const auto limit = text::number<double>(*value);
    if (!limit) {
      co_return invalid(
          fmt::format("Cannot parse quota configuration value for {}: {}", key, *value));
    }
    change.limits[key] = limit;
  }
  const auto result = co_await admin.alter_quota(std::move(change));
  if (!result) co_return invalid(exception_text(result.error().code));
  if (result->error != ErrorCode::none) {
    co_return invalid(exception_text(result->error, result->message));
  }
  co_return Result<>{};
}

/// "[iterations=8192,]password=...", where the password may have commas. -1 selects the default
/// count.
Result<std::string> read_login(std::string_view text, client::ScramUser& user) {
  constexpr std::int32_t usual = 4096;
  user.iterations = usual;
  constexpr std::string_view iterations = "iterations=", password = "password=";
  if (text.starts_with(iterations)) {
    const auto comma = text.find(',');
    const auto count =
        text::number<std::int32_t>(text.substr(iterations.size(), comma - iterations.size()));
    if (!count || comma == std::string_view::npos) return invalid("Invalid credential property");
    if (*count != -1) user.iterations = *count;
    text.remove_prefix(comma + 1);
  }
  if (!text.starts_with(password)) return invalid("A SCRAM credential needs password=...");
  return std::string(text.substr(password.size()));
}

Task<Result<>> alter_logins(AccessAdmin& admin, client::Configs changes, std::string name) {
  for (const auto& [key, value] : changes) {
    client::ScramUser user{.name = name,
                           .mechanism = static_cast<std::int8_t>(key == mechanisms[1] ? 1 : 2)};
    Result<client::Answered> result;
    if (value) {
      CO_TRY(auto password, read_login(*value, user));
      result = co_await admin.set_password(user, {std::move(password)});
    } else {
      result = co_await admin.remove_password(user);
    }
    if (!result) co_return invalid(exception_text(result.error().code));
    if (result->error != ErrorCode::none) {
      co_return invalid(exception_text(result->error, result->message));
    }
  }
  co_return Result<>{};
}

Task<Result<>> alter(Session& session, AccessAdmin& admin, Given given, std::vector<Part> parts) {
  CO_TRY(auto changes, co_await requested_changes(session, given));
  if (std::string wrong = check_keys(changes, parts); !wrong.empty()) co_return invalid(wrong);
  const bool of_logins = !changes.empty() && is_mechanism(changes.begin()->first);
  const Part first = parts.front();
  if (of_logins && !first.name) co_return invalid("A SCRAM credential needs the name of its user");
  const Result<> done = of_logins
                            ? co_await alter_logins(admin, std::move(changes), required(first.name))
                            : co_await alter_quota(admin, std::move(changes), std::move(parts));
  if (!done) co_return done;
  if (first.is_default) {
    say("Completed updating default config for {} in the cluster.\n", first.kind->plural);
  } else {
    say("Completed updating config for {} {}.\n", first.kind->singular, required(first.name));
  }
  co_return done;
}

}  // namespace

bool is_about_clients(const Given& given) { return !parts_of(given).empty(); }

std::string check_client_configs(const Given& given) {
  const std::vector<Part> parts = parts_of(given);
  const bool of_address =
      std::ranges::any_of(parts, [](const Part& part) { return part.kind == &addresses; });
  const std::size_t types = given.texts("entity-type").size();
  if (parts.size() > 2 || types > parts.size() || (of_address && parts.size() > 1)) {
    return "Only 'users' and 'clients' entity types may be specified together";
  }
  if (!given.has("alter")) return "";
  if (!std::ranges::all_of(parts, &Part::is_one)) {
    return "An entity-name or default entity must be specified with --alter of users, clients, "
           "brokers or ips";
  }
  if (!given.has("add-config") && !given.has("add-config-file") && !given.has("delete-config")) {
    return "At least one of --add-config, --add-config-file, or --delete-config must be specified "
           "with --alter";
  }
  return "";
}

Task<int> run_client_configs_tool(Session& session, client::Admin& admin, Given given) {
  AccessAdmin access(session.shard, session.network, admin.cluster().options());
  const std::vector<Part> parts = parts_of(given);
  const Result<> done = given.has("alter") ? co_await alter(session, access, given, parts)
                                           : co_await describe(access, parts);
  co_await access.stop();
  co_return done ? 0 : configs_failed(done.error().message());
}

}  // namespace cairn::cli::kafka
