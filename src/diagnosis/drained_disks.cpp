// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/display.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/diagnosis/drained_disks.hpp>

namespace cairn::diagnosis {
namespace {

DrainedDisks unchecked_disks(std::string_view reason) {
  return {DrainedDisks::State::unchecked,
          fmt::format("{}, so it was not checked for strays. If there was an unclean election, "
                      "keep its disks: they may have the only copy of records",
                      reason)};
}

/// Empty if there is none. An earlier release names only one stray, so any may be in `directory`.
std::string stray_in(const BrokerFacts& broker, std::string_view directory) {
  const status::Report& report = broker.report;
  if (report.strays.empty()) return report.node()->first_stray;
  for (const status::Stray& stray : report.strays) {
    const std::string_view parent = std::string_view(stray.path).substr(0, stray.path.rfind('/'));
    const bool is_elsewhere = parent != directory && std::ranges::count(broker.directories, parent,
                                                                        &DirectoryFacts::path) > 0;
    if (directory.empty() || !is_elsewhere) return stray.path;
  }
  return "";
}

}  // namespace

DrainedDisks check_drained_disks(const Facts& facts, BrokerId id, std::string_view directory) {
  using State = DrainedDisks::State;
  const BrokerFacts* const broker = facts.broker(id);
  if (broker == nullptr) return unchecked_disks(fmt::format("broker {} is not running", id));
  const bool reports = facts.balance && facts.balance->status.agents.contains(id);
  if (broker->report.node() == nullptr && !reports)
    return unchecked_disks(fmt::format("broker {} does not report its state", id));
  if (broker->report.node() == nullptr || broker->directories.empty())
    return {State::needed, fmt::format("broker {} has not listed its strays; try again", id)};
  if (const std::string stray = stray_in(*broker, directory); !stray.empty() && !MUTANT("STRAY6")) {
    return {State::needed,
            fmt::format("broker {0} keeps a stray that may be the only copy of records. On that "
                        "broker, read them with `cairn log dump --records {1}`, delete it with "
                        "`rm -r {1}`, and run this command again",
                        id, shell_word(stray))};
  }
  DrainedDisks disks{State::empty};
  for (const DirectoryFacts& one : broker->directories) {
    if (!directory.empty() && one.path != directory) continue;
    if (!one.is_online) {
      disks = unchecked_disks(fmt::format("{} on broker {} is offline", one.path, id));
    } else if (one.logs > 0) {  // each may still become a stray
      return {State::needed,
              fmt::format("broker {} has not yet removed its last replicas; try again", id)};
    }
  }
  return disks;
}

}  // namespace cairn::diagnosis
