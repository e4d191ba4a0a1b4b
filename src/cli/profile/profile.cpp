// SPDX-License-Identifier: Apache-2.0
// cairn profile set|list|describe|use|delete
#include <fmt/ranges.h>

#include "core/client_properties.hpp"
#include "core/output.hpp"
#include "core/profiles.hpp"
#include "core/program.hpp"

namespace cairn::cli {
namespace {

using runtime::Task;

struct ProfileArguments {
  std::string name;
  std::vector<std::string> removed;
  bool none = false;
};

int report_profile_error(const Error& error) {
  fmt::print(stderr, "cairn: {}\n", error.message());
  return 1;
}

std::string property_of(const kafka::Properties& properties, std::string_view key,
                        const char* absent) {
  const auto found = properties.find(key);
  return found == properties.end() ? absent : found->second;
}

/// Only values that are known to be harmless are printed.
bool may_show(std::string_view key) {
  constexpr std::string_view endings[] = {".servers", ".protocol",  ".mechanism", ".location",
                                          ".type",    ".algorithm", ".ms",        ".bytes",
                                          ".size",    ".level",     "client.id",  "acks"};
  return std::ranges::any_of(endings, [key](std::string_view end) { return key.ends_with(end); });
}

/// A password must not go to another cluster unnoticed.
void warn_of_kept_properties(const kafka::Properties& old, const kafka::Properties& given,
                             const std::vector<std::string>& removed) {
  const std::string before = property_of(old, "bootstrap.servers", "");
  if (property_of(given, "bootstrap.servers", before.c_str()) == before) return;
  std::vector<std::string> kept;
  for (const auto& [key, value] : old) {
    if (!given.contains(key) && std::ranges::count(removed, key) == 0)
      kept.push_back(printable(key));
  }
  if (kept.empty()) return;
  fmt::print(stderr,
             "cairn: warning: the profile keeps these properties for its new address: {}; remove "
             "them with --unset\n",
             fmt::join(kept, ", "));
}

/// The options of the command line, over the profile as it is. Variables are not copied.
Task<Result<kafka::Properties>> changed_profile(Session& session, const Globals& globals,
                                                const ProfileArguments& arguments) {
  kafka::Properties properties = kafka::read_properties(globals.more_properties);
  if (globals.has_bootstrap_option) properties["bootstrap.servers"] = globals.bootstrap;
  if (globals.has_properties_option) {
    CO_TRY(properties, co_await kafka::load_properties(session, globals.client_properties,
                                                       std::move(properties)));
  }
  // The profile is used from any working directory.
  for (auto& [key, value] : properties) {
    if (key.ends_with(".location") && !value.empty()) value = session.processes.absolute(value);
  }
  Profiles profiles(session);
  CO_TRY(const auto names, co_await profiles.names());
  if (std::ranges::count(names, arguments.name) > 0) {
    CO_TRY(auto old, co_await kafka::load_properties(session, profiles.file(arguments.name), {}));
    warn_of_kept_properties(old, properties, arguments.removed);
    properties.merge(old);
  }
  for (const std::string& key : arguments.removed) {
    if (properties.erase(key) == 0)
      co_return invalid(fmt::format("--unset: the profile has no property {}", printable(key)));
  }
  if (!properties.contains("bootstrap.servers"))
    co_return invalid("a profile needs the cluster's address: add --bootstrap HOST:PORT");
  const std::string& servers = properties["bootstrap.servers"];
  if (servers.starts_with('"') || servers.starts_with('\''))
    co_return invalid("bootstrap.servers: quotes would be part of a value; remove them");
  const auto addresses = client::parse_bootstrap(servers);
  if (!addresses) co_return invalid(fmt::format("bootstrap.servers: {}", addresses.error().why));
  co_return properties;
}

Task<int> set_profile(Session& session, Globals globals, ProfileArguments arguments) {
  const auto properties = co_await changed_profile(session, globals, arguments);
  if (!properties) co_return refuse(properties.error().message());
  const auto unused = co_await check_client_properties(session, *properties);
  if (!unused) co_return refuse(unused.error().message());
  Profiles profiles(session);
  const Result<> saved = co_await profiles.save(arguments.name, *properties);
  if (!saved) co_return report_profile_error(saved.error());
  if (!unused->empty()) {
    fmt::print(stderr, "cairn: warning: no command applies these client properties: {}\n",
               fmt::join(*unused, ", "));
  }
  say("saved profile {0} in {1}\nuse it with --profile {0}, or `cairn profile use {0}`\n",
      arguments.name, profiles.file(arguments.name));
  co_return 0;
}

void warn_of_overriding_variables(const Session& session) {
  for (const char* name : {"CAIRN_PROFILE", "CAIRN_BOOTSTRAP", "CAIRN_COMMAND_CONFIG"}) {
    if (variable_of(session, name).empty()) continue;
    fmt::print(stderr,
               "cairn: warning: {0} is set, and takes precedence over the current profile; run "
               "`unset {0}`\n",
               name);
  }
}

Task<int> list_profiles(Session& session, Globals globals, ProfileArguments /*arguments*/) {
  Profiles profiles(session);
  const auto names = co_await profiles.names();
  if (!names) co_return report_profile_error(names.error());
  const auto current = co_await profiles.current();
  if (!current) co_return report_profile_error(current.error());
  Table table({"PROFILE", "CURRENT", "BOOTSTRAP", "PROTOCOL"});
  Json json;
  json.begin_array();
  int code = 0;
  for (const std::string& name : *names) {
    const auto properties = co_await kafka::load_properties(session, profiles.file(name), {});
    if (!properties) code = report_profile_error(properties.error());
    if (!properties) continue;
    const std::string servers = property_of(*properties, "bootstrap.servers", "-");
    const std::string protocol = property_of(*properties, "security.protocol", "PLAINTEXT");
    table.add({name, name == *current ? "yes" : "no", printable(servers), printable(protocol)});
    json.begin_object().field("profile", name).field("current", name == *current);
    json.field("bootstrap", servers).field("protocol", protocol);
    json.field("file", profiles.file(name)).end_object();
  }
  const Printer out(globals.json ? json.end_array().text() + '\n' : table.text());
  if (!current->empty()) warn_of_overriding_variables(session);
  co_return code;
}

Task<int> describe_profile(Session& session, Globals globals, ProfileArguments arguments) {
  Profiles profiles(session);
  const auto file = co_await profiles.existing_file(arguments.name);
  if (!file) co_return report_profile_error(file.error());
  const auto properties = co_await kafka::load_properties(session, *file, {});
  if (!properties) co_return report_profile_error(properties.error());
  Table table({"KEY", "VALUE"});
  for (const auto& [key, value] : *properties)
    table.add({printable(key), may_show(key) ? printable(value) : "(hidden)"});
  const Printer out(globals.json ? table.json() + '\n' : table.text());
  co_return 0;
}

Task<int> use_profile(Session& session, Globals /*globals*/, ProfileArguments arguments) {
  Profiles profiles(session);
  if (!arguments.none) {
    const auto file = co_await profiles.existing_file(arguments.name);
    if (!file) co_return report_profile_error(file.error());
  }
  const Result<> chosen = co_await profiles.set_current(arguments.name);
  if (!chosen) co_return report_profile_error(chosen.error());
  say("the current profile is {}\n", arguments.none ? "unset" : arguments.name);
  if (!arguments.none) warn_of_overriding_variables(session);
  co_return 0;
}

Task<int> delete_profile(Session& session, Globals /*globals*/, ProfileArguments arguments) {
  Profiles profiles(session);
  const Result<> removed = co_await profiles.remove(arguments.name);
  if (!removed) co_return report_profile_error(removed.error());
  say("deleted profile {}\n", arguments.name);
  co_return 0;
}

}  // namespace

void add_profile(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ProfileArguments>();
  auto* profile = add_command(app, "profile", "Save clusters and their credentials under names",
                              "cairn profile set staging --bootstrap broker-1:9092");
  profile->require_subcommand(1);
  profile->callback([&program] { program.needs_cluster = false; });
  const auto name = [&](CLI::App* command) {
    return command->add_option("NAME", arguments->name, "Profile name")->check(check_profile_name);
  };

  auto* command = add_command(
      *profile, "set",
      "Create or change a profile, from --bootstrap, --command-config and --command-property",
      "cairn profile set prod --bootstrap broker-1:9093 --command-config client.properties");
  name(command)->required();
  command->add_option("--unset", arguments->removed, "Remove this property; repeatable");
  choose(*command, program, arguments, set_profile);

  command = add_command(*profile, "list", "List the profiles", "cairn profile list");
  add_json(*command, program);
  choose(*command, program, arguments, list_profiles);

  command = add_command(*profile, "describe", "Show the properties of a profile, without secrets",
                        "cairn profile describe prod");
  name(command)->required();
  add_json(*command, program);
  choose(*command, program, arguments, describe_profile);

  command = add_command(*profile, "use", "Choose the profile of commands that name no cluster",
                        "cairn profile use prod\n  cairn profile use --none");
  name(command);
  command->add_flag("--none", arguments->none, "Use no profile, and so the local cluster");
  choose(*command, program, arguments, use_profile, [](const ProfileArguments& given) {
    if (given.name.empty() != given.none) throw CLI::RequiredError("either NAME or --none");
  });

  command = add_command(*profile, "delete", "Delete a profile", "cairn profile delete prod");
  name(command)->required();
  choose(*command, program, arguments, delete_profile);
}

}  // namespace cairn::cli
