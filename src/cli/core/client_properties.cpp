// SPDX-License-Identifier: Apache-2.0
#include "client_properties.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/text.hpp>

#include "cluster_choice.hpp"
#include "kafka/clients.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

enum class Client : std::uint8_t { any, producer, consumer, none };

struct PropertyRule {
  std::string_view key;
  Client client;
  const char* option = nullptr;  // sets the same
};

/// A file is often that of an application. Its group.id or transactional.id would make the command
/// commit for that application or fence it, so only options set those.
constexpr PropertyRule property_rules[] = {
    {"client.id", Client::any},
    {"default.api.timeout.ms", Client::any, "--timeout"},
    {"metadata.max.age.ms", Client::any},
    {"request.timeout.ms", Client::any},
    {"retry.backoff.max.ms", Client::any},
    {"retry.backoff.ms", Client::any},
    {"acks", Client::producer, "--acks"},
    {"batch.size", Client::producer, "--batch-size"},
    {"buffer.memory", Client::producer},
    {"compression.type", Client::producer, "--compression"},
    {"delivery.timeout.ms", Client::producer},
    {"transaction.timeout.ms", Client::producer},
    {"enable.idempotence", Client::producer, "--no-idempotence"},
    {"linger.ms", Client::producer, "--linger"},
    {"max.block.ms", Client::producer},
    {"max.in.flight.requests.per.connection", Client::producer},
    {"max.request.size", Client::producer, "--max-request-size"},
    {"check.crcs", Client::consumer},
    {"client.rack", Client::consumer},
    {"fetch.max.bytes", Client::consumer},
    {"fetch.max.wait.ms", Client::consumer},
    {"fetch.min.bytes", Client::consumer},
    {"heartbeat.interval.ms", Client::consumer},
    {"isolation.level", Client::consumer, "--isolation"},
    {"max.partition.fetch.bytes", Client::consumer},
    {"max.poll.interval.ms", Client::consumer},
    {"max.poll.records", Client::consumer},
    {"session.timeout.ms", Client::consumer, "--session-timeout"},
    {"auto.offset.reset", Client::none, "--offset"},
    {"enable.auto.commit", Client::none, "--commit"},
    {"group.id", Client::none, "--group"},
    {"group.instance.id", Client::none, "--instance-id"},
    {"group.protocol", Client::none, "--group-protocol"},
    {"partition.assignment.strategy", Client::none, "--assignor"},
    {"partitioner.class", Client::none, "--partitioner"},
    {"schema.registry.url", Client::none, "--schema-registry"},
    {"transactional.id", Client::none, "--transactional-id"},
};

/// The command that was given, with the commands above it.
class GivenCommand {
 public:
  explicit GivenCommand(const CLI::App& app) : levels_{&app} {
    while (!levels_.back()->get_subcommands().empty()) {
      levels_.push_back(levels_.back()->get_subcommands().front());
    }
  }

  const CLI::Option* option(const char* name) const {
    for (const CLI::App* level : levels_) {
      const CLI::Option* found = name == nullptr ? nullptr : level->get_option_no_throw(name);
      if (found != nullptr) return found;
    }
    return nullptr;
  }
  bool has(const char* name) const { return option(name) != nullptr && option(name)->count() > 0; }

  bool uses(Client client) const {
    const std::string& name = levels_.back()->get_name();
    if (client == Client::any) return true;
    if (client == Client::producer) return name == "produce" || name == "latency";
    return client == Client::consumer && (name == "consume" || name == "latency") &&
           !has("--share");
  }

 private:
  std::vector<const CLI::App*> levels_;
};

/// Removes the properties that have no effect, and returns their names, each with its reason.
std::vector<std::string> take_unused(kafka::Properties& properties, const GivenCommand& command,
                                     const std::function<bool(const std::string&)>& is_reported) {
  std::vector<std::string> unused;
  std::erase_if(properties, [&](const auto& property) {
    const std::string& key = property.first;
    const auto* rule = std::ranges::find(property_rules, key, &PropertyRule::key);
    const bool is_known = rule != std::end(property_rules);
    const char* option = is_known ? rule->option : nullptr;
    if (is_known && command.uses(rule->client) && !command.has(option)) return false;
    const bool has_option = command.option(option) != nullptr && !command.has("--share");
    if (!is_reported(key) && (!has_option || command.has(option))) return true;
    const std::string_view reason = command.has(option) ? "overridden by" : "use";
    unused.push_back(has_option ? fmt::format("{} ({} {})", key, reason, option)
                                : fmt::format("{:?}", key));
    return true;
  });
  return unused;
}

/// Confluent's clients read the credentials with or without the prefix. The kind of credentials
/// follows from the keys that are set, so the keys that name it are dropped.
kafka::Properties take_registry_properties(kafka::Properties& properties) {
  constexpr std::string_view prefix = "schema.registry.";
  kafka::Properties taken;
  std::erase_if(properties, [&](const auto& property) {
    const std::string& key = property.first;
    const std::string name = key.substr(key.starts_with(prefix) ? prefix.size() : 0);
    const bool is_credential = name.starts_with("basic.auth.") || name.starts_with("bearer.auth.");
    if (name == "url" || (name == key && !is_credential)) return false;
    if (!name.ends_with(".auth.credentials.source")) taken[name] = property.second;
    return true;
  });
  return taken;
}

Task<Result<std::string>> cluster_id_at(Session& session, Globals globals, std::string bootstrap) {
  constexpr double longest_wait_seconds = 3;
  globals.bootstrap = std::move(bootstrap);
  globals.timeout_seconds = std::min(globals.timeout_seconds, longest_wait_seconds);
  client::Cluster cluster(session.shard, session.network, globals.client_options());
  const Result<> refreshed = co_await cluster.refresh(cluster.api_deadline());
  std::string id = cluster.metadata().cluster_id();
  co_await cluster.stop();
  CO_TRY(refreshed);
  co_return id;
}

/// Two addresses can belong to one cluster, as those of two listeners do.
Task<bool> is_same_cluster(Session& session, const Globals& globals, std::string other) {
  const auto theirs = *client::parse_bootstrap(other);
  const auto is_theirs = [&](const auto& address) {
    return std::ranges::count(theirs, address) > 0;
  };
  if (std::ranges::any_of(globals.client_options().bootstrap, is_theirs)) co_return true;
  const Result<std::string> own = co_await cluster_id_at(session, globals, globals.bootstrap);
  const Result<std::string> id = co_await cluster_id_at(session, globals, std::move(other));
  co_return (own && id && *own == *id);
}

/// The command line decides. Between the file and the environment, neither takes precedence.
Task<Result<>> choose_bootstrap(Session& session, Globals& globals, std::string servers,
                                std::vector<std::string>& unused) {
  const bool is_on_command_line =
      kafka::read_properties(globals.more_properties).contains("bootstrap.servers");
  if (globals.has_bootstrap_option) {
    const bool differs = servers != globals.bootstrap;
    if (differs) unused.emplace_back("bootstrap.servers (overridden by --bootstrap)");
    co_return Result<>{};
  }
  if (const auto parsed = client::parse_bootstrap(servers); !parsed) {
    co_return invalid(fmt::format("bootstrap.servers: {}", parsed.error().why));
  }
  if (is_on_command_line || !globals.has_bootstrap_variable) {
    globals.bootstrap = std::move(servers);
    co_return Result<>{};
  }
  if (co_await is_same_cluster(session, globals, servers)) co_return Result<>{};
  co_return invalid(fmt::format(
      "bootstrap.servers is {}, but CAIRN_BOOTSTRAP is {}, and they do not respond as one cluster; "
      "choose with --bootstrap",
      servers, globals.bootstrap));
}

Task<Result<>> apply_properties(Session& session, const GivenCommand& command, Globals& globals,
                                kafka::Properties properties) {
  if (command.has("--schema-registry"))
    globals.registry_properties = take_registry_properties(properties);
  CO_TRY(globals.security, co_await kafka::take_security(session, properties));
  auto servers = properties.extract("bootstrap.servers");
  // A profile serves all commands, and was checked when it was saved.
  const kafka::Properties typed = kafka::read_properties(globals.more_properties);
  std::vector<std::string> unused = take_unused(properties, command, [&](const std::string& key) {
    return globals.profile.empty() || typed.contains(key);
  });
  client::ClientOptions options = globals.client_options();
  CO_TRY(options, kafka::tuned_options(properties, std::move(options)));
  if (properties.erase("default.api.timeout.ms") > 0) {
    globals.timeout_seconds = to_seconds(options.api_timeout);
    globals.has_timeout = true;
  }
  globals.properties = std::move(properties);
  if (servers) {
    CO_TRY(co_await choose_bootstrap(session, globals, servers.mapped(), unused));
  }
  if (!unused.empty()) {
    fmt::print(stderr, "cairn: warning: these client properties have no effect here: {}\n",
               fmt::join(unused, ", "));
  }
  co_return Result<>{};
}

/// Properties files have no quoting, unlike shells and YAML.
std::string hint_at_quotes(const kafka::Properties& properties) {
  for (const auto& [key, whole] : properties) {
    const std::string_view value = text::trim(whole);
    if (value.size() > 1 && value.front() == value.back() &&
        std::string_view("\"'").contains(value.front()))
      return fmt::format("; the quotes around the value of {} are part of it: remove them", key);
  }
  return "";
}

}  // namespace

Task<Result<>> load_client_properties(Session& session, const CLI::App& app, Globals& globals) {
  CO_TRY(co_await choose_profile(session, globals));
  const std::string& file = globals.client_properties;
  const std::string option = globals.profile.empty() ? "--command-config" : "profile";
  kafka::Properties over = kafka::read_properties(globals.more_properties);
  auto properties = co_await kafka::load_properties(session, file, std::move(over));
  if (!properties) co_return invalid(fmt::format("{}: {}", option, properties.error().message()));
  const bool has_address = globals.has_bootstrap_option || globals.has_bootstrap_variable ||
                           properties->contains("bootstrap.servers");
  if (!has_address && !globals.profile.empty())
    co_return invalid(fmt::format("profile {} has no bootstrap.servers", file));
  if (!has_address) {
    CO_TRY(co_await choose_local_cluster(session, globals, *properties));
  }
  if (properties->empty()) co_return Result<>{};
  const GivenCommand command(app);
  const Result<> applied = co_await apply_properties(session, command, globals, *properties);
  if (applied) co_return applied;
  const std::string from = file.empty() ? "--command-property" : option + " " + file;
  co_return invalid(
      fmt::format("{}: {}{}", from, applied.error().message(), hint_at_quotes(*properties)));
}

Task<Result<std::vector<std::string>>> check_client_properties(Session& session,
                                                               kafka::Properties properties) {
  const std::string hint = hint_at_quotes(properties);
  take_registry_properties(properties);
  const auto security = co_await kafka::take_security(session, properties);
  if (!security) co_return invalid(security.error().message() + hint);
  const auto options = kafka::tuned_options(properties, {});
  if (!options) co_return invalid(options.error().message() + hint);
  std::vector<std::string> unused;
  for (const auto& [key, value] : properties) {
    const auto* rule = std::ranges::find(property_rules, key, &PropertyRule::key);
    if (key != "bootstrap.servers" &&
        (rule == std::end(property_rules) || rule->client == Client::none))
      unused.push_back(fmt::format("{:?}", key));
  }
  co_return unused;
}

}  // namespace cairn::cli
