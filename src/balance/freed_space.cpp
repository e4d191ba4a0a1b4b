// SPDX-License-Identifier: Apache-2.0
#include <cairn/balance/freed_space.hpp>
#include <cairn/balance/volume_tags.hpp>

namespace cairn::balance {

void FreedSpace::correct(protocol::DescribeLogDirsResponse& report, Instant now,
                         Duration delete_delay) {
  constexpr Duration time_to_delete = std::chrono::seconds(30);
  for (auto& directory : report.results) {
    if (directory.error_code != ErrorCode::none) continue;
    std::size_t logs = 0;
    std::int64_t other_bytes = directory.total_bytes - directory.usable_bytes;
    for (const auto& topic : directory.topics) {
      for (const auto& log : topic.partitions) {
        logs += log.is_future_key ? 0 : 1;
        other_bytes -= log.partition_size;
      }
    }
    Seen& seen = directories_[directory.log_dir];
    if (logs < seen.logs) seen.held_until = now + delete_delay + time_to_delete;
    seen.logs = logs;
    if (now < seen.held_until && other_bytes > seen.other_bytes) {
      directory.usable_bytes += other_bytes - seen.other_bytes;
      set_freeing_bytes(directory, other_bytes - seen.other_bytes);
    } else {
      seen.other_bytes = other_bytes;
    }
  }
}

}  // namespace cairn::balance
