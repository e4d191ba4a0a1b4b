// SPDX-License-Identifier: Apache-2.0
// cairn token create|renew|expire|list: delegation tokens. Commands take the token ID, because an
// HMAC on the command line would be visible in the process list.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/client/token_admin.hpp>
#include <cairn/security/delegation_tokens.hpp>

#include "core/output.hpp"
#include "core/program.hpp"

namespace cairn::cli {

namespace {

using client::DelegationToken;
using client::TokenAdmin;
using runtime::Task;

struct TokenArguments {
  std::string id;
  std::string owner;
  std::vector<std::string> renewers;
  std::optional<double> hours;
};

/// Adds the "User:" prefix, which users often omit.
std::string user_named(const std::string& text) {
  return text.contains(':') ? text : "User:" + text;
}

std::optional<TokenAdmin::Period> period_of(const TokenArguments& arguments) {
  constexpr double hours_of_a_century = 100 * 365 * 24;
  if (!arguments.hours) return std::nullopt;
  const std::chrono::duration<double, std::ratio<3600>> meant(
      std::min(*arguments.hours, hours_of_a_century));
  return std::chrono::duration_cast<TokenAdmin::Period>(meant);
}

std::string time_text(WallTime time) { return utc_text(to_timestamp(time)); }

void describe(Json& out, const DelegationToken& token) {
  out.begin_object().field("id", token.id).field("owner", token.owner);
  out.field("requester", token.requester).key("renewers").begin_array();
  for (const std::string& renewer : token.renewers) out.value(renewer);
  out.end_array().field("issued", to_timestamp(token.issued));
  out.field("expires", to_timestamp(token.expires)).field("ends", to_timestamp(token.ends));
}

/// Prints the login as client properties, so that the output can be saved as a properties file.
void print_login(const Globals& globals, const DelegationToken& token) {
  const std::string password = security::token_password(token.hmac).value;
  if (globals.json) {
    Json out;
    describe(out, token);
    out.field("hmac", password).end_object();
    say("{}\n", out.text());
    return;
  }
  // Scripts take the token ID from the first word of this comment.
  say("# {} of {}, valid until {}; `cairn token renew` can extend it until {}.\n", token.id,
      token.owner, time_text(token.expires), time_text(token.ends));
  say("security.protocol={}\nsasl.mechanism=SCRAM-SHA-512\n",
      globals.security.tls == nullptr ? "SASL_PLAINTEXT" : "SASL_SSL");
  say("sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
      "username=\"{}\" password=\"{}\" tokenauth=\"true\";\n",
      token.id, password);
}

Task<int> create_token(Session& /*session*/, Globals globals, TokenArguments arguments,
                       TokenAdmin& admin) {
  std::optional<std::string> owner;
  if (!arguments.owner.empty()) owner = user_named(arguments.owner);
  std::ranges::transform(arguments.renewers, arguments.renewers.begin(), user_named);
  const auto token =
      co_await admin.create(std::move(owner), arguments.renewers, period_of(arguments));
  if (!token) co_return report(globals, "create a token", token.error());
  print_login(globals, *token);
  co_return 0;
}

Task<int> list_tokens(Session& /*session*/, Globals globals, TokenArguments /*arguments*/,
                      TokenAdmin& admin) {
  const auto tokens = co_await admin.list();
  if (!tokens) co_return report(globals, "list the tokens", tokens.error());
  if (globals.json) {
    Json out;
    out.begin_array();
    for (const DelegationToken& token : *tokens) {
      describe(out, token);
      out.end_object();
    }
    out.end_array();
    say("{}\n", out.text());
    co_return 0;
  }
  Table table({"ID", "OWNER", "REQUESTER", "RENEWERS", "EXPIRES", "ENDS"});
  for (const DelegationToken& token : *tokens) {
    table.add({token.id, token.owner, token.requester,
               fmt::format("{}", fmt::join(token.renewers, ",")), time_text(token.expires),
               time_text(token.ends)});
  }
  Printer out(table.text());
  co_return 0;
}

/// The HMAC of a token that the caller is authorized to describe.
Task<Result<Bytes>> find_hmac(TokenAdmin& admin, std::string id) {
  CO_TRY(auto tokens, co_await admin.list());
  const auto found = std::ranges::find(tokens, id, &DelegationToken::id);
  if (found == tokens.end()) {
    co_return fail(ErrorCode::delegation_token_not_found,
                   "no token with this ID exists, or you are not authorized to describe it");
  }
  co_return std::move(found->hmac);
}

using ChangeToken = Task<Result<WallTime>> (TokenAdmin::*)(Bytes,
                                                           std::optional<TokenAdmin::Period>);

Task<int> change_token(Globals globals, TokenArguments arguments, ChangeToken change,
                       std::string doing, TokenAdmin& admin) {
  auto hmac = co_await find_hmac(admin, arguments.id);
  if (!hmac) co_return report(globals, doing + " " + arguments.id, hmac.error());
  const auto until = co_await (admin.*change)(*std::move(hmac), period_of(arguments));
  if (!until) co_return report(globals, doing + " " + arguments.id, until.error());
  say("{} is valid until {}\n", arguments.id, time_text(*until));
  co_return 0;
}

Task<int> renew_token(Session& /*session*/, Globals globals, TokenArguments arguments,
                      TokenAdmin& admin) {
  return change_token(std::move(globals), std::move(arguments), &TokenAdmin::renew, "renew token",
                      admin);
}
Task<int> expire_token(Session& /*session*/, Globals globals, TokenArguments arguments,
                       TokenAdmin& admin) {
  return change_token(std::move(globals), std::move(arguments), &TokenAdmin::expire, "expire token",
                      admin);
}

}  // namespace

void add_token(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<TokenArguments>();
  auto* token = add_command(app, "token", "Create, list, renew and expire delegation tokens",
                            "cairn token create > client.properties");
  token->require_subcommand(1);
  auto* create = add_command(
      *token, "create",
      "Create a delegation token and print the client properties that authenticate with it",
      "cairn token create --renewer scheduler > client.properties");
  create->add_option("--owner", arguments->owner,
                     "User that owns the token; default: the authenticated user");
  create->add_option("--renewer", arguments->renewers,
                     "User that may renew the token in addition to the owner; repeatable");
  create
      ->add_option("--hours", arguments->hours,
                   "Maximum lifetime of the token, including renewals, in hours; default: the "
                   "cluster's limit")
      ->check(positive);
  add_json(*create, program);
  choose(*create, program, arguments, create_token);
  auto* list = add_command(*token, "list", "List delegation tokens, without their HMACs",
                           "cairn token list");
  add_json(*list, program);
  choose(*list, program, arguments, list_tokens);
  const auto about_one = [&](CLI::App* command, const char* hours,
                             Action<TokenArguments, TokenAdmin> action) {
    command->add_option("ID", arguments->id, "Token ID, as shown by `cairn token list`")
        ->required();
    command->add_option("--hours", arguments->hours, hours)->check(positive);
    choose(*command, program, arguments, action);
  };
  about_one(add_command(*token, "renew", "Extend the validity of a delegation token",
                        "cairn token renew ID"),
            "Hours from now until the token expires; default: the cluster's limit", renew_token);
  about_one(add_command(*token, "expire", "Expire a delegation token, immediately or after a delay",
                        "cairn token expire ID"),
            "Hours from now until the token expires; default: expire immediately", expire_token);
}

}  // namespace cairn::cli
