// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/delegation_tokens.hpp>

#include "cluster.hpp"

namespace cairn::metadata {
namespace delegation_tokens_test {

using namespace std::chrono_literals;
using protocol::CreateDelegationTokenRequest;
using protocol::ExpireDelegationTokenRequest;
using protocol::RenewDelegationTokenRequest;

constexpr std::int64_t hour = 3'600'000;

struct Tokens : ::testing::Test {
  testing::Cluster cluster;
  config::TokenConfig config{
      .enabled = true, .max_lifetime = 168h, .expiry_time = 24h, .expiry_check_interval = 1h};
  WallTime now = from_timestamp(1'000'000);

  auto create(const std::string& principal, const CreateDelegationTokenRequest& request = {}) {
    auto decision = create_delegation_token(cluster.image, config, {principal, now},
                                            Uuid::random(cluster.random), request);
    cluster.apply_all(decision.records);
    return decision.response;
  }
  /// The only one there is.
  const Token* token() const { return &(*cluster.image.tokens.begin()).second; }

  auto renew(const std::string& principal, const Token* which, std::int64_t period = -1) {
    RenewDelegationTokenRequest request;
    request.renew_period_ms = period;
    auto decision = renew_delegation_token(cluster.image, config, {principal, now}, which, request);
    cluster.apply_all(decision.records);
    return decision.response;
  }
  auto expire(const std::string& principal, const Token* which, std::int64_t period = -1) {
    ExpireDelegationTokenRequest request;
    request.expiry_time_period_ms = period;
    auto decision =
        expire_delegation_token(cluster.image, config, {principal, now}, which, request);
    cluster.apply_all(decision.records);
    return decision.response;
  }
};

CreateDelegationTokenRequest with_renewer(std::string type, std::string name) {
  CreateDelegationTokenRequest request;
  request.max_lifetime_ms = -1;
  auto& renewer = request.renewers.emplace_back();
  renewer.principal_type = std::move(type);
  renewer.principal_name = std::move(name);
  return request;
}

}  // namespace delegation_tokens_test

using namespace delegation_tokens_test;

TEST_F(Tokens, last_a_day_and_may_be_renewed_for_a_week) {
  const auto made = create("User:alice", with_renewer("User", "bob"));
  ASSERT_EQ(made.error_code, ErrorCode::none);
  EXPECT_EQ(made.principal_name, "alice");
  EXPECT_EQ(made.token_id.size(), 22u);
  EXPECT_EQ(made.issue_timestamp_ms, 1'000'000);
  EXPECT_EQ(made.expiry_timestamp_ms, 1'000'000 + 24 * hour);
  EXPECT_EQ(made.max_timestamp_ms, 1'000'000 + 168 * hour);
  EXPECT_EQ(token()->owner, "User:alice");
  EXPECT_EQ(token()->renewers, std::vector<std::string>{"User:bob"});
  now += 20h;
  EXPECT_EQ(renew("User:bob", token()).expiry_timestamp_ms, 1'000'000 + 44 * hour);
  EXPECT_EQ(renew("User:alice", token(), hour).expiry_timestamp_ms, 1'000'000 + 21 * hour);
  now += 1h;
  config.expiry_time = 1000h;
  EXPECT_EQ(renew("User:alice", token()).expiry_timestamp_ms, made.max_timestamp_ms);
}

TEST_F(Tokens, live_no_longer_than_requested) {
  CreateDelegationTokenRequest request;
  request.max_lifetime_ms = hour;
  const auto made = create("User:alice", request);
  EXPECT_EQ(made.expiry_timestamp_ms, 1'000'000 + hour);
  EXPECT_EQ(made.max_timestamp_ms, 1'000'000 + hour);
}

TEST_F(Tokens, for_others_name_the_requester) {
  CreateDelegationTokenRequest request;
  request.owner_principal_type = "User";
  request.owner_principal_name = "alice";
  const auto made = create("User:admin", request);
  EXPECT_EQ(made.principal_name, "alice");
  EXPECT_EQ(made.token_requester_principal_name, "admin");
  EXPECT_TRUE(belongs_to(*token(), "User:admin"));
  EXPECT_EQ(renew("User:admin", token()).error_code, ErrorCode::delegation_token_owner_mismatch)
      << "who asked for it may only see it";
  EXPECT_EQ(renew("User:alice", token()).error_code, ErrorCode::none);
}

TEST_F(Tokens, need_a_key_a_metadata_level_and_users_as_renewers) {
  EXPECT_EQ(create("User:alice", with_renewer("Group", "x")).error_code,
            ErrorCode::invalid_principal_type);
  cluster = testing::Cluster(1, 13);
  EXPECT_EQ(create("User:alice").error_code, ErrorCode::unsupported_version);
  EXPECT_EQ(renew("User:alice", nullptr).error_code, ErrorCode::unsupported_version);
  config.enabled = false;
  EXPECT_EQ(create("User:alice").error_code, ErrorCode::delegation_token_auth_disabled);
  EXPECT_EQ(expire("User:alice", nullptr).error_code, ErrorCode::delegation_token_auth_disabled);
  EXPECT_TRUE(cluster.image.tokens.empty());
}

TEST_F(Tokens, that_have_expired_can_only_be_removed) {
  create("User:alice");
  now += 25h;
  EXPECT_EQ(renew("User:carol", token()).error_code, ErrorCode::delegation_token_expired);
  EXPECT_EQ(expire("User:alice", token(), hour).error_code, ErrorCode::delegation_token_expired);
  EXPECT_EQ(expire("User:carol", token(), hour).error_code,
            ErrorCode::delegation_token_owner_mismatch);
  const auto removed = expire("User:alice", token());
  EXPECT_EQ(removed.error_code, ErrorCode::none);
  EXPECT_EQ(removed.expiry_timestamp_ms, to_timestamp(now));
  EXPECT_TRUE(cluster.image.tokens.empty());
  EXPECT_EQ(expire("User:alice", nullptr).error_code, ErrorCode::delegation_token_not_found);
}

TEST_F(Tokens, end_when_their_owner_wants_it) {
  const auto made = create("User:alice");
  EXPECT_EQ(expire("User:alice", token(), hour).expiry_timestamp_ms, 1'000'000 + hour);
  EXPECT_EQ(expire("User:alice", token(), INT64_MAX).expiry_timestamp_ms, made.max_timestamp_ms);
  EXPECT_EQ(expire("User:alice", token(), 0).expiry_timestamp_ms, 1'000'000);
}

TEST_F(Tokens, of_another_log_may_last_for_ever) {
  protocol::DelegationTokenRecord record;
  record.expiration_timestamp = record.max_timestamp = INT64_MAX;
  EXPECT_EQ(time_left(record, now), std::chrono::years(100));
  record.expiration_timestamp = INT64_MIN;
  EXPECT_EQ(time_left(record, now), 0ms);
}

TEST_F(Tokens, are_swept_away_once_they_have_expired) {
  create("User:alice");
  now += 12h;
  create("User:bob");
  now += 13h;
  cluster.apply_all(remove_expired_tokens(cluster.image, now));
  ASSERT_EQ(cluster.image.tokens.size(), 1u);
  EXPECT_EQ(token()->owner, "User:bob");
}

}  // namespace cairn::metadata
