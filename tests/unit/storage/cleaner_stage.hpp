// SPDX-License-Identifier: Apache-2.0
// A compacted log on a Stage: its options, three segments of keyed records below the high
// watermark, and one run of the cleaner without a limit on its rate. The log is open before any of
// these is called. Owner of the stage: the test.
#pragma once

#include <cairn/storage/cleaner.hpp>

#include "stage.hpp"

namespace cairn::storage::testing {

inline Bytes keyed_batch(
    std::initializer_list<std::pair<std::string_view, std::string_view>> records) {
  record::BatchBuilder builder;
  for (const auto& [key, value] : records) builder.append(1'000, as_bytes(key), as_bytes(value));
  return builder.build();
}

inline LogOptions compacted() {
  LogOptions options;
  options.cleaning.compact = true;
  options.deletes_by_policy = false;
  return options;
}

inline runtime::Task<Result<CleaningReport>> clean_now(Environment& environment,
                                                       std::shared_ptr<PartitionLog> log,
                                                       CleanerOptions options = {}) {
  IoThrottle throttle(environment.clock, options.max_bytes_per_second);
  co_return co_await clean_log(environment, log, options, throttle);
}

inline runtime::Task<Result<Appended>> append_keyed(std::shared_ptr<PartitionLog> log,
                                                    Bytes batch) {
  LeaderAppend append{.batches = batch, .leader_epoch = Epoch(1)};
  co_return co_await log->append_as_leader(append);
}

/// Three segments and an active one; all below the high watermark.
inline void fill(Stage& stage, const std::shared_ptr<PartitionLog>& log) {
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(stage.run(append_keyed(log, keyed_batch({{"a", "1"}, {"b", "2"}}))));
    ASSERT_TRUE(stage.run(log->roll()));
  }
  ASSERT_TRUE(stage.run(log->flush()));
  log->set_high_watermark(log->log_end());
}

}  // namespace cairn::storage::testing
