// SPDX-License-Identifier: Apache-2.0
// How `cairn cluster balance` and `decommission` print a report. Invariant: names from the cluster
// are made printable. Owner: the command.
#pragma once

#include <cairn/diagnosis/balance_report.hpp>

namespace cairn::cli {

/// Each ends with a line break, or is empty.
std::string mode_text(const diagnosis::BalanceReport& report);
std::string brokers_text(const diagnosis::BalanceReport& report);
std::string moves_text(const diagnosis::BalanceReport& report);
std::string obstacles_text(const diagnosis::BalanceReport& report);

/// "[#####---------------] 25 %".
std::string progress_bar(double fraction);

}  // namespace cairn::cli
