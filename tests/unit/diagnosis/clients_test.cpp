// SPDX-License-Identifier: Apache-2.0
#include "scene.hpp"

namespace cairn::diagnosis {

class ClientCauses : public Scene {
 protected:
  static HistoryEvent of_shop(EventKind kind, std::string code, std::string detail) {
    return {.kind = kind,
            .code = std::move(code),
            .topic = kind == EventKind::rejected_request ? "orders" : "",
            .client_id = "shop",
            .principal = "User:alice",
            .host = "10.0.0.9",
            .detail = std::move(detail),
            .count = 3};
  }
  /// The event alone explains the client under each of its names, and only while it is recent.
  void expect(const HistoryEvent& event, Code code) {
    report(2).events.clear();
    happen(2, event, 6min);
    EXPECT_THAT(findings(), IsEmpty());
    happen(2, event);
    for (const char* name : {"shop", "alice", "10.0.0.9"})
      first("client", name, code, event.detail);
    EXPECT_THAT(findings("client", "other"), IsEmpty());
  }
};

TEST_F(ClientCauses, broker_advertises_a_loopback_address) {
  expect(of_shop(EventKind::disconnection, event_code::after_loopback_address, "localhost:9092"),
         Code::advertised_loopback_address);
  report(1).connections = {{.host = "10.0.0.9", .has_worked = true}};
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(ClientCauses, departures_add_up_over_shards_but_not_over_brokers) {
  HistoryEvent once =
      of_shop(EventKind::disconnection, event_code::after_loopback_address, "localhost:9092");
  once.count = 1;
  for (const int broker : {1, 2, 3}) happen(broker, once);
  EXPECT_THAT(findings(), IsEmpty());
  for (const auto age : {2s, 3s}) happen(2, once, age);
  first("client", "shop", Code::advertised_loopback_address, "localhost:9092");
}

TEST_F(ClientCauses, errors_add_up_over_brokers_and_minutes_for_their_client) {
  for (const auto& [error, code] : {std::pair("INVALID_CONFIG", Code::repeated_error),
                                    {"TOPIC_ALREADY_EXISTS", Code::routine_error},
                                    {"UNKNOWN_TOPIC_OR_PARTITION", Code::unknown_topic}}) {
    const HistoryEvent once{
        .kind = EventKind::error_response, .code = error, .topic = "absent", .client_id = error};
    for (const auto age : {6min, 4min, 2min}) happen(1, once, age);
    EXPECT_THAT(findings("client", error), IsEmpty());
    happen(2, once);
    EXPECT_EQ(findings("client", error).size(), 1U);
    EXPECT_EQ(findings("client", error).at(0).code, code);
    EXPECT_THAT(findings(), IsEmpty());
  }
}

TEST_F(ClientCauses, errors_of_another_user_with_the_same_client_id_do_not_count) {
  HistoryEvent error = of_shop(EventKind::error_response, "INVALID_CONFIG", "AlterConfigs");
  happen(1, error);
  error.principal = "User:reports";
  error.count = 1;
  happen(1, error);
  EXPECT_THAT(findings("client", "reports"), IsEmpty());
  EXPECT_THAT(findings("client", "shop").at(0).summary, HasSubstr("4 times"));
}

TEST_F(ClientCauses, one_retriable_error_from_each_broker_is_no_finding) {
  HistoryEvent once = of_shop(EventKind::error_response, "NOT_LEADER_OR_FOLLOWER", "Produce");
  once.count = 1;
  for (const int broker : {1, 2, 3}) happen(broker, once);
  EXPECT_THAT(findings("client", "shop"), IsEmpty());
}

TEST_F(ClientCauses, connection_is_closed_at_once) {
  const auto closed = [](const char* code, const char* detail) {
    return of_shop(EventKind::closed_connection, code, detail);
  };
  expect(closed(event_code::invalid_frame, "TLS on a plaintext listener"), Code::wrong_protocol);
  expect(closed(event_code::tls_handshake, "unknown CA"), Code::tls_handshake_failed);
  expect(closed(event_code::connection_limit, "max.connections"), Code::connection_limit);
  expect(closed(event_code::unsupported_request, "Fetch 0"), Code::unsupported_api_version);
}

TEST_F(ClientCauses, login_fails) {
  for (const char* why : {"unsupported mechanism", "wrong password", "the token has expired",
                          "the token has another audience"}) {
    expect(of_shop(EventKind::failed_login, event_code::login_failed, why), Code::login_failed);
  }
}

TEST_F(ClientCauses, failed_login_leads_to_the_users_only_if_it_names_one) {
  HistoryEvent event = of_shop(EventKind::failed_login, event_code::login_failed,
                               "invalid credentials with SASL mechanism SCRAM-SHA-256");
  happen(2, event);
  EXPECT_EQ(findings().at(0).next_command, "cairn user list");
  report(2).events.clear();
  event.principal.clear();
  happen(2, event);
  EXPECT_EQ(findings().at(0).next_command, "cairn config get broker 2");
}

TEST_F(ClientCauses, access_is_denied) {
  expect(of_shop(EventKind::denial, event_code::access_denied, "Write on topic orders: a DENY ACL"),
         Code::access_denied);
  EXPECT_EQ(findings().at(0).next_command, "cairn acl list --principal User:alice");
}

TEST_F(ClientCauses, throttling_names_the_rate_and_who_shares_the_quota) {
  HistoryEvent event = of_shop(EventKind::throttling, "producer_byte_rate", "of user alice");
  expect(event, Code::client_throttled);
  event.client_id = "stock";
  happen(2, event);
  report(2).connections = {
      {.client_id = "shop", .host = "10.0.0.9", .opened = ago(10s), .bytes_in = 20'480}};
  const Finding finding = first("client", "shop", Code::client_throttled, "of user alice");
  EXPECT_THAT(finding.evidence, Contains(HasSubstr("client stock")));
  EXPECT_THAT(finding.evidence, Contains(HasSubstr("sent 2.0 KiB/s")));
}

TEST_F(ClientCauses, records_are_rejected) {
  const auto rejected = [](const char* code, const char* detail) {
    return of_shop(EventKind::rejected_request, code, detail);
  };
  expect(rejected("MESSAGE_TOO_LARGE", "2 MB"), Code::record_too_large);
  expect(rejected("INVALID_TIMESTAMP", "out of range"), Code::record_timestamp);
  expect(rejected("INVALID_RECORD", "no key"), Code::record_invalid);
  expect(rejected("OUT_OF_ORDER_SEQUENCE_NUMBER", "expected 4"), Code::sequence_gap);
  first("topic", "orders", Code::sequence_gap, "expected 4");
}

TEST_F(ClientCauses, producer_is_fenced_by_another) {
  HistoryEvent event = of_shop(EventKind::rejected_request, "PRODUCER_FENCED", "");
  event.transactional_id = "payments";
  happen(2, event);
  EXPECT_THAT(first("client", "shop", Code::producer_fenced, "").cause, StartsWith("unknown"));
  happen(1, {.kind = EventKind::producer_start,
             .code = event_code::producer_started,
             .transactional_id = "payments",
             .client_id = "successor",
             .host = "10.0.0.10",
             .count = 3});
  first("client", "shop", Code::producer_fenced, "client successor (10.0.0.10) started a producer");
}

}  // namespace cairn::diagnosis
