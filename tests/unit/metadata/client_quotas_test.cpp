// SPDX-License-Identifier: Apache-2.0
#include <cmath>

#include <cairn/metadata/client_quotas.hpp>

#include "cluster.hpp"

namespace cairn::metadata {
namespace {

using protocol::AlterClientQuotasRequest;
using Entry = AlterClientQuotasRequest::EntryData;

Entry entry_for(const QuotaEntity& entity, const std::string& key, double value,
                bool remove = false) {
  Entry entry;
  for (const auto& [type, name] : entity) {
    auto& part = entry.entity.emplace_back();
    part.entity_type = type;
    part.entity_name = name;
  }
  auto& op = entry.ops.emplace_back();
  op.key = key;
  op.value = value;
  op.remove = remove;
  return entry;
}

/// Applies the decision and returns one error code per entity.
std::vector<ErrorCode> alter(Image& image, std::vector<Entry> entries) {
  AlterClientQuotasRequest request;
  request.entries = std::move(entries);
  const auto decision = alter_client_quotas(image, request);
  for (const Record& record : decision.records) EXPECT_TRUE(apply(image, record));
  std::vector<ErrorCode> errors;
  for (const auto& result : decision.response.entries) errors.push_back(result.error_code);
  return errors;
}

const std::vector<ErrorCode> fine{ErrorCode::none};
const std::vector<ErrorCode> refused{ErrorCode::invalid_request};

/// The expected quota for an entity's user and client ID. An empty optional is the default entity,
/// and "-" omits that part.
struct Rank {
  std::optional<std::string> user, client_id;
  Quota expected;
};

TEST(ClientQuotas, the_closest_name_counts) {
  const Rank ranks[] = {
      {std::nullopt, "-", {.limit = 1, .user = "u"}},
      {"-", std::nullopt, {.limit = 1, .client_id = "c"}},
      {"-", "c", {.limit = 1, .client_id = "c"}},
      {std::nullopt, std::nullopt, {.limit = 1, .user = "u", .client_id = "c"}},
      {std::nullopt, "c", {.limit = 1, .user = "u", .client_id = "c"}},
      {"u", "-", {.limit = 1, .user = "u"}},
      {"u", std::nullopt, {.limit = 1, .user = "u", .client_id = "c"}},
      {"u", "c", {.limit = 1, .user = "u", .client_id = "c"}},
  };
  const auto entity_of = [](const Rank& rank) {
    QuotaEntity entity;
    if (rank.user != "-") entity["user"] = rank.user;
    if (rank.client_id != "-") entity["client-id"] = rank.client_id;
    return entity;
  };
  for (const Rank& rank : ranks) {
    Image image;
    ASSERT_EQ(alter(image, {entry_for(entity_of(rank), "producer_byte_rate", 1)}), fine);
    EXPECT_EQ(quota_for(image, QuotaKey::producer_byte_rate, "u", "c"), rank.expected);
    EXPECT_EQ(quota_for(image, QuotaKey::consumer_byte_rate, "u", "c"), std::nullopt);
  }
  // In Kafka's order of precedence, lowest first: each quota overrides the previous one.
  Image image;
  const std::size_t order[] = {1, 2, 0, 3, 4, 5, 6, 7};
  double limit = 1;
  for (const std::size_t i : order) {
    alter(image, {entry_for(entity_of(ranks[i]), "producer_byte_rate", ++limit)});
    EXPECT_EQ(quota_for(image, QuotaKey::producer_byte_rate, "u", "c")->limit, limit) << i;
  }
}

TEST(ClientQuotas, a_client_without_an_id_has_that_of_the_empty_one) {
  Image image;
  alter(image, {entry_for({{"client-id", std::nullopt}}, "consumer_byte_rate", 7)});
  EXPECT_EQ(quota_for(image, QuotaKey::consumer_byte_rate, "u", "")->limit, 7);
}

TEST(ClientQuotas, refuses_what_kafka_refuses) {
  Image image;
  const QuotaEntity user{{"user", "u"}}, address{{"ip", "192.0.2.1"}};
  EXPECT_EQ(alter(image, {entry_for({}, "producer_byte_rate", 1)}), refused);
  EXPECT_EQ(alter(image, {entry_for({{"group", "g"}}, "producer_byte_rate", 1)}), refused);
  EXPECT_EQ(alter(image, {entry_for({{"user", ""}}, "producer_byte_rate", 1)}), refused);
  EXPECT_EQ(alter(image,
                  {entry_for({{"ip", "192.0.2.1"}, {"user", "u"}}, "connection_creation_rate", 1)}),
            refused);
  EXPECT_EQ(alter(image, {entry_for({{"ip", "not an address"}}, "connection_creation_rate", 1)}),
            refused);
  EXPECT_EQ(alter(image, {entry_for(user, "connection_creation_rate", 1)}), refused);
  EXPECT_EQ(alter(image, {entry_for(address, "producer_byte_rate", 1)}), refused);
  EXPECT_EQ(alter(image, {entry_for(user, "bytes", 1)}), refused);
  for (const double value : {0.0, -1.0, 1.5, std::nan(""), HUGE_VAL, 1e30}) {
    EXPECT_EQ(alter(image, {entry_for(user, "producer_byte_rate", value)}), refused) << value;
  }
  Entry twice = entry_for(user, "producer_byte_rate", 1);
  twice.ops.push_back(twice.ops.front());
  EXPECT_EQ(alter(image, {twice}), refused);
  const Entry once = entry_for(user, "producer_byte_rate", 1);
  EXPECT_EQ(alter(image, {once, once}),
            (std::vector{ErrorCode::invalid_request, ErrorCode::invalid_request}));
  EXPECT_TRUE(image.quotas.empty());
}

TEST(ClientQuotas, changes_nothing_where_nothing_changes) {
  Image image;
  const QuotaEntity user{{"user", "u"}};
  AlterClientQuotasRequest request;
  request.entries = {entry_for(user, "request_percentage", 12.5)};
  request.validate_only = true;
  EXPECT_TRUE(alter_client_quotas(image, request).records.empty());
  request.validate_only = false;
  const auto decision = alter_client_quotas(image, request);
  ASSERT_EQ(decision.records.size(), 1u);
  ASSERT_TRUE(apply(image, decision.records.front()));
  EXPECT_TRUE(alter_client_quotas(image, request).records.empty());
  request.entries = {entry_for(user, "producer_byte_rate", 0, true)};  // was never set
  EXPECT_TRUE(alter_client_quotas(image, request).records.empty());
  alter(image, {entry_for(user, "request_percentage", 0, true)});
  EXPECT_TRUE(image.quotas.empty());
}

TEST(ClientQuotas, finds_the_rates_of_addresses_however_they_are_written) {
  Image image;
  alter(image, {entry_for({{"ip", "::ffff:192.0.2.1"}}, "connection_creation_rate", 5),
                entry_for({{"ip", std::nullopt}}, "connection_creation_rate", 9)});
  const ConnectionRates rates = connection_rates(image);
  EXPECT_EQ(rates.by_address, (std::map<std::string, double>{{"192.0.2.1", 5}}));
  EXPECT_EQ(rates.of_others, 9);
}

TEST(ClientQuotas, reports_the_host_names_that_kafka_accepted) {
  Image image;
  protocol::ClientQuotaRecord record;
  record.entity.push_back({.entity_type = "ip", .entity_name = "localhost"});
  record.key = "connection_creation_rate";
  record.value = 5;
  ASSERT_TRUE(apply(image, Record{record}));
  EXPECT_EQ(connection_rates(image), (ConnectionRates{.host_names = {"localhost"}}));
}

TEST(ClientQuotas, hold_up_topics_one_by_one) {
  testing::Cluster cluster;
  std::vector<std::size_t> queried;
  const TakePartitions take = [&](std::size_t count) {
    queried.push_back(count);
    return queried.size() != 2;
  };
  protocol::CreateTopicsRequest request;
  for (const char* name : {"a", "b", "c", "-/-"}) {
    request.topics.push_back(testing::Cluster::wanted(name, 3, 1));
  }
  const auto decision = create_topics(cluster.image, request, cluster.server, cluster.random, take);
  const auto& topics = decision.response.topics;
  EXPECT_EQ(queried, (std::vector<std::size_t>{3, 3, 3}));  // not for what is refused anyway
  EXPECT_EQ(topics[0].error_code, ErrorCode::none);
  EXPECT_EQ(topics[1].error_code, ErrorCode::throttling_quota_exceeded);
  EXPECT_EQ(topics[2].error_code, ErrorCode::none);
  EXPECT_EQ(topics[3].error_code, ErrorCode::invalid_topic_exception);
}

}  // namespace
}  // namespace cairn::metadata
