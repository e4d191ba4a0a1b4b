// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/security/kerberos.hpp>

#include "java_patterns.hpp"
#include "letter_case.hpp"
#include "sasl/key_values.hpp"

namespace cairn::security {
namespace {

constexpr std::string_view rule_form =
    "a rule must have the form RULE:[N:FORMAT](PATTERN)s/FROM/TO/";

bool take_prefix(std::string_view& rest, std::string_view prefix) {
  const bool there = rest.starts_with(prefix);
  if (there) rest.remove_prefix(prefix.size());
  return there;
}

/// Consumes the text up to and including `end`, and returns it without `end`; nullopt if `end` is
/// missing.
std::optional<std::string_view> take_until(std::string_view& rest, char end) {
  const std::size_t at = rest.find(end);
  if (at == rest.npos) return std::nullopt;
  const std::string_view taken = rest.substr(0, at);
  rest.remove_prefix(at + 1);
  return taken;
}

/// $0 is the realm and $1 the first component. Nullopt if the format refers to a missing component.
std::optional<std::string> filled_in(std::string_view format,
                                     const std::vector<std::string_view>& parts) {
  std::string text;
  while (const auto before = take_until(format, '$')) {
    const auto number = text::take_number<std::size_t>(format);
    if (!number || *number >= parts.size()) return std::nullopt;
    text.append(*before).append(parts[*number]);
  }
  return text.append(format);
}

/// Java also accepts a file: URL.
std::string keytab_of(const JaasEntry& entry) {
  std::string_view name = entry.option("keyTab");
  if (!take_prefix(name, "file://")) take_prefix(name, "file:");
  return std::string(name);
}

}  // namespace

Result<KerberosNames::Rule> KerberosNames::take_rule(std::string_view& rest) {
  const auto malformed = invalid(std::string(rule_form));
  Rule rule;
  if (take_prefix(rest, "DEFAULT")) return rule;
  const auto count = take_prefix(rest, "RULE:[") ? take_until(rest, ':') : std::nullopt;
  const auto format = count ? take_until(rest, ']') : std::nullopt;
  if (!format || (*count != "1" && *count != "2")) return malformed;
  rule.components = *count == "1" ? 1 : 2;
  rule.format = *format;
  if (!filled_in(*format, std::vector<std::string_view>(rule.components + 1))) {
    return invalid(fmt::format("{} may refer only to $0 to ${}", *format, *count));
  }
  if (take_prefix(rest, "(")) {
    const auto pattern = take_until(rest, ')');
    if (!pattern) return malformed;
    TRY(rule.pattern, JavaPattern::compile(*pattern));
  }
  if (take_prefix(rest, "s/")) {
    const auto from = take_until(rest, '/');
    const auto to = from ? take_until(rest, '/') : std::nullopt;
    if (!to) return malformed;
    TRY(auto compiled, JavaPattern::compile(*from));
    rule.from = std::move(compiled);
    rule.to = *to;
    rule.repeats = take_prefix(rest, "g");
  }
  take_prefix(rest, "/");
  rule.letters = take_case(rest);
  return rule;
}

Result<KerberosNames> KerberosNames::parse(std::string_view text) {
  constexpr std::string_view between = " \t\r\n,";
  KerberosNames names;
  for (;;) {
    text.remove_prefix(std::min(text.find_first_not_of(between), text.size()));
    if (text.empty()) return names;
    TRY(auto rule, take_rule(text));
    if (!text.empty() && !between.contains(text.front())) {
      return invalid(fmt::format("a comma is missing before '{}'", text));
    }
    names.rules_.push_back(std::move(rule));
  }
}

std::optional<std::string> KerberosNames::user_of(std::string_view principal,
                                                  std::string_view default_realm) const {
  // An escaped / or @ could make one principal pass for another.
  if (principal.contains('\\') || std::ranges::count(principal, '@') != 1) return std::nullopt;
  const std::size_t at = principal.find('@');
  std::vector<std::string_view> parts{principal.substr(at + 1)};
  for (const auto part : std::views::split(principal.substr(0, at), '/')) {
    parts.emplace_back(part.begin(), part.end());
  }
  if (parts.size() < 2 || parts.size() > 3 || parts[1].empty() || parts[0].contains('/'))
    return std::nullopt;
  for (const Rule& rule : rules_) {
    if (rule.components == 0 && parts[0] == default_realm) return std::string(parts[1]);
    if (rule.components + 1 != parts.size()) continue;
    std::optional<std::string> name = filled_in(rule.format, parts).value_or("");
    const std::optional<bool> fits = rule.pattern == nullptr ? true : rule.pattern->matches(*name);
    if (fits == false) continue;
    if (fits && rule.from != nullptr) {
      name = rule.from->replace(*name, rule.to, rule.repeats ? Matches::all : Matches::first,
                                MissingGroup::is_error);
    }
    if (!fits || !name || name->empty() || name->find_first_of("/@") != name->npos) break;
    return in_case(*name, rule.letters);
  }
  return std::nullopt;
}

Result<KerberosRules> read_kerberos_rules(const Keys& keys, const JaasEntry& entry) {
  constexpr std::string_view key = "sasl.kerberos.principal.to.local.rules";
  auto names = KerberosNames::parse(keys(key).value_or("DEFAULT"));
  if (!names) return invalid(fmt::format("{}: {}", key, names.error().message()));
  if (keytab_of(entry).empty()) {
    return invalid(
        "GSSAPI, the default of sasl.enabled.mechanisms, needs a Krb5LoginModule with "
        "keyTab=\"...\" in sasl.jaas.config; add one, or enable other mechanisms instead");
  }
  const std::string_view principal = entry.option("principal");
  return KerberosRules{keytab_of(entry), std::string(principal == "*" ? "" : principal),
                       *std::move(names)};
}

std::expected<KerberosLogin, std::string> read_kerberos_login(const Keys& keys,
                                                              const JaasEntry& entry) {
  KerberosLogin login{.service = std::string(entry.option("serviceName")),
                      .principal = std::string(entry.option("principal")),
                      .keytab = is_true(entry.option("useKeyTab")) ? keytab_of(entry) : "",
                      .ticket_cache = std::string(entry.option("ticketCache"))};
  if (login.keytab.empty() && !is_true(entry.option("useTicketCache"))) {
    return std::unexpected(
        "GSSAPI, the default mechanism, needs a Krb5LoginModule with useKeyTab=true keyTab=\"...\" "
        "or useTicketCache=true in sasl.jaas.config; add one, or choose another mechanism");
  }
  if (login.service.empty()) login.service = keys("sasl.kerberos.service.name").value_or("");
  if (login.service.empty()) {
    return std::unexpected("sasl.kerberos.service.name is not set; it is usually kafka");
  }
  return login;
}

}  // namespace cairn::security
