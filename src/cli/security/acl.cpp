// SPDX-License-Identifier: Apache-2.0
// cairn acl list|allow|deny|remove|explain
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/ip_address.hpp>
#include <cairn/base/required.hpp>
#include <cairn/client/access_admin.hpp>
#include <cairn/metadata/authorizer.hpp>
#include <cairn/metadata/replay.hpp>

#include "core/output.hpp"
#include "core/program.hpp"
#include "principal_names.hpp"

namespace cairn::cli {

namespace {

using client::AccessAdmin;
using client::AccessRule;
using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclPermission;
using metadata::AclResource;
using runtime::Task;

struct AclArguments {
  std::string topic, group, transactional_id;
  std::string user;  // the owner of the delegation tokens that the ACL covers
  bool cluster = false;
  bool prefix = false;
  std::string principal;
  std::string host;
  std::vector<std::string> operations;
};

std::optional<AclOperation> operation_named(const std::string& text) {
  const auto same = [&](AclOperation operation) {
    return CLI::detail::to_lower(std::string(to_string(operation))) == CLI::detail::to_lower(text);
  };
  for (int number = 2; number <= static_cast<int>(AclOperation::two_phase_commit); ++number) {
    if (same(AclOperation(number))) return AclOperation(number);
  }
  return std::nullopt;
}

std::string check_operation(const std::string& text) {
  return operation_named(text)
             ? ""
             : "expected Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, "
               "AlterConfigs, ClusterAction, IdempotentWrite, CreateTokens, DescribeTokens, "
               "TwoPhaseCommit or All, found " +
                   text;
}

/// Adds the "User:" prefix, which users often omit.
std::string principal_of(const std::string& text) {
  const std::string name = bare_user_name(text);
  return name.contains(':') && name == text ? text : "User:" + name;
}

/// The authorizer compares addresses, and never looks a name up.
void warn_of_host_name(const std::string& host) {
  if (host.empty() || host == "*" || AddressRange::parse(host)) return;
  fmt::print(stderr,
             "cairn: warning: --host {} is not an IP address, so this ACL matches no client; use "
             "an address or a CIDR range, such as 127.0.0.1 or 10.0.0.0/8\n",
             host);
}

/// Without a resource option, the rule matches all resources.
AccessRule rule_of(const AclArguments& arguments) {
  AccessRule rule;
  const auto choose = [&](AclResource type, std::string_view name) {
    rule.resource_type = static_cast<std::int8_t>(type);
    rule.name = name;
  };
  if (!arguments.topic.empty()) choose(AclResource::topic, arguments.topic);
  if (!arguments.group.empty()) choose(AclResource::group, arguments.group);
  if (!arguments.transactional_id.empty()) {
    choose(AclResource::transactional_id, arguments.transactional_id);
  }
  const std::string user = principal_of(arguments.user);
  if (!arguments.user.empty()) choose(AclResource::user, user);
  if (arguments.cluster) choose(AclResource::cluster, metadata::the_cluster);
  if (rule.name) {
    rule.pattern =
        static_cast<std::int8_t>(arguments.prefix ? AclPattern::prefixed : AclPattern::literal);
  }
  if (!arguments.principal.empty()) rule.principal = principal_of(arguments.principal);
  if (!arguments.host.empty()) rule.host = arguments.host;
  return rule;
}

/// One rule for each given operation, or a single rule that matches any operation.
std::vector<AccessRule> rules_of(const AclArguments& arguments, AclPermission permission) {
  std::vector<AccessRule> rules;
  AccessRule rule = rule_of(arguments);
  rule.permission = static_cast<std::int8_t>(permission);
  for (const std::string& text : arguments.operations) {
    rule.operation = static_cast<std::int8_t>(required(operation_named(text)));
    rules.push_back(rule);
  }
  if (rules.empty()) rules.push_back(rule);
  return rules;
}

Task<int> list_rules(Session& /*session*/, Globals globals, AclArguments arguments,
                     AccessAdmin& admin) {
  AccessRule filter = rule_of(arguments);
  if (filter.name) filter.pattern = static_cast<std::int8_t>(AclPattern::match);
  auto rules = co_await admin.rules(std::move(filter));
  if (!rules) co_return report(globals, "list the ACLs", rules.error());
  std::erase_if(*rules, [&arguments](const AccessRule& rule) {
    const auto operation = AclOperation(rule.operation);
    if (arguments.operations.empty() || operation == AclOperation::all) return false;
    return std::ranges::count(arguments.operations, operation, operation_named) == 0;
  });
  Table table({"PERMISSION", "PRINCIPAL", "HOST", "OPERATION", "RESOURCE", "PATTERN", "NAME"});
  for (const AccessRule& rule : *rules) {
    table.add({AclPermission(rule.permission) == AclPermission::allow ? "allow" : "deny",
               rule.principal.value_or(""), rule.host.value_or(""),
               std::string(to_string(AclOperation(rule.operation))),
               std::string(to_string(AclResource(rule.resource_type))),
               AclPattern(rule.pattern) == AclPattern::prefixed ? "prefix" : "name",
               rule.name.value_or("")});
  }
  Printer out(globals.json ? table.json() + '\n' : table.text());
  co_return 0;
}

Task<int> add_rules(Globals globals, AclArguments arguments, AclPermission permission,
                    AccessAdmin& admin) {
  warn_of_host_name(arguments.host);
  const auto results = co_await admin.add_rules(rules_of(arguments, permission));
  const std::string doing = "add the ACL";
  if (!results) co_return report(globals, doing, results.error());
  for (const client::Answered& result : *results) {
    if (result.error != ErrorCode::none) co_return report(doing, result.error, result.message);
  }
  say("added ACL: {} {} {}\n", principal_of(arguments.principal),
      permission == AclPermission::allow ? "is allowed" : "is denied",
      fmt::format("{}", fmt::join(arguments.operations, ", ")));
  co_return 0;
}

Task<int> allow(Session& /*session*/, Globals globals, AclArguments arguments, AccessAdmin& admin) {
  return add_rules(std::move(globals), std::move(arguments), AclPermission::allow, admin);
}
Task<int> deny(Session& /*session*/, Globals globals, AclArguments arguments, AccessAdmin& admin) {
  return add_rules(std::move(globals), std::move(arguments), AclPermission::deny, admin);
}

Task<int> remove_rules(Session& /*session*/, Globals globals, AclArguments arguments,
                       AccessAdmin& admin) {
  std::size_t removed = 0;
  std::vector<AccessRule> filters = rules_of(arguments, AclPermission::any);
  if (arguments.principal.contains(':') &&
      principal_of(arguments.principal) != arguments.principal) {
    for (AccessRule as_typed : rules_of(arguments, AclPermission::any)) {  // stored by other tools
      as_typed.principal = arguments.principal;
      filters.push_back(std::move(as_typed));
    }
  }
  for (const AccessRule& rule : filters) {
    const auto count = co_await admin.remove_rules(rule);
    if (!count) co_return report(globals, "remove the ACLs", count.error());
    removed += *count;
  }
  say("removed {} ACLs\n", removed);
  co_return 0;
}

/// Builds the metadata image that a broker with these ACLs would have.
metadata::Image image_with(const std::vector<AccessRule>& rules, Random& random) {
  metadata::Image image;
  for (const AccessRule& rule : rules) {
    protocol::AccessControlEntryRecord record;
    record.id = Uuid::random(random);
    record.resource_type = rule.resource_type;
    record.resource_name = rule.name.value_or("");
    record.pattern_type = rule.pattern;
    record.principal = rule.principal.value_or("");
    record.host = rule.host.value_or("");
    record.operation = rule.operation;
    record.permission_type = rule.permission;
    static_cast<void>(metadata::apply(image, {record}));  // cannot fail with a unique ID
  }
  return image;
}

Task<int> explain(Session& session, Globals globals, AclArguments arguments, AccessAdmin& admin) {
  const auto rules = co_await admin.rules({});
  if (!rules) co_return report(globals, "read the ACLs", rules.error());
  const metadata::Image image = image_with(*rules, session.shard.random());
  const AccessRule requested = rule_of(arguments);
  const std::string host = arguments.host.empty() ? "any host" : arguments.host;
  const metadata::AclCaller caller{.principal = required(requested.principal), .host = host};
  config::AuthorizerConfig authorizer;
  authorizer.enabled = true;
  bool all = true;
  Printer out;
  for (const std::string& text : arguments.operations) {
    const AclOperation operation = required(operation_named(text));
    const auto type = AclResource(requested.resource_type);
    const auto verdict =
        metadata::judge(authorizer, image, caller, operation, type, required(requested.name));
    all = all && verdict.allowed;
    out.line(metadata::explain(verdict, caller, operation, type, required(requested.name)));
  }
  if (!all) {
    out.line(
        "(principals in the brokers' super.users are authorized regardless of ACLs; with "
        "allow.everyone.if.no.acl.found, so is any access to a resource without ACLs)");
  }
  const auto names_host = [](const AccessRule& rule) { return rule.host != "*"; };
  if (!AddressRange::parse(host) && std::ranges::any_of(*rules, names_host)) {
    fmt::print(stderr,
               "cairn: warning: ACLs for certain hosts were not applied; give --host the "
               "client's IP address\n");
  }
  co_return all ? 0 : 1;
}

int resource_count(const AclArguments& arguments) {
  return !arguments.topic.empty() + !arguments.group.empty() + !arguments.transactional_id.empty() +
         !arguments.user.empty() + arguments.cluster;
}

void check_selection(const AclArguments& arguments) {
  if (resource_count(arguments) > 1) {
    throw CLI::ValidationError(
        "specify at most one of --topic, --group, --transactional-id, --user and --cluster");
  }
  if (arguments.prefix && resource_count(arguments) == 0)
    throw CLI::ValidationError("--prefix", "requires a resource option, such as --topic");
}

void check_whole(const AclArguments& arguments) {
  if (resource_count(arguments) != 1) {
    throw CLI::ValidationError(
        "specify exactly one of --topic, --group, --transactional-id, --user and --cluster");
  }
  if (arguments.principal.empty()) throw CLI::RequiredError("--principal");
  if (arguments.operations.empty()) throw CLI::RequiredError("--operation");
}

}  // namespace

void add_acl(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<AclArguments>();
  auto* acl = add_command(app, "acl", "List, add, remove and explain ACLs",
                          "cairn acl allow --principal alice --operation Read --topic orders");
  acl->require_subcommand(1);
  const auto add = [&](const std::string& name, const std::string& what, const std::string& example,
                       Action<AclArguments, AccessAdmin> action,
                       std::function<void(const AclArguments&)> check) {
    auto* command = add_command(*acl, name, what, example);
    command->add_option("--topic", arguments->topic, "Resource: this topic; * means all topics");
    command->add_option("--group", arguments->group, "Resource: this consumer group");
    command->add_option("--transactional-id", arguments->transactional_id,
                        "Resource: this transactional ID");
    command->add_option(
        "--user", arguments->user,
        "Resource: this user's delegation tokens (operations CreateTokens and DescribeTokens)");
    command->add_flag("--cluster", arguments->cluster, "Resource: the cluster");
    command->add_flag("--prefix", arguments->prefix,
                      "Treat the resource name as a prefix; default: a literal name");
    command->add_option("--principal", arguments->principal,
                        "Principal, such as alice or User:alice; User:* means all users");
    command->add_option("--host", arguments->host,
                        "Client IP address or CIDR range, such as 10.0.0.0/8; default: any host");
    command
        ->add_option("--operation", arguments->operations,
                     "Operation, such as Read, Write, Describe or All; repeatable")
        ->check(check_operation);
    choose(*command, program, arguments, action, std::move(check));
    return command;
  };
  auto* list = add(
      "list", "List ACLs; for a named resource, also the wildcard and prefixed ACLs that match it",
      "cairn acl list --topic orders", list_rules, check_selection);
  add_json(*list, program);
  add("allow", "Add ACLs that allow a principal to perform operations on a resource",
      "cairn acl allow --principal alice --operation Read --operation Write --topic orders", allow,
      check_whole);
  add("deny", "Add ACLs that deny a principal operations on a resource; deny overrides allow",
      "cairn acl deny --principal bob --operation All --topic secrets --prefix", deny, check_whole);
  add("remove", "Remove the ACLs that match the given options",
      "cairn acl remove --principal alice --topic orders", remove_rules,
      [](const AclArguments& given) {
        check_selection(given);
        if (given.principal.empty() && !rule_of(given).name) {
          throw CLI::ValidationError(
              "specify the ACLs to remove with --principal or a resource option, such as --topic");
        }
      });
  add("explain",
      "Show whether a principal is authorized for an operation, and which ACL decides; exit code 1 "
      "if it is denied",
      "cairn acl explain --principal alice --operation Write --topic orders", explain, check_whole);
}

}  // namespace cairn::cli
