// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
// A new field or type is added to them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/status/report.hpp>

namespace cairn::status::extensions_test {
namespace {

const TopicPartition partition{"t", PartitionIndex(1)};

OffsetHistory two_samples() {
  OffsetHistory history;
  history.note(1'000, Offset(50));
  history.note(3'000, Offset(57));
  return history;
}

/// Items have no operator==. No field of `item` has its default, so equal text means equal values.
template <class Item>
void expect_item(std::vector<Item> Report::* list, const Item& item, const std::string& text) {
  Report written, read;
  (written.*list).push_back(item);
  EXPECT_THAT(encode(written), ::testing::ElementsAre(text));
  decode(text, read);
  EXPECT_THAT(encode(read), ::testing::ElementsAre(text));
}

TEST(Extensions, status_items_of_a_node_are_json) {
  expect_item(&Report::nodes,
              {.version = "a",
               .now = 2,
               .started = 3,
               .open_files = 4,
               .max_files = 5,
               .recovering_logs = 6,
               .uncleanable_logs = 7,
               .metadata_disk_full = true,
               .connections = 9,
               .max_connections = 10,
               .max_connections_per_ip = 11,
               .strays = 8,
               .first_stray = "b"},
              R"({"type":"node","version":"a","now":2,"started":3,"open_files":4,"max_files":5,)"
              R"("recovering_logs":6,"uncleanable_logs":7,"strays":8,"first_stray":"b",)"
              R"("metadata_disk_full":true,"connections":9,"max_connections":10,)"
              R"("max_connections_per_ip":11})");
  expect_item(&Report::ignored_steps, {.step_ms = 2, .left_ms = 3},
              R"({"type":"ignored_step","step_ms":2,"left_ms":3})");
  expect_item(&Report::ignored_steps, {.step_ms = 2, .left_ms = 3, .kind = "a"},
              R"({"type":"ignored_step","step_ms":2,"left_ms":3,"kind":"a"})");
  expect_item(&Report::invalid_settings,
              {.topic = "a", .broker = BrokerId(2), .key = "b", .value = "c"},
              R"({"type":"invalid_setting","topic":"a","broker":2,"key":"b","value":"c"})");
  expect_item(&Report::foreign_voters, {.id = BrokerId(2)}, R"({"type":"foreign_voter","id":2})");
  expect_item(&Report::certificates, {.subject = "a", .expires = 2, .valid_from = 1},
              R"({"type":"certificate","subject":"a","expires":2,"valid_from":1})");
  expect_item(&Report::traffic,
              {.time = 2,
               .bytes_in = 3.5,
               .bytes_out = 4.5,
               .records_in = 5.5,
               .produce_p50_ms = 6.5,
               .produce_p99_ms = 7.5,
               .produce_wait_p99_ms = 8.5,
               .flush_p99_ms = 9.5},
              R"({"type":"traffic","time":2,"bytes_in":3.5,"bytes_out":4.5,"records_in":5.5,)"
              R"("produce_p50_ms":6.5,"produce_p99_ms":7.5,"produce_wait_p99_ms":8.5,)"
              R"("flush_p99_ms":9.5})");
  expect_item(&Report::topics, {.topic = "a", .bytes_in = 2.5, .bytes_out = 3.5, .records_in = 4.5},
              R"({"type":"topic_traffic","topic":"a","bytes_in":2.5,"bytes_out":3.5,)"
              R"("records_in":4.5})");
}

TEST(Extensions, status_items_of_failing_work_are_json) {
  expect_item(
      &Report::failing_fetches,
      {.leader = BrokerId(2), .partition = {"a", PartitionIndex(3)}, .failing_ms = 4, .error = "b"},
      R"({"type":"failing_fetch","leader":2,"topic":"a","partition":3,"failing_ms":4,)"
      R"("error":"b"})");
  expect_item(&Report::skipped_logs,
              {.partition = {"a", PartitionIndex(2)},
               .directory = "b",
               .error = "c",
               .awaits = "d",
               .retry_ms = 3},
              R"({"type":"skipped_log","topic":"a","partition":2,"directory":"b","error":"c",)"
              R"("awaits":"d","retry_ms":3})");
}

TEST(Extensions, status_items_of_directories_are_json) {
  expect_item(&Report::strays, {.path = "a"}, R"({"type":"stray","path":"a"})");
  expect_item(&Report::full_directories, {.path = "a"}, R"({"type":"full_directory","path":"a"})");
  expect_item(&Report::directories,
              {.broker = BrokerId(2),
               .id = "a",
               .path = "b",
               .state = log::DiskState::slow,
               .holds_partitions = false,
               .since = 3,
               .flush_ms = 4.5,
               .free_bytes = 5,
               .total_bytes = 6,
               .seconds_left = 7,
               .lacks_inodes = true},
              R"({"type":"directory","broker":2,"id":"a","path":"b","state":"slow",)"
              R"("holds_partitions":false,"since":3,"flush_ms":4.5,"free_bytes":5,)"
              R"("total_bytes":6,"seconds_left":7,"lacks_inodes":true})");
  expect_item(&Report::published_directories,
              {.broker = BrokerId(2),
               .id = "a",
               .path = "b",
               .state = log::DiskState::slow,
               .holds_partitions = false,
               .since = 3,
               .flush_ms = 4.5,
               .free_bytes = 5,
               .total_bytes = 6,
               .seconds_left = 7,
               .lacks_inodes = true},
              R"({"type":"published_directory","broker":2,"id":"a","path":"b","state":"slow",)"
              R"("holds_partitions":false,"since":3,"flush_ms":4.5,"free_bytes":5,)"
              R"("total_bytes":6,"seconds_left":7,"lacks_inodes":true})");
}

TEST(Extensions, status_items_of_events_and_connections_are_json) {
  expect_item(&Report::events,
              {.kind = EventKind::denial,
               .code = "a",
               .topic = "b",
               .partition = 2,
               .broker = BrokerId(3),
               .group = "c",
               .transactional_id = "d",
               .client_id = "e",
               .principal = "f",
               .host = "g",
               .detail = "h",
               .first = from_timestamp(4),
               .last = from_timestamp(5),
               .count = 6,
               .offset = Offset(7)},
              R"({"type":"event","kind":"denial","code":"a","topic":"b","partition":2,"broker":3,)"
              R"("group":"c","transactional_id":"d","client_id":"e","principal":"f","host":"g",)"
              R"("detail":"h","first":4,"last":5,"count":6,"offset":7})");
  expect_item(&Report::connections,
              {.client_id = "a",
               .software = "b",
               .principal = "c",
               .host = "d",
               .listener = "e",
               .port = 2,
               .opened = 3,
               .last_request = 4,
               .requests = 5,
               .bytes_in = 6,
               .bytes_out = 7,
               .throttled_ms = 8,
               .produces = 9,
               .produce_bytes = 10,
               .produce_us = 11,
               .has_worked = true},
              R"({"type":"connection","client_id":"a","software":"b","principal":"c","host":"d",)"
              R"("port":2,"listener":"e","opened":3,"last_request":4,"requests":5,"bytes_in":6,)"
              R"("bytes_out":7,"throttled_ms":8,"has_worked":true,"produces":9,)"
              R"("produce_bytes":10,"produce_us":11})");
  expect_item(&Report::holders, {.client_id = "a", .host = "b", .connections = 2},
              R"({"type":"connection_holder","client_id":"a","host":"b","connections":2})");
}

TEST(Extensions, status_items_of_partitions_are_json) {
  expect_item(&Report::damaged_replicas,
              {.partition = partition,
               .first_corrupt = Offset(2),
               .loss = Offset(3),
               .is_ahead_of_metadata = true,
               .is_unopened = true},
              R"({"type":"damaged_replica","topic":"t","partition":1,"first_corrupt":2,"loss":3,)"
              R"("is_ahead_of_metadata":true,"is_unopened":true})");
  expect_item(&Report::arrivals, {.partition = partition, .ends = two_samples()},
              R"({"type":"arrivals","topic":"t","partition":1,"ends":"1000:50 2000:7"})");
  expect_item(&Report::replicas,
              {.partition = partition,
               .log_end = Offset(2),
               .segments = 3,
               .oldest_segment_timestamp = 4,
               .is_throttled = true,
               .knows_all_readers = false},
              R"({"type":"replica","topic":"t","partition":1,"log_end":2,"segments":3,)"
              R"("oldest_segment_timestamp":4,"is_throttled":true,"knows_all_readers":false})");
  expect_item(&Report::candidates,
              {.partition = partition,
               .broker = BrokerId(2),
               .lost_directory = true,
               .needs_evidence = true},
              R"({"type":"candidate","topic":"t","partition":1,"broker":2,"lost_directory":true,)"
              R"("needs_evidence":true})");
  expect_item(&Report::readers,
              {.partition = partition,
               .id = {.client = 2, .host = 3},
               .time = 4,
               .offset = Offset(5),
               .first_time = 6,
               .first_offset = Offset(7)},
              R"({"type":"reader","topic":"t","partition":1,"client":2,"host":3,"time":4,)"
              R"("offset":5,"first_time":6,"first_offset":7})");
}

TEST(Extensions, status_items_of_cleanups_are_json) {
  expect_item(&Report::cleanups,
              {.partition = partition,
               .last = {.deleted_at = 2,
                        .deleted_segments = 3,
                        .deleted_bytes = 4,
                        .deleted_for = "a",
                        .compacted_at = 5,
                        .records_before = 6,
                        .records_after = 7},
               .deletes = true,
               .compacts = true,
               .is_tiered = true,
               .has_cleaner = false,
               .retention_ms = 8,
               .retention_bytes = 9,
               .check_interval_ms = 10,
               .segment_ms = 11,
               .segment_bytes = 12,
               .min_compaction_lag_ms = 13,
               .min_dirty_ratio = 14.5,
               .size = 15,
               .segments = 16,
               .oldest_size = 17,
               .oldest_first_timestamp = 18,
               .oldest_largest_timestamp = 19,
               .active_size = 20,
               .active_first_timestamp = 21,
               .clean_bytes = 22,
               .dirty_bytes = 23,
               .oldest_remote_timestamp = 24},
              R"({"type":"cleanup","topic":"t","partition":1,"deleted_at":2,"deleted_segments":3,)"
              R"("deleted_bytes":4,"deleted_for":"a","compacted_at":5,"records_before":6,)"
              R"("records_after":7,"deletes":true,"compacts":true,"is_tiered":true,)"
              R"("has_cleaner":false,"retention_ms":8,"retention_bytes":9,"check_interval_ms":10,)"
              R"("segment_ms":11,"segment_bytes":12,"min_compaction_lag_ms":13,)"
              R"("min_dirty_ratio":14.5,"size":15,"segments":16,"oldest_size":17,)"
              R"("oldest_first_timestamp":18,"oldest_largest_timestamp":19,"active_size":20,)"
              R"("active_first_timestamp":21,"clean_bytes":22,"dirty_bytes":23,)"
              R"("oldest_remote_timestamp":24,"has_backlog":false})");
}

TEST(Extensions, status_items_of_groups_are_json) {
  expect_item(&Report::progress,
              {.group = "a", .partition = partition, .changed = 2, .commits = two_samples()},
              R"({"type":"progress","topic":"t","partition":1,"group":"a","changed":2,)"
              R"("commits":"1000:50 2000:7"})");
  expect_item(&Report::awaited,
              {.group = "a",
               .member = "b",
               .client_id = "c",
               .host = "d",
               .step = AwaitedMember::Step::revocation,
               .since = 2,
               .last_heartbeat = 3,
               .session_ms = 4},
              R"({"type":"awaited_member","group":"a","member":"b","client_id":"c","host":"d",)"
              R"("step":2,"since":2,"last_heartbeat":3,"session_ms":4})");
}

TEST(Extensions, status_items_of_tiered_storage_are_json) {
  expect_item(&Report::remote_stores,
              {.url = "a",
               .error = "b",
               .failing_since = 2,
               .remote_bytes = 3,
               .backlog_segments = 4,
               .backlog_bytes = 5,
               .other_owner = "c",
               .claim = 6,
               .has_lost_mark = true},
              R"({"type":"remote_store","url":"a","error":"b","failing_since":2,"remote_bytes":3,)"
              R"("backlog_segments":4,"backlog_bytes":5,"other_owner":"c","claim":6,)"
              R"("has_lost_mark":true})");
  expect_item(&Report::tiered_partitions,
              {.partition = partition,
               .log_start = Offset(2),
               .local_start = Offset(3),
               .uploaded_end = Offset(4),
               .local_bytes = 5,
               .remote_segments = 6,
               .remote_bytes = 7,
               .backlog_segments = 8,
               .backlog_bytes = 9,
               .error = "a",
               .failing_since = 10,
               .failing_ms = 14,
               .unlisted_from = Offset(11),
               .unlisted_to = Offset(12),
               .rebuild_order = "b",
               .rebuild_error = "c",
               .restored_segments = 13},
              R"({"type":"tiered_partition","topic":"t","partition":1,"log_start":2,)"
              R"("local_start":3,"uploaded_end":4,"local_bytes":5,"remote_segments":6,)"
              R"("remote_bytes":7,"backlog_segments":8,"backlog_bytes":9,"error":"a",)"
              R"("failing_since":10,"failing_ms":14,"unlisted_from":11,"unlisted_to":12,)"
              R"("rebuild_order":"b","rebuild_error":"c","restored_segments":13,)"
              R"("is_counted":true})");
}

TEST(Extensions, status_items_name_event_kinds_and_disk_states) {
  std::vector<std::string_view> kinds, states;
  for (std::size_t i = 0; i < event_kinds; ++i)
    kinds.push_back(to_string(static_cast<EventKind>(i)));
  for (const log::DiskState state : disk_states) states.push_back(to_string(state));
  EXPECT_THAT(kinds,
              ::testing::ElementsAre("isr_change", "leader_change", "rebalance", "group",
                                     "rejected_request", "denial", "failed_login", "throttling",
                                     "closed_connection", "disconnection", "producer_start",
                                     "replication", "reading", "error_response", "topic", "node"));
  EXPECT_THAT(states, ::testing::ElementsAre("healthy", "slow", "stalled", "full", "failed"));
}

TEST(Extensions, a_reader_is_identified_by_fnv_1a_hashes) {
  EXPECT_EQ(reader_id("a", "/foobar"), (ReaderId{0xe40c292c, 0xbf9cf968}));
}

}  // namespace
}  // namespace cairn::status::extensions_test
