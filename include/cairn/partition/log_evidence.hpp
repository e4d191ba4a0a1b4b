// SPDX-License-Identifier: Apache-2.0
// What a replica can say about its own log when the controller compares logs (ADR 0015).
// Invariant: a log with a known loss or corruption is never proven. Stateless; LogReporter and
// PartitionTable use it.
#pragma once

#include <cairn/metadata/log_reports.hpp>

namespace cairn::partition {

class Partition;

metadata::LogReport log_report(const Partition& partition);
/// Whether the controller could elect the replica on its own report.
bool has_proven_log(const Partition& partition);

}  // namespace cairn::partition
