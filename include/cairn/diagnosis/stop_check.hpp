// SPDX-License-Identifier: Apache-2.0
// What would suffer if some nodes stopped now. Invariant: only new harm counts, so a node that
// already serves nothing may always be stopped. Pure.
#pragma once

#include <set>

#include <cairn/diagnosis/health.hpp>

namespace cairn::diagnosis {

struct StopRisk {
  enum class Kind : std::uint8_t { unknown_state, quorum, offline, under_min_isr };
  Kind kind = Kind::offline;
  TopicPartition partition = {};         // of the last two kinds
  std::vector<BrokerId> remaining = {};  // working voters, or replicas in sync
  std::size_t required = 0;
  /// It would suffer as much if all other nodes worked, so waiting does not help.
  bool is_unavoidable = false;
};

/// Worst first. REQUIRES: status.silent has the brokers that do not respond.
std::vector<StopRisk> stop_risks(const ClusterStatus& status, const std::set<BrokerId>& stopping);
std::string_view to_string(StopRisk::Kind kind);
/// One sentence, without a full stop.
std::string describe(const StopRisk& risk);

}  // namespace cairn::diagnosis
