// SPDX-License-Identifier: Apache-2.0
#include "disk_exposure.hpp"

#include <limits>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/status/report.hpp>

namespace cairn::server {

void add_disk_metrics(std::span<const log::DiskStatus> disks, std::vector<Sample>& samples) {
  for (const log::DiskStatus& disk : disks) {
    const auto add = [&](const char* name, const char* help, double value) {
      samples.push_back({name, MetricKind::gauge, help, {{"dir", disk.path}}, value, {}});
    };
    for (const log::DiskState state : status::disk_states) {
      add("cairn_log_directory_state",
          "1 for the state of the directory's disk (healthy, slow, stalled, full or failed), and 0 "
          "for the other states.",
          disk.state == state ? 1 : 0);
      samples.back().labels.emplace_back("state", to_string(state));
    }
    add("cairn_log_directory_free_bytes", "Free space on the directory's disk, in bytes.",
        static_cast<double>(disk.free_bytes));
    add("cairn_log_directory_total_bytes",
        "Capacity of the directory's disk, in bytes; 0 if it is unknown.",
        static_cast<double>(disk.total_bytes));
    add("cairn_log_directory_seconds_until_full",
        "Time until the directory's disk is full at its recent rate; +Inf if it is not filling.",
        disk.time_left ? to_seconds(*disk.time_left) : std::numeric_limits<double>::infinity());
    add("cairn_log_directory_flush_seconds", "Recent duration of a flush in the directory.",
        to_seconds(disk.flush_latency));
  }
}

http::Readiness disk_readiness(std::span<const log::DiskStatus> disks) {
  std::vector<std::string> faults;
  bool is_stalled = false;
  for (const log::DiskStatus& disk : disks) {
    if (disk.state == log::DiskState::healthy || disk.state == log::DiskState::failed) continue;
    is_stalled |= disk.state == log::DiskState::stalled;
    faults.push_back(fmt::format("the directory {} is {}", disk.path, to_string(disk.state)));
  }
  return {.ready = !is_stalled, .why = fmt::format("{}", fmt::join(faults, "; "))};
}

}  // namespace cairn::server
