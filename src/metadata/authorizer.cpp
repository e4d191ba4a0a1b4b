// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <span>

#include <fmt/format.h>

#include <cairn/metadata/authorizer.hpp>

namespace cairn::metadata {
namespace {

/// Whether what a rule allows is, or implies, the operation. A denial implies nothing.
bool covers(const AclRule& rule, AclOperation operation) {
  using enum AclOperation;
  if (rule.operation == operation || rule.operation == all) return true;
  if (rule.permission != AclPermission::allow) return false;
  switch (operation) {
    case describe:
      return rule.operation == read || rule.operation == write || rule.operation == remove ||
             rule.operation == alter;
    case describe_configs:
      return rule.operation == alter_configs;
    default:
      return false;
  }
}

/// Examines the rules of each matching pattern until one denies.
class Judgement {
 public:
  Judgement(const AclCaller& caller, AclOperation operation)
      : caller_(caller), operation_(operation) {}

  void look_at(AclPattern pattern, std::string_view place, std::span<const AclRule> rules) {
    found_any_ = found_any_ || !rules.empty();
    for (const AclRule& rule : rules) {
      const bool denies = rule.permission == AclPermission::deny;
      if (!denies && verdict_.allowed) continue;
      if (!covers(rule, operation_) || !applies_to_caller(rule)) continue;
      verdict_ = {.allowed = !denies,
                  .by = AclVerdict::By::rule,
                  .rule = &rule,
                  .pattern = pattern,
                  .place = place};
      if (denies) return;
    }
  }
  bool allows() const { return verdict_.allowed; }
  bool is_denied() const { return verdict_.rule != nullptr && !verdict_.allowed; }

  AclVerdict verdict(bool allowed_without_rules) const {
    using By = AclVerdict::By;
    if (verdict_.rule != nullptr) return verdict_;
    if (found_any_) return {.allowed = false, .by = By::no_fitting_rule};
    return {.allowed = allowed_without_rules, .by = By::no_rules};
  }

 private:
  bool applies_to_caller(const AclRule& rule) {
    if (rule.principal != caller_.principal && rule.principal != everybody) return false;
    if (rule.host == every_name || rule.host == caller_.host) return true;
    if (!rule.range) return false;
    if (!address_) address_ = parse_address(caller_.host).value_or(Bytes());
    return rule.range->contains(*address_);
  }

  const AclCaller& caller_;
  AclOperation operation_;
  std::optional<Bytes> address_;  // parsed on first use
  bool found_any_ = false;
  AclVerdict verdict_;
};

}  // namespace

bool is_super_user(const config::AuthorizerConfig& config, std::string_view principal) {
  return std::ranges::find(config.super_users, principal) != config.super_users.end();
}

AclVerdict judge(const config::AuthorizerConfig& config, const Image& image,
                 const AclCaller& caller, AclOperation operation, AclResource type,
                 std::string_view name) {
  using By = AclVerdict::By;
  if (!config.enabled) return {.allowed = true, .by = By::no_authorizer};
  if (is_super_user(config, caller.principal)) return {.allowed = true, .by = By::super_user};
  Judgement judgement(caller, operation);
  const AclIndex::Names* names = image.acl_rules.of(type);
  if (names == nullptr) return judgement.verdict(config.allow_without_rules);
  const AclRules* for_all = name == every_name ? nullptr : names->find(every_name);
  if (for_all != nullptr) judgement.look_at(AclPattern::literal, every_name, for_all->literal);
  if (!judgement.is_denied()) {
    names->for_prefixes(name, [&](std::string_view prefix, const AclRules& rules) {
      judgement.look_at(AclPattern::prefixed, prefix, rules.prefixed);
      const bool is_name = prefix.size() == name.size();
      if (is_name && !judgement.is_denied()) {
        judgement.look_at(AclPattern::literal, name, rules.literal);
      }
      return !judgement.is_denied();
    });
  }
  return judgement.verdict(config.allow_without_rules);
}

bool may_somewhere(const config::AuthorizerConfig& config, const Image& image,
                   const AclCaller& caller, AclOperation operation, AclResource type) {
  constexpr std::string_view some_name = "hardcode";  // Kafka's: it stands for names without rules
  if (judge(config, image, caller, operation, type, some_name).allowed) return true;
  const AclIndex::Names* names = image.acl_rules.of(type);
  if (names == nullptr) return false;
  bool found = false;
  names->for_each([&](std::string_view name, const AclRules& rules) {
    const auto would_allow = [&](std::span<const AclRule> some) {
      Judgement judgement(caller, operation);
      judgement.look_at(AclPattern::literal, name, some);
      return judgement.allows();
    };
    const auto may = [&](std::string_view requested) {
      return judge(config, image, caller, operation, type, requested).allowed;
    };
    found = would_allow(rules.literal) && may(name);
    // A prefix stands for longer names, which have no rules of their own.
    if (!found && would_allow(rules.prefixed)) found = may(std::string(name) + '\n');
    return !found;
  });
  return found;
}

std::string explain(const AclVerdict& verdict, const AclCaller& caller, AclOperation operation,
                    AclResource type, std::string_view name) {
  using By = AclVerdict::By;
  const std::string what =
      fmt::format("{} {} {} {}:{} from {}", caller.principal, verdict.allowed ? "may" : "may not",
                  to_string(operation), to_string(type), name, caller.host);
  switch (verdict.by) {
    case By::no_authorizer:
      return what + ": no authorizer is configured (authorizer.class.name)";
    case By::super_user:
      return what + ": the principal is in super.users";
    case By::rule:
      return fmt::format("{}: {} {} for {} from {} on the {} {}:{}", what,
                         verdict.allowed ? "ALLOW" : "DENY", to_string(verdict.rule->operation),
                         verdict.rule->principal, verdict.rule->host,
                         verdict.pattern == AclPattern::literal ? "name" : "prefix",
                         to_string(type), verdict.place);
    case By::no_fitting_rule:
      return what + ": the resource has ACLs, but none allows this request";
    case By::no_rules:
      return what + (verdict.allowed ? ": the resource has no ACLs (allow.everyone.if.no.acl.found)"
                                     : ": no ACL allows it");
  }
  return what;
}

}  // namespace cairn::metadata
