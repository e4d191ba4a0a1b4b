// SPDX-License-Identifier: Apache-2.0
// The choice of a leader from the replicas' reports, for LogReports. At most one disk is assumed to
// be wrong, so the more complete of two eligible logs has all committed records. Pure.
#pragma once

#include <optional>
#include <span>

#include <cairn/metadata/log_reports.hpp>

namespace cairn::metadata {

struct ReportedLog {
  BrokerId broker;
  LogReport log;
  bool is_eligible = false;
  bool is_active = false;  // its broker may lead now
  bool is_healthy = true;  // its disk
};

struct LogComparison {
  std::span<const ReportedLog> logs;  // in the order of the replicas
  std::size_t eligible = 0;           // replicas, whether they have reported or not
  std::size_t offline = 0;            // eligible replicas whose broker lacks their directory
  bool awaits_reports = false;        // a running replica has not reported yet
  bool allows_unclean = false;
};

struct ChosenLeader {
  BrokerId broker;
  bool is_unclean = false;
};

/// Empty: the evidence does not suffice yet, or the best replica's broker is not active yet.
std::optional<ChosenLeader> choose_leader(const LogComparison& comparison);
/// Null if `logs` is empty.
const ReportedLog* most_complete_of(std::span<const ReportedLog> logs);

}  // namespace cairn::metadata
