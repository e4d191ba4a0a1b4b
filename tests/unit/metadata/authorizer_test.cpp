// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/metadata/acls.hpp>
#include <cairn/metadata/authorizer.hpp>
#include <cairn/metadata/replay.hpp>

namespace cairn::metadata {
namespace authorizer_test {

using enum AclOperation;
using Entry = protocol::AccessControlEntryRecord;

struct Rule {
  AclPermission permission;
  std::string principal;
  AclOperation operation;
  std::string name;
  AclPattern pattern = AclPattern::literal;
  std::string host = "*";
  AclResource type = AclResource::topic;
};

constexpr auto allow = AclPermission::allow;
constexpr auto deny = AclPermission::deny;
constexpr auto prefixed = AclPattern::prefixed;

class Rules {
 public:
  Rules(std::initializer_list<Rule> rules) {
    for (const Rule& rule : rules) add(rule);
  }

  Uuid add(const Rule& rule) {
    Entry entry;
    entry.id = Uuid::random(random_);
    entry.resource_type = static_cast<std::int8_t>(rule.type);
    entry.resource_name = rule.name;
    entry.pattern_type = static_cast<std::int8_t>(rule.pattern);
    entry.principal = rule.principal;
    entry.host = rule.host;
    entry.operation = static_cast<std::int8_t>(rule.operation);
    entry.permission_type = static_cast<std::int8_t>(rule.permission);
    EXPECT_TRUE(apply(image, {entry}));
    return entry.id;
  }
  void remove(const Uuid& id) {
    protocol::RemoveAccessControlEntryRecord record;
    record.id = id;
    EXPECT_TRUE(apply(image, {record}));
  }
  bool let(std::string_view principal, AclOperation operation, std::string_view name,
           std::string_view host = "10.0.0.1") const {
    return judge(config, image, {principal, host}, operation, AclResource::topic, name).allowed;
  }

  config::AuthorizerConfig config{.enabled = true, .super_users = {"User:root"}};
  Image image;

 private:
  Random random_{1};
};

/// A reference implementation that examines every rule, as Kafka's documentation describes it.
bool naive(const Image& image, std::string_view principal, std::string_view host,
           AclOperation operation, std::string_view name) {
  bool allowed = false;
  for (const auto& [id, entry] : image.acls) {
    const bool fits_name = AclPattern(entry.pattern_type) == AclPattern::prefixed
                               ? name.starts_with(entry.resource_name)
                               : entry.resource_name == name || entry.resource_name == "*";
    const bool fits = fits_name && AclResource(entry.resource_type) == AclResource::topic &&
                      (entry.principal == principal || entry.principal == "User:*") &&
                      (entry.host == host || entry.host == "*");
    if (!fits) continue;
    const auto given = AclOperation(entry.operation);
    const bool same = given == operation || given == all;
    if (AclPermission(entry.permission_type) == deny) {
      if (same) return false;
      continue;
    }
    const bool implied = (operation == describe &&
                          (given == read || given == write || given == remove || given == alter)) ||
                         (operation == describe_configs && given == alter_configs);
    allowed = allowed || same || implied;
  }
  return allowed;
}

TEST(Authorizer, lets_super_users_do_everything_and_others_what_a_rule_allows) {
  const Rules rules{{allow, "User:a", read, "t"}, {deny, "User:root", all, "t"}};
  EXPECT_TRUE(rules.let("User:root", write, "t"));
  EXPECT_TRUE(rules.let("User:a", read, "t"));
  EXPECT_TRUE(rules.let("User:a", describe, "t")) << "READ implies it";
  EXPECT_FALSE(rules.let("User:a", write, "t"));
  EXPECT_FALSE(rules.let("User:b", read, "t"));
  EXPECT_FALSE(rules.let("User:a", read, "u"));
}

TEST(Authorizer, a_denial_counts_before_any_permission_and_implies_nothing) {
  const Rules rules{{allow, "User:*", all, "*"},
                    {deny, "User:a", read, "se", prefixed},
                    {deny, "User:b", all, "secret"}};
  EXPECT_FALSE(rules.let("User:a", read, "secret"));
  EXPECT_TRUE(rules.let("User:a", describe, "secret"));
  EXPECT_TRUE(rules.let("User:a", read, "open"));
  EXPECT_FALSE(rules.let("User:b", describe, "secret"));
}

/// KAFKA-14265, KAFKA-7702: a longer prefix beside the name hid the shorter one.
TEST(Authorizer, finds_each_prefix_whatever_stands_between) {
  const Rules rules{{allow, "User:a", read, "f", prefixed},
                    {allow, "User:b", read, "fo", prefixed},
                    {allow, "User:b", read, "fooa", prefixed},
                    {allow, "User:b", read, "foobaz", prefixed}};
  EXPECT_TRUE(rules.let("User:a", read, "foobar"));
  EXPECT_TRUE(rules.let("User:b", read, "foobar"));
  EXPECT_FALSE(rules.let("User:a", read, "g"));
  const Rules everything{{allow, "User:a", read, "*", prefixed}};
  EXPECT_FALSE(everything.let("User:a", read, "foo")) << "a prefix is no pattern";
}

TEST(Authorizer, compares_hosts_as_addresses) {
  const Rules rules{{allow, "User:a", read, "t", AclPattern::literal, "10.1.0.0/16"},
                    {allow, "User:a", read, "t", AclPattern::literal, "fe80::1"}};
  EXPECT_TRUE(rules.let("User:a", read, "t", "10.1.2.3"));
  EXPECT_FALSE(rules.let("User:a", read, "t", "10.2.0.1"));
  EXPECT_TRUE(rules.let("User:a", read, "t", "fe80:0:0:0:0:0:0:1%eth0"));
}

TEST(Authorizer, a_prefix_counts_somewhere_though_the_name_like_it_is_denied) {
  const Rules rules{{allow, "User:a", write, "t", prefixed}, {deny, "User:a", write, "t"}};
  const auto somewhere = [&](std::string_view principal) {
    return may_somewhere(rules.config, rules.image, {principal, "10.0.0.1"}, write,
                         AclResource::topic);
  };
  EXPECT_TRUE(somewhere("User:a"));
  EXPECT_FALSE(somewhere("User:b"));
}

TEST(Authorizer, without_rules_for_a_name_the_configuration_decides) {
  Rules rules{{allow, "User:a", read, "foo", prefixed}};
  rules.config.allow_without_rules = true;
  EXPECT_TRUE(rules.let("User:b", write, "bar"));
  EXPECT_FALSE(rules.let("User:b", write, "foobar")) << "one rule for anybody ends it";
}

TEST(Authorizer, says_on_what_it_rests) {
  const Rules rules{{deny, "User:*", write, "se", prefixed}};
  const AclCaller caller{"User:a", "10.0.0.1"};
  const auto verdict =
      judge(rules.config, rules.image, caller, write, AclResource::topic, "secret");
  EXPECT_EQ(explain(verdict, caller, write, AclResource::topic, "secret"),
            "User:a may not Write Topic:secret from 10.0.0.1: DENY Write for User:* from * on the "
            "prefix Topic:se");
}

TEST(Authorizer, agrees_with_a_look_at_every_rule) {
  Random random(7);
  const std::string names[] = {"a", "ab", "aba", "abb", "b", "ba", "*", "c"};
  const std::string principals[] = {"User:a", "User:b", "User:*"};
  const std::string hosts[] = {"*", "*", "10.0.0.1", "10.0.0.2"};
  const AclOperation operations[] = {all, read, write, describe, alter_configs, describe_configs};
  const auto pick = [&](const auto& from) { return from[random.below(std::size(from))]; };
  for (int round = 0; round < 400; ++round) {
    Rules rules{};
    std::vector<Uuid> ids;
    for (std::uint64_t i = random.below(12); i > 0; --i) {
      ids.push_back(rules.add({random.chance(0.3) ? deny : allow, pick(principals),
                               pick(operations), pick(names),
                               random.chance(0.5) ? prefixed : AclPattern::literal, pick(hosts)}));
    }
    if (!ids.empty() && random.chance(0.5)) rules.remove(ids.front());  // CVE-2024-27309
    bool somewhere = false;
    for (const std::string& name : names) {
      if (name == "*") continue;
      for (const AclOperation operation : {read, write, describe, describe_configs}) {
        for (const std::string_view principal : {"User:a", "User:b"}) {
          const bool expected = naive(rules.image, principal, "10.0.0.1", operation, name);
          ASSERT_EQ(rules.let(principal, operation, name), expected) << round << " " << name;
          somewhere = somewhere || (expected && operation == write && principal == "User:a");
        }
      }
    }
    if (somewhere) {
      EXPECT_TRUE(may_somewhere(rules.config, rules.image, {"User:a", "10.0.0.1"}, write,
                                AclResource::topic));
    }
  }
}

TEST(Acls, a_rule_that_exists_is_made_once_and_bad_ones_hinder_none) {
  Random random(1);
  Image image;
  protocol::CreateAclsRequest request;
  for (int i = 0; i < 2; ++i) {
    auto& creation = request.creations.emplace_back();
    creation.resource_type = static_cast<std::int8_t>(AclResource::topic);
    creation.resource_name = "t";
    creation.resource_pattern_type = static_cast<std::int8_t>(AclPattern::literal);
    creation.principal = "User:a";
    creation.host = "*";
    creation.operation = static_cast<std::int8_t>(read);
    creation.permission_type = static_cast<std::int8_t>(allow);
  }
  request.creations.push_back(request.creations.front());
  request.creations.back().resource_name.clear();  // KAFKA-14733
  const auto decision = create_acls(image, request, random);
  ASSERT_EQ(decision.records.size(), 1u);
  EXPECT_EQ(decision.response.results[1].error_code, ErrorCode::none);
  EXPECT_EQ(decision.response.results[2].error_code, ErrorCode::invalid_request);
  ASSERT_TRUE(apply(image, decision.records.front()));
  EXPECT_TRUE(create_acls(image, request, random).records.empty());
  protocol::DeleteAclsRequest removal;
  auto& filter = removal.filters.emplace_back();
  filter.resource_type_filter = filter.operation = filter.permission_type = 1;
  filter.pattern_type_filter = static_cast<std::int8_t>(AclPattern::match);
  filter.resource_name_filter = "t";
  filter.principal_filter.reset();
  filter.host_filter.reset();
  const auto removed = delete_acls(image, removal);
  ASSERT_EQ(removed.records.size(), 1u);
  ASSERT_TRUE(apply(image, removed.records.front()));
  EXPECT_TRUE(image.acl_rules.empty());
}

}  // namespace authorizer_test
}  // namespace cairn::metadata
