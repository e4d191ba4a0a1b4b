// SPDX-License-Identifier: Apache-2.0
// The part of a broker's status report that belongs to the process: its traffic over the last
// fifteen minutes, its descriptors, certificates and disks. Invariant: it holds a fixed number of
// samples. Used on the first data shard. Owner: that shard's broker.
#pragma once

#include <deque>

#include <cairn/status/report.hpp>
#include <cairn/transport/connection_quota.hpp>

#include "data_side.hpp"
#include "disk_monitor.hpp"
#include "node_security.hpp"

namespace cairn::server {

class Vitals {
 public:
  /// All arguments outlive this. REQUIRES: the shards have their brokers.
  Vitals(const Seams& seams, const std::vector<std::unique_ptr<DataSide>>& shards,
         const NodeSecurity& security, const DiskMonitor& disks,
         const transport::ConnectionDescriptors& connections);

  /// Until the task is cancelled.
  runtime::Task<> sample_traffic();
  runtime::Task<> describe(status::Report& report);

 private:
  /// Since the start.
  struct Totals {
    double bytes_in = 0, bytes_out = 0, records_in = 0;
    Histogram produce_times, produce_waits, flush_times;
  };

  static Totals totals_of(const DataSide& side);
  runtime::Task<Totals> totals();
  runtime::Task<> read_retention_clocks();

  const Seams& seams_;
  const std::vector<std::unique_ptr<DataSide>>& shards_;
  const NodeSecurity& security_;
  const DiskMonitor& disks_;  // used on the controller's shard
  const transport::ConnectionDescriptors& connections_;
  runtime::Shard& shard_;
  WallTime started_;
  std::deque<status::Traffic> traffic_;
};

}  // namespace cairn::server
