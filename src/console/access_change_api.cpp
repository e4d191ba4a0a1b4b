// SPDX-License-Identifier: Apache-2.0
// The changes that the console can make to ACLs and SCRAM users.
#include <cairn/base/ip_address.hpp>
#include <cairn/base/required.hpp>
#include <cairn/metadata/scram_users.hpp>

#include "acl_words.hpp"
#include "change.hpp"

namespace cairn::console {
namespace {

using metadata::AclPattern;
using metadata::AclPermission;

struct AclChange {
  client::AccessRule rule;
  bool allows = true;
  std::string options;      // of the command
  std::string description;  // "the ACL that allows User:alice to Read Topic orders"
};

AclChange read_acl(Arguments& arguments) {
  using enum AclOperation;
  std::string principal = arguments.required("principal");
  if (!principal.contains(':')) principal.insert(0, "User:");
  const auto operation = read_named<AclOperation>(
      arguments, "operation",
      {all, read, write, create, remove, alter, describe, describe_configs, alter_configs,
       cluster_action, idempotent_write, create_tokens, describe_tokens, two_phase_commit});
  const auto type =
      read_named<AclResource>(arguments, "resource_type",
                              {AclResource::topic, AclResource::group, AclResource::cluster,
                               AclResource::transactional_id, AclResource::user});
  const bool is_cluster = type == AclResource::cluster;
  std::string name = is_cluster ? arguments.text("name") : arguments.required("name");
  if (is_cluster) name = metadata::the_cluster;
  const bool is_prefix = arguments.choice("pattern", {"literal", "prefixed"}) == 1;
  const bool allows = arguments.choice("permission", {"allow", "deny"}) == 0;
  std::string host = arguments.text("host");
  if (host.empty()) host = "*";
  return {
      .rule = {.resource_type = static_cast<std::int8_t>(type),
               .pattern =
                   static_cast<std::int8_t>(is_prefix ? AclPattern::prefixed : AclPattern::literal),
               .name = name,
               .principal = principal,
               .host = host,
               .operation = static_cast<std::int8_t>(operation),
               .permission =
                   static_cast<std::int8_t>(allows ? AclPermission::allow : AclPermission::deny)},
      .allows = allows,
      .options = fmt::format(" --principal={} --operation {} {}{} --host={}", shell_word(principal),
                             to_string(operation), resource_option(type, name),
                             is_prefix ? " --prefix" : "", shell_word(host)),
      .description = fmt::format("the ACL that {} {} the operation {} on {} {}{}, from {}.",
                                 allows ? "allows" : "denies", principal, to_string(operation),
                                 to_string(type), name, is_prefix ? " as a prefix" : "",
                                 host == "*" ? "any host" : host)};
}

std::string read_user_name(Arguments& arguments) {
  std::string name = arguments.required("name");
  if (name.starts_with("User:")) arguments.reject("name must not begin with User:");
  return name;
}

/// The user's credentials in the metadata.
Task<Result<std::vector<client::ScramUser>>> credentials_of(Workspace& workspace,
                                                            std::string name) {
  CO_TRY(auto users, co_await workspace.access_admin().users());
  std::erase_if(users, [&name](const client::ScramUser& one) { return one.name != name; });
  co_return users;
}

}  // namespace

Reply add_acl(Call call) {
  const AclChange acl = read_acl(call.arguments);
  const Change change{call.arguments.flag("preview"),
                      fmt::format("cairn acl {}{}", acl.allows ? "allow" : "deny", acl.options)};
  if (acl.rule.host != "*" && !AddressRange::parse(required(acl.rule.host)))
    call.arguments.reject("host must be an IP address or a CIDR range");
  CO_TRY(call.arguments.check());
  CO_TRY(check_preview(call, change, AclOperation::alter, AclResource::cluster));
  if (change.is_preview) {
    CO_TRY(co_await call.workspace.access_admin().rules(acl.rule));  // fails without an authorizer
  } else {
    std::vector<client::AccessRule> rules = {acl.rule};
    CO_TRY(const auto results, co_await call.workspace.access_admin().add_rules(std::move(rules)));
    for (const client::Answered& result : results) {
      CO_TRY(outcome_of(result));
    }
  }
  co_await wait_for_metadata_spread(call, change);
  co_return change.conclude(call.workspace, "Adds " + acl.description, "Added " + acl.description);
}

Reply remove_acl(Call call) {
  const AclChange acl = read_acl(call.arguments);
  const Change change{call.arguments.flag("preview"), "cairn acl remove" + acl.options};
  CO_TRY(call.arguments.check());
  CO_TRY(check_preview(call, change, AclOperation::alter, AclResource::cluster));
  std::size_t found = 0;
  if (change.is_preview) {
    CO_TRY(const auto rules, co_await call.workspace.access_admin().rules(acl.rule));
    found = rules.size();
  } else {
    CO_TRY(found, co_await call.workspace.access_admin().remove_rules(acl.rule));
  }
  if (found == 0) co_return fail(ErrorCode::resource_not_found, "there is no such ACL");
  co_await wait_for_metadata_spread(call, change);
  co_return change.conclude(call.workspace, "Removes " + acl.description,
                            "Removed " + acl.description);
}

/// All credentials of the user change, so that the old password is valid for no mechanism.
Reply set_user(Call call) {
  constexpr std::int32_t iterations = 4'096;
  Change change{call.arguments.flag("preview"), "cairn user set"};
  const std::string name = read_user_name(call.arguments);
  const security::Secret password{call.arguments.required("password")};
  change.add_words({name});
  CO_TRY(call.arguments.check());
  CO_TRY(check_preview(call, change, AclOperation::alter, AclResource::cluster));
  CO_TRY(auto credentials, co_await credentials_of(call.workspace, name));
  const bool is_new = credentials.empty();
  if (std::ranges::count(credentials, metadata::scram_sha_512, &client::ScramUser::mechanism) == 0)
    credentials.push_back({name, metadata::scram_sha_512, iterations});
  for (std::size_t i = 0; !change.is_preview && i < credentials.size(); ++i) {
    CO_TRY(const auto result,
           co_await call.workspace.access_admin().set_password(credentials[i], password));
    CO_TRY(outcome_of(result));
  }
  co_await wait_for_metadata_spread(call, change);
  const std::string what =
      fmt::format("the {} {}.", is_new ? "user" : "password of the user", name);
  co_return change.conclude(call.workspace, (is_new ? "Creates " : "Changes ") + what,
                            (is_new ? "Created " : "Changed ") + what);
}

Reply remove_user(Call call) {
  Change change{call.arguments.flag("preview"), "cairn user remove"};
  const std::string name = call.arguments.required("name");
  change.add_words({name});
  CO_TRY(call.arguments.check());
  CO_TRY(check_preview(call, change, AclOperation::alter, AclResource::cluster));
  CO_TRY(const auto credentials, co_await credentials_of(call.workspace, name));
  if (credentials.empty()) co_return not_found(ErrorCode::resource_not_found, "SCRAM user", name);
  if (call.principal == "User:" + name)
    co_return invalid(
        "the console does not remove the user who is logged in; use the cairn command");
  for (std::size_t i = 0; !change.is_preview && i < credentials.size(); ++i) {
    CO_TRY(const auto result,
           co_await call.workspace.access_admin().remove_password(credentials[i]));
    CO_TRY(outcome_of(result));
  }
  co_await wait_for_metadata_spread(call, change);
  co_return change.conclude(call.workspace,
                            fmt::format("Removes the user {}, and closes its connections.", name),
                            fmt::format("Removed the user {}.", name));
}

}  // namespace cairn::console
