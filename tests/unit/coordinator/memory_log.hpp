// SPDX-License-Identifier: Apache-2.0
// A coordinator's log in memory, whose high watermark, slowness and refusals a test decides, and a
// shard on a clock that the test moves. Owned by one test.
#pragma once

#include <gtest/gtest.h>

#include <cairn/coordinator/coordinator_log.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::coordinator::testing {

class TestClock : public runtime::Clock {
 public:
  Instant now() const override { return now_; }
  WallTime wall() const override {
    return from_timestamp(1'700'000'000'000) +
           std::chrono::duration_cast<std::chrono::milliseconds>(now_.time_since_epoch());
  }
  void advance(Duration by) {
    now_ += by;
    fire(now_);
  }

 private:
  Instant now_{};
};

inline Bytes batch_of(const std::vector<std::string>& keys, record::BatchOptions options = {}) {
  record::BatchBuilder builder(options);
  for (const auto& key : keys) builder.append(1, as_bytes(key), as_bytes("v"));
  return builder.build();
}

inline record::BatchOptions in_transaction_of(ProducerId producer) {
  return {.producer_id = producer,
          .producer_epoch = ProducerEpoch(0),
          .base_sequence = 0,
          .transactional = true};
}

/// What stands in the log; outlives the actor that writes it, as a disk does.
struct MemoryLogState {
  Bytes batches;
  Offset end{0};
  Offset batches_end{0};  // the cleaner may have taken what lies behind
  Offset high_watermark{0};
  bool commits_at_once = true;
  bool refuses = false;
  bool holds_reads = false;
  bool holds_appends = false;
  runtime::Event changed;
  int appends = 0;

  /// Puts a batch behind what is there.
  void put(Bytes batch) {
    const auto count = record::BatchIterator(batch).next()->last_offset_delta() + 1;
    record::stamp_base_offset(batch, end);
    append(batches, batch);
    end += count;
    batches_end = high_watermark = end;
  }
  void commit_all() {
    high_watermark = end;
    changed.set();
  }
};

class MemoryLog : public CoordinatorLog {
 public:
  MemoryLog(MemoryLogState& state, runtime::Clock& clock) : state_(state), clock_(clock) {}

  void raise_epoch(Epoch) override {}
  Offset start() const override { return Offset(0); }
  Offset end() const override { return state_.end; }

  runtime::Task<Result<LogPart>> read(Offset from, std::size_t max_bytes) override {
    while (state_.holds_reads) {
      if (!co_await state_.changed.wait()) break;
    }
    std::size_t begin = 0, end = 0;
    Offset next = from;
    for (record::BatchIterator batches(state_.batches); const auto batch = batches.next();) {
      if (end > begin && batches.position() - begin > max_bytes) break;
      end = batches.position();
      if (batch->next_offset() <= from) begin = end;
      next = std::max(next, batch->next_offset());
    }
    const BytesView read = BytesView(state_.batches).subspan(begin, end - begin);
    co_return LogPart{protocol::Records(read), next};
  }

  runtime::Task<Result<Offset>> append(MutableBytes batch, record::EpochRule) override {
    while (state_.holds_appends) {
      if (!co_await state_.changed.wait()) break;
    }
    ++state_.appends;
    if (state_.refuses) co_return fail(ErrorCode::kafka_storage_error, "refused");
    const Offset first = state_.end;
    const Offset watermark = state_.high_watermark;
    state_.put(to_bytes(batch));
    if (!state_.commits_at_once) state_.high_watermark = watermark;
    co_return first;
  }

  Offset high_watermark() const override { return state_.high_watermark; }

  runtime::Task<Result<>> wait_committed(Offset last, Instant deadline) override {
    while (!is_committed(last)) {
      if (clock_.now() >= deadline) co_return fail(ErrorCode::request_timed_out, "late");
      co_await state_.changed.wait_until(clock_, deadline);
      if (co_await runtime::cancelled()) co_return fail(ErrorCode::not_leader_or_follower, "");
    }
    co_return Result<>{};
  }

 private:
  MemoryLogState& state_;
  runtime::Clock& clock_;
};

}  // namespace cairn::coordinator::testing
