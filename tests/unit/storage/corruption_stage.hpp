// SPDX-License-Identifier: Apache-2.0
// A log of equal batches whose positions a test can compute, and ways to corrupt them. Each batch
// has two records, and a segment has four batches. Owner: a test.
#pragma once

#include <cairn/log/names.hpp>
#include <cairn/storage/log_verification.hpp>

#include "stage.hpp"

namespace cairn::storage::testing {

class CorruptibleLog {
 public:
  static constexpr std::size_t in_records = 100;  // a byte of a batch that its checksum covers

  static Bytes batch(int number, char fill = 'v') {
    Bytes bytes =
        make_batch({.records = 2, .value_size = 300, .timestamp = 1'000 + 10 * number}, fill);
    record::stamp_base_offset(bytes, Offset(2 * number));
    record::stamp_leader_epoch(bytes, Epoch(number < 6 ? 2 : 4));
    return bytes;
  }
  /// The batches [first, end).
  static Bytes batches(int first, int end) {
    Bytes all;
    for (int number = first; number < end; ++number) append(all, batch(number));
    return all;
  }
  static std::size_t batch_size() { return batch(0).size(); }
  static std::string file_of(int number, log::FileKind kind = log::FileKind::segment) {
    return "/data/topic-0/" + log::file_name(Offset(number / 4 * 8), kind);
  }

  /// Offsets 0 to 23, committed, in segments at 0, 8 and 16.
  void fill() {
    stage.options.index_interval_bytes = 1'000;
    ASSERT_TRUE(stage.open());
    for (int number = 0; number < 12; ++number) {
      if (number % 4 == 0) ASSERT_TRUE(stage.run(log().roll()));
      const Bytes bytes = batch(number);
      ASSERT_TRUE(stage.run(log().append_as_follower(bytes)));
    }
    ASSERT_TRUE(stage.run(log().flush()));
    log().set_high_watermark(log().log_end());
    stage.world().run_for(std::chrono::seconds(2));
  }
  PartitionLog& log() { return *stage.log(); }
  void flip(int number, std::size_t byte = in_records, unsigned bit = 0) {
    const std::size_t position = static_cast<std::size_t>(number % 4) * batch_size() + byte;
    stage.machine().flip_bit(file_of(number), position, bit);
  }
  /// Removes the last batch of the first segment, as between two clean starts.
  void shorten_first_segment() { restart_with(file_of(0), batches(0, 3)); }
  /// The checkpoint begins epoch 4 one batch late, so that it contradicts batch 6 alone.
  void shift_epoch_checkpoint() {
    restart_with("/data/topic-0/leader-epoch-checkpoint", to_bytes("0\n2\n2 0\n4 14\n"));
  }
  void restart_with(const std::string& path, Bytes content) {
    ASSERT_TRUE(stage.run(log().close()));
    stage.kill();
    stage.machine().damage(path, std::move(content));
    stage.boot();
    OpenLog request = stage.request();
    request.recovery_point = Offset(24);
    request.clean_shutdown = true;
    request.only_copy = is_only_copy;
    stage.log() =
        stage.run(PartitionLog::open(stage.environment(), stage.health(), request)).value();
    log().set_high_watermark(log().log_end());
  }
  std::vector<CorruptRange> scrub() {
    for (Offset next = log().log_start(); next < log().log_end();) {
      next = stage.run(verify_batches(log(), next, 1'000)).value().next;
    }
    return {log().damage().ranges().begin(), log().damage().ranges().end()};
  }
  /// What a reader gets from the log start on, up to the first error.
  Bytes served() {
    Bytes all;
    for (Offset next = log().log_start(); next < log().log_end();) {
      const auto slice = stage.read(next);
      if (!slice || slice->next_offset == next) break;
      append(all, slice->records.view());
      next = slice->next_offset;
    }
    return all;
  }

  Stage stage;
  bool is_only_copy = false;  // at the next restart_with()
};

}  // namespace cairn::storage::testing
