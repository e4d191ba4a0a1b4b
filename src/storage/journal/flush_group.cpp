// SPDX-License-Identifier: Apache-2.0
#include "flush_group.hpp"

namespace cairn::storage {

runtime::Task<> FlushGroup::join(LogJournal& log) {
  ++writing_;
  co_await log.write_back(log.dirty_bytes());
  --writing_;
  last_written_ = clock_.now();
  if (std::exchange(is_gathering_, true)) {
    co_await gathered_.wait();
    co_return;
  }
  const Instant latest = last_written_ + longest_wait;
  while (clock_.now() < latest && (writing_ > 0 || clock_.now() < last_written_ + quiet_time)) {
    if (!co_await clock_.sleep_for(quiet_time)) break;
  }
  is_gathering_ = false;
  gathered_.set();
}

}  // namespace cairn::storage
