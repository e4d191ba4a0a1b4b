// SPDX-License-Identifier: Apache-2.0
// The scene, with the ways in which a test makes the group billing lag, stall or rebalance.
// Owner: the test.
#pragma once

#include "scene.hpp"

namespace cairn::diagnosis {

class GroupCauses : public Scene {
 protected:
  Finding expect(Code code, std::string_view cause) {
    return first("group", "billing", code, cause);
  }
  /// The first unread record of orders-2 is six minutes old.
  void lag(std::int64_t records) {
    log(2).end = billing().offsets[2].committed + records;
    billing().offsets[2].lag = records;
    billing().offsets[2].first_unread = ago(6min);
  }
  void stall() {
    lag(48'210);
    report(1).progress = {{"billing", orders(2), ago(6min)}};
  }
  /// Before the stall, the group committed at this interval.
  void commit_every(std::chrono::seconds interval) {
    for (const int back : {2, 1, 0})
      report(1).progress[0].commits.note(ago(6min + back * interval), Offset(1'000 - back));
  }
  void fetch(std::chrono::seconds age, std::int64_t offset) {
    report(3).readers = {
        {orders(2), status::reader_id("worker-3", "10.0.0.7"), ago(age), Offset(offset)}};
  }
  /// The group has read 100 records, while each partition has grown by `others`, and orders-2 by
  /// 10,000.
  void fall_behind(std::int64_t others) {
    lag(5'000);
    survey_again();
    billing().offsets[2].committed = Offset(1'100);
    lag(14'900);
    for (const std::size_t index : {0U, 1U}) log(index).end = log(index).end + others;
  }
  /// For the last ten minutes, at these rates in records per second.
  void read_and_write(std::int64_t read, std::int64_t written) {
    lag(48'210);
    report(1).progress = {{"billing", orders(2), ago(2s)}};
    for (std::int64_t age = 600; age >= 0; age -= 5) {
      const std::int64_t time = ago(std::chrono::seconds(age));
      report(1).progress[0].commits.note(time - 2'000, Offset(1'000'000 - age * read));
      for (const std::size_t index : {0U, 1U, 2U})
        log(index).arrivals.note(time, Offset(2'000'000 - age * written));
    }
  }
  void reread(std::int64_t offset) {
    HistoryEvent event = of_worker(EventKind::reading, event_code::reread);
    std::tie(event.group, event.topic, event.partition) = std::tuple("", "orders", 2);
    std::tie(event.offset, event.count) = std::pair(Offset(offset), 20);
    happen(3, std::move(event), 1s, 4min);
  }
  static HistoryEvent of_worker(EventKind kind, std::string code, std::string detail = "") {
    return {.kind = kind,
            .code = std::move(code),
            .group = "billing",
            .client_id = "worker-3",
            .host = "10.0.0.7",
            .detail = std::move(detail)};
  }
  void rebalance(const char* code, std::int64_t times, std::string detail = "",
                 std::chrono::seconds span = 4min) {
    HistoryEvent event = of_worker(EventKind::rebalance, code, std::move(detail));
    event.count = times;
    happen(1, std::move(event), 1s, span);
  }
  void await(status::AwaitedMember::Step step, std::chrono::seconds time = 3min) {
    billing().description.state = "PreparingRebalance";
    report(1).awaited = {{"billing", "m3", "worker-3", "/10.0.0.7", step, ago(time)}};
  }
  OpenTransaction& open_transaction() {
    stall();
    OpenTransaction& open = facts.status.open.emplace_back();
    open.partition = orders(2);
    open.producer = {.id = ProducerId(7), .last_write = ago(6min), .open_since = Offset(1'000)};
    open.owner.emplace().id = "payments";
    open.owner->started = ago(6min);
    open.fate = OpenTransaction::Fate::awaited;
    return open;
  }
};

}  // namespace cairn::diagnosis
