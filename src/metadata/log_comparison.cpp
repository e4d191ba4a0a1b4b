// SPDX-License-Identifier: Apache-2.0
#include "log_comparison.hpp"

#include <algorithm>
#include <compare>
#include <tuple>

#include <cairn/base/mutant.hpp>

namespace cairn::metadata {
namespace {

/// A log whose records were all deleted has no last epoch, but its end offset still counts.
std::strong_ordering compare_logs(const LogReport& a, const LogReport& b) {
  if (MUTANT("D2")) return std::strong_ordering::equal;
  const bool both_have_epochs = a.last_epoch != no_epoch && b.last_epoch != no_epoch;
  if (both_have_epochs && a.last_epoch != b.last_epoch) return a.last_epoch <=> b.last_epoch;
  return a.log_end <=> b.log_end;
}

bool is_worse_leader(const ReportedLog& a, const ReportedLog& b) {
  if (const auto order = compare_logs(a.log, b.log); order != 0) return order < 0;
  const auto rank = [](const ReportedLog& one) {
    return std::tuple(one.is_eligible, one.log.evidence != LogEvidence::loss, one.is_active,
                      one.is_healthy);
  };
  return rank(a) < rank(b);
}

template <class Filter>
const ReportedLog* best_of(std::span<const ReportedLog> logs, Filter filter) {
  const ReportedLog* best = nullptr;
  for (const ReportedLog& one : logs) {
    if (filter(one) && (best == nullptr || is_worse_leader(*best, one))) best = &one;
  }
  return best;
}

/// The offset up to which records are known to be committed. A replica that is neither eligible nor
/// ahead may remember a high watermark from before an unclean election.
Offset known_committed(std::span<const ReportedLog> logs) {
  const ReportedLog* best = best_of(logs, std::mem_fn(&ReportedLog::is_eligible));
  Offset committed(0);
  if (best == nullptr || MUTANT("D2")) return committed;
  for (const ReportedLog& one : logs) {
    if (one.is_eligible || compare_logs(one.log, best->log) > 0) {
      committed = std::max(committed, one.log.high_watermark);
    }
  }
  return committed;
}

/// The eligible replica that has all committed records by the evidence; null if there is none yet.
const ReportedLog* find_complete(const LogComparison& comparison, Offset committed) {
  const std::span<const ReportedLog> logs = comparison.logs;
  const auto is_intact = [committed](const ReportedLog& one) {
    return one.is_eligible && one.log.evidence != LogEvidence::loss && one.log.log_end >= committed;
  };
  const ReportedLog* proven = best_of(logs, [&](const ReportedLog& one) {
    // An emptied partition directory may look like a log that never had records.
    const bool is_plausible = one.log.log_end > Offset(0) || !comparison.awaits_reports;
    const bool is_proven = one.log.evidence == LogEvidence::proven || MUTANT("D1");
    return is_intact(one) && one.is_active && is_proven && is_plausible;
  });
  if (proven != nullptr) return proven;
  // A replica that reports a loss, or whose directory is offline, is the one wrong disk.
  const bool is_confirmed = std::ranges::count_if(logs, &ReportedLog::is_eligible) >= 2;
  const bool is_alone = comparison.eligible - comparison.offline == 1 && !comparison.awaits_reports;
  return is_confirmed || is_alone ? best_of(logs, is_intact) : nullptr;
}

}  // namespace

const ReportedLog* most_complete_of(std::span<const ReportedLog> logs) {
  return best_of(logs, [](const ReportedLog&) { return true; });
}

std::optional<ChosenLeader> choose_leader(const LogComparison& comparison) {
  const Offset committed = known_committed(comparison.logs);
  const ReportedLog* complete = find_complete(comparison, committed);
  const ReportedLog* chosen = complete;
  if (chosen == nullptr) {
    const auto reported = std::ranges::count_if(comparison.logs, &ReportedLog::is_eligible);
    const bool all_reported = reported > 0 && std::cmp_equal(reported, comparison.eligible);
    if (comparison.awaits_reports || !(all_reported || comparison.allows_unclean)) {
      return std::nullopt;
    }
    chosen = best_of(comparison.logs,
                     [committed](const ReportedLog& one) { return one.log.log_end >= committed; });
    if (chosen == nullptr) chosen = most_complete_of(comparison.logs);
  }
  if (chosen == nullptr || !chosen->is_active) return std::nullopt;
  return ChosenLeader{.broker = chosen->broker, .is_unclean = complete == nullptr};
}

}  // namespace cairn::metadata
