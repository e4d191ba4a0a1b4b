// SPDX-License-Identifier: Apache-2.0
// cairn user list|set|remove: the users that authenticate with SCRAM or PLAIN.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/text_encoding.hpp>
#include <cairn/client/access_admin.hpp>
#include <cairn/config/status_keys.hpp>

#include "cluster/node_status.hpp"
#include "core/output.hpp"
#include "core/program.hpp"
#include "principal_names.hpp"

namespace cairn::cli {

namespace {

using client::AccessAdmin;
using client::ScramUser;
using runtime::Task;

constexpr std::string_view mechanisms[] = {"", "SCRAM-SHA-256", "SCRAM-SHA-512"};
constexpr std::int32_t usual_iterations = 4096;

struct UserArguments {
  std::string name;
  std::string mechanism;  // empty: all that the user has
};

ScramUser user_of(std::string name, std::string_view mechanism) {
  return {.name = std::move(name),
          .mechanism = static_cast<std::int8_t>(mechanism == mechanisms[1] ? 1 : 2),
          .iterations = usual_iterations};
}

/// Reads the first line of standard input. An argument would be visible in the process list.
Task<Result<std::string>> read_password(Session& session) {
  session.input.hide_typing();
  if (session.input.is_terminal()) fmt::print(stderr, "password: ");
  std::string bytes;
  Bytes some(1024);
  while (!bytes.contains('\n') || text_start(bytes).encoding != TextEncoding::utf8) {
    const auto read = co_await session.input.read_some(some);
    if (!read)
      co_return invalid(fmt::format("cannot read the password: {}", read.error().message()));
    if (*read == 0) break;
    bytes += as_text(BytesView(some).first(*read));
  }
  auto text = decode_text(bytes);
  if (!text)
    co_return invalid(
        fmt::format("cannot read the password from standard input: {}", text.error().message()));
  text->erase(std::min(text->find('\n'), text->size()));
  if (text->ends_with('\r')) text->pop_back();
  if (text->empty()) co_return invalid("no password was given on standard input");
  co_return text;
}

/// The listeners on which each user and mechanism has a password in some broker's configuration.
using ConfiguredUsers = std::map<std::pair<std::string, std::string>, std::set<std::string>>;

Task<ConfiguredUsers> configured_users(Session& session, Globals globals) {
  client::Admin admin(session.shard, session.network, globals.client_options());
  const auto cluster = co_await admin.describe_cluster();
  co_await admin.stop();
  ConfiguredUsers users;
  const auto warn = [](std::string_view of, const Error& error) {
    fmt::print(stderr, "cairn: cannot list the users in the configuration of {}: {}\n", of,
               error.message());
  };
  if (!cluster) {
    warn("the brokers", cluster.error());
    co_return users;
  }
  const NodeStatus status = co_await query_node_status(session, globals.client_options(),
                                                       cluster->brokers, config::status_users_key);
  for (const auto& [id, items] : status) {
    if (!items) warn(fmt::format("broker {}", id), items.error());
    for (const std::string& item : items.value_or(std::vector<std::string>{})) {
      const auto first = item.find(' ');
      const auto second = item.find(' ', first + 1);
      users[{item.substr(second + 1), item.substr(first + 1, second - first - 1)}].insert(
          item.substr(0, first));
    }
  }
  co_return users;
}

Task<int> list_users(Session& session, Globals globals, UserArguments /*arguments*/,
                     AccessAdmin& admin) {
  const auto users = co_await admin.users();
  if (!users) co_return report(globals, "list the users", users.error());
  Table table({"USER", "MECHANISM", ">ITERATIONS", "SOURCE"});
  for (const ScramUser& user : *users) {
    table.add({user.name, std::string(mechanisms[user.mechanism == 1 ? 1 : 2]),
               fmt::to_string(user.iterations), "metadata"});
  }
  const ConfiguredUsers configured = co_await configured_users(session, globals);
  for (const auto& [login, listeners] : configured) {
    table.add({login.first, login.second, "0",
               fmt::format("configuration of listener {}", fmt::join(listeners, ", "))});
  }
  Printer out(globals.json ? table.json() + '\n' : table.text());
  co_return 0;
}

/// Returns 0 on success. Otherwise prints the error and returns the exit code.
int failure_of(const Globals& globals, const std::string& doing,
               const Result<client::Answered>& result) {
  if (!result) return report(globals, doing, result.error());
  return result->error == ErrorCode::none ? 0 : report(doing, result->error, result->message);
}

/// Without --mechanism, the old password must not remain valid for the other mechanism.
Task<std::vector<std::string_view>> mechanisms_to_set(AccessAdmin& admin, std::string name,
                                                      std::string given) {
  std::vector<std::string_view> chosen = {given == mechanisms[1] ? mechanisms[1] : mechanisms[2]};
  if (!given.empty()) co_return chosen;
  const auto users = co_await admin.users();
  const auto has_other = [&](const ScramUser& one) {
    return one.name == name && one.mechanism == 1;
  };
  if (users && std::ranges::any_of(*users, has_other)) chosen.push_back(mechanisms[1]);
  co_return chosen;
}

Task<int> set_user(Session& session, Globals globals, UserArguments arguments, AccessAdmin& admin) {
  const auto password = co_await read_password(session);
  if (!password) co_return refuse(password.error().message());
  const std::string name = bare_user_name(arguments.name);
  const auto chosen = co_await mechanisms_to_set(admin, name, arguments.mechanism);
  int failure = 0;
  for (const std::string_view mechanism : chosen) {
    const auto result = co_await admin.set_password(user_of(name, mechanism), {*password});
    failure = failure_of(globals, "set the password of " + name, result);
    if (failure != 0) break;
    say("{} can now authenticate with {}\n", name, mechanism);
  }
  co_return failure;
}

/// The response to the first removal that failed; RESOURCE_NOT_FOUND if there was nothing to
/// remove.
Task<Result<client::Answered>> remove_credentials(AccessAdmin& admin, UserArguments arguments) {
  // An earlier release stored "User:alice" as it was typed.
  const std::set<std::string> names = {arguments.name, bare_user_name(arguments.name)};
  Result<client::Answered> outcome;
  bool removed = false;
  for (const std::string& name : names) {
    for (const std::string_view mechanism : {mechanisms[1], mechanisms[2]}) {
      if (!arguments.mechanism.empty() && arguments.mechanism != mechanism) continue;
      outcome = co_await admin.remove_password(user_of(name, mechanism));
      if (outcome && outcome->error == ErrorCode::resource_not_found) continue;
      if (!outcome || outcome->error != ErrorCode::none) co_return outcome;
      say("{} can no longer authenticate with {}\n", name, mechanism);
      removed = true;
    }
  }
  if (removed) outcome->error = ErrorCode::none;
  co_return outcome;
}

Task<int> remove_user(Session& session, Globals globals, UserArguments arguments,
                      AccessAdmin& admin) {
  const std::string name = bare_user_name(arguments.name);
  // Query this first, because administrators may remove themselves.
  const ConfiguredUsers configured = co_await configured_users(session, globals);
  const auto outcome = co_await remove_credentials(admin, arguments);
  int left = 0;
  for (const auto& [login, listeners] : configured) {
    const bool is_meant = arguments.mechanism.empty() || arguments.mechanism == login.second;
    if (login.first != name || !is_meant) continue;
    fmt::print(stderr,
               "cairn: {} can still authenticate with {} on listener {}: remove its password from "
               "the brokers' sasl.jaas.config\n",
               name, login.second, fmt::join(listeners, ", "));
    left = 1;
  }
  if (left != 0 && outcome && outcome->error == ErrorCode::resource_not_found) co_return left;
  co_return std::max(left, failure_of(globals, "remove user " + name, outcome));
}

}  // namespace

void add_user(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<UserArguments>();
  auto* user = add_command(app, "user",
                           "List, create and remove users that authenticate with SCRAM or PLAIN",
                           "cairn user list");
  user->require_subcommand(1);
  auto* list = add_command(
      *user, "list", "List users with their SASL mechanisms and where their credentials are stored",
      "cairn user list");
  add_json(*list, program);
  choose(*list, program, arguments, list_users);
  const auto about_one = [&](CLI::App* command, Action<UserArguments, AccessAdmin> action) {
    command->add_option("NAME", arguments->name, "User name")->required();
    command
        ->add_option("--mechanism", arguments->mechanism,
                     "Change only the credential for this mechanism; default: all of the user's "
                     "credentials, and SCRAM-SHA-512 for a new user")
        ->check(CLI::IsMember({"SCRAM-SHA-256", "SCRAM-SHA-512"}));
    choose(*command, program, arguments, action);
  };
  about_one(
      add_command(*user, "set",
                  "Create a user or change its password; the password is read from standard input",
                  "cairn user set alice < password-file"),
      set_user);
  about_one(add_command(*user, "remove", "Remove a user's credentials and close its connections",
                        "cairn user remove alice"),
            remove_user);
}

}  // namespace cairn::cli
