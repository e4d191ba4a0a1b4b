// SPDX-License-Identifier: Apache-2.0
// A Recorder that is given a topic's log by hand, with its objects in memory.
// Owner: a unit test.
#pragma once

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/backup/coverage.hpp>
#include <cairn/backup/plain_log.hpp>
#include <cairn/backup/recorder.hpp>
#include <cairn/log/import.hpp>
#include <cairn/record/control.hpp>

namespace cairn::backup {

using namespace std::chrono_literals;
using Values = std::map<std::int64_t, std::string>;

inline const TopicPartition orders{"orders", PartitionIndex(0)};
inline const TopicPartition offsets_log{std::string(offsets_topic), PartitionIndex(0)};
inline const TopicPartition transactions_log{std::string(transactions_topic), PartitionIndex(0)};

/// One record for each character. A producer makes it transactional.
inline Bytes batch_of(std::int64_t base, std::string_view values, std::int64_t producer = -1) {
  record::BatchBuilder builder({.base_offset = Offset(base), .leader_epoch = Epoch(1)});
  if (producer >= 0) builder.set_producer(ProducerId(producer), ProducerEpoch(0), 0, true);
  for (std::size_t i = 0; i < values.size(); ++i)
    builder.append(1'000, std::nullopt, as_bytes(values.substr(i, 1)));
  return builder.build();
}

inline Bytes marker_of(std::int64_t offset, std::int64_t producer, record::ControlType type) {
  return record::build_marker_batch({type}, ProducerId(producer), ProducerEpoch(0), 1'000,
                                    Offset(offset), Epoch(1));
}

class Backup : public testing::Test {
 protected:
  void SetUp() override { begin_session(1); }

  void begin_session(std::uint64_t session) {
    recorder = Recorder(recorder.last_point(), session);
    for (const TopicPartition& one : {orders, offsets_log, transactions_log})
      view.topics.try_emplace(one.topic, ViewedTopic{{1, 1}, 3, {{BrokerId(1), Epoch(1)}}});
    recorder.follow(view, {});
    recorder.note_starts({{orders, {}}, {offsets_log, {}}, {transactions_log, {}}}, now);
  }

  CopyStep take(const TopicPartition& partition, const std::vector<Bytes>& batches,
                std::int64_t target, std::int64_t high_watermark = 0) {
    Bytes records;
    for (const Bytes& batch : batches) append(records, batch);
    const Fetched fetched{.high_watermark = Offset(std::max(target, high_watermark)),
                          .records = records};
    return recorder.take(partition, fetched, Offset(target), now).value();
  }

  void store_pack() {
    if (std::optional<BuiltPack> pack = recorder.close_pack()) packs.push_back(*std::move(pack));
  }

  Point store_point() {
    store_pack();
    recorder.note_stored(
        recorder.encode_next({.time = to_timestamp(now), .kind = PointKind::exact}));
    return recorder.last_point();
  }

  static ListedPack listed(const BuiltPack& pack) { return {pack.name, pack.bytes.size()}; }
  static std::vector<Extent> contents_of(const BuiltPack& pack) {
    return decode_contents(listed(pack), BytesView(pack.bytes).first(pack.name.contents_bytes))
        .value();
  }

  /// Imports the point as a broker would. Nothing if the packs have a hole.
  std::optional<Values> restored(const Point& point, std::int64_t imported = 0) {
    const Copy& copy = point.state.copies.at(orders);
    std::vector<ListedPack> all;
    std::ranges::transform(packs, std::back_inserter(all), listed);
    std::vector<std::pair<Extent, BytesView>> extents;
    CopyCoverage coverage;
    for (const auto& [number, one] : packs_of(all, point.state.sessions, point.header.next_pack)) {
      const BuiltPack& pack = *std::ranges::find(packs, one.name, &BuiltPack::name);
      for (const Extent& extent : contents_of(pack)) {
        if (extent.copy != copy.id || !overlaps(copy, extent)) continue;
        coverage.add(number, extent);
        extents.emplace_back(extent, BytesView(pack.bytes).subspan(extent.position, extent.bytes));
      }
    }
    if (coverage.first_hole(copy)) return std::nullopt;
    PlainLog plain(copy, coverage.aborted, Offset(imported));
    for (const auto& [extent, batches] : extents) EXPECT_TRUE(plain.add(extent, batches));
    EXPECT_TRUE(plain.finish(0));
    return values_in(plain, Offset(imported), copy.end);
  }

  static Values values_in(PlainLog& plain, Offset log_end, Offset expected_end) {
    Values values;
    const auto add = [&](const record::RecordView& one) {
      values[one.offset.value()] = as_text(one.value.value_or(BytesView()));
    };
    for (const PlainLog::Chunk& chunk : plain.chunks()) {
      EXPECT_EQ(log::first_to_import(chunk.batches, log_end), 0U);
      for (record::BatchIterator all(chunk.batches); const auto batch = all.next();) {
        EXPECT_TRUE(batch->is_control() || record::for_each_record(*batch, {}, add));
        log_end = batch->next_offset();
      }
    }
    EXPECT_EQ(log_end, expected_end);
    return values;
  }

  WallTime now = from_timestamp(1'800'000'000'000);
  ClusterView view;
  Recorder recorder{{}, 0};
  std::vector<BuiltPack> packs;
};

}  // namespace cairn::backup
