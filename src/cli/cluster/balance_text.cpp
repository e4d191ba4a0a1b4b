// SPDX-License-Identifier: Apache-2.0
#include "balance_text.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>

#include "core/output.hpp"
#include "reassign_wait.hpp"

namespace cairn::cli {
namespace {

constexpr std::size_t most_listed_moves = 20;

std::string size_text(std::int64_t bytes) { return human_bytes(static_cast<double>(bytes)); }

std::string before_and_after(const std::string& before, const std::string& after) {
  return before == after ? before : fmt::format("{} -> {}", before, after);
}

std::string with_rest(const Table& table, std::size_t all) {
  return table.text() +
         (all > most_listed_moves
              ? fmt::format("and {} more; --json lists all\n",
                            human_count(static_cast<std::int64_t>(all - most_listed_moves)))
              : "");
}

std::string copies_text(const std::vector<diagnosis::Copy>& copies) {
  if (copies.empty()) return "";
  Table table({"PARTITION", "FROM", "TO", ">LEFT", "REASON"});
  for (std::size_t i = 0; i < std::min(copies.size(), most_listed_moves); ++i) {
    const diagnosis::Copy& copy = copies[i];
    const std::string_view other = copy.from == copy.to ? "another directory" : "manual";
    table.add({fmt::format("{}", copy.partition),
               copy.from == no_broker ? "-" : fmt::format("{}", copy.from),
               fmt::format("{}", copy.to), size_text(copy.bytes_left),
               std::string(copy.reason ? to_string(*copy.reason) : other)});
  }
  return fmt::format("\nin progress: {}\n{}", counted(std::ssize(copies), "move"),
                     with_rest(table, copies.size()));
}

}  // namespace

std::string mode_text(const diagnosis::BalanceReport& report) {
  const balance::Status& status = report.facts.status;
  const bool has_round = status.mode == balance::Mode::on && status.state.has_round();
  const bool waits = report.plan->is_waiting() && report.plan->empty() && report.copies.empty();
  const std::string_view round =
      waits ? "it waits to even out the cluster" : "it is evening out the cluster";
  std::string text = fmt::format("the balancer is {}: {}\n", to_string(status.mode),
                                 has_round ? round : explain(status.mode));
  for (const balance::Drain& drain : status.settings.drains) {
    text += fmt::format("decommissioning {}broker {}\n",
                        drain.directory.empty() ? "" : printable(drain.directory) + " on ",
                        drain.broker);
  }
  return text;
}

std::string brokers_text(const diagnosis::BalanceReport& report) {
  const auto percent = [](const balance::BrokerLoad& load) {
    return load.disk_percent ? fmt::format("{:.0f} %", *load.disk_percent) : "-";
  };
  Table table({">BROKER", "RACK", "STATE", ">REPLICAS", ">LEADERS", ">BYTES", ">DISK"});
  const std::vector<balance::BrokerLoad> present = report.present_loads();
  for (std::size_t i = 0; i < present.size(); ++i) {
    const balance::BrokerLoad &before = present[i], &after = report.plan->after[i];
    const std::string_view rack = report.rack_of(before.id);
    table.add({fmt::format("{}", before.id), std::string(rack.empty() ? "-" : rack),
               std::string(report.state_of(before.id)),
               before_and_after(human_count(before.replicas), human_count(after.replicas)),
               before_and_after(human_count(before.leaders), human_count(after.leaders)),
               before_and_after(size_text(before.bytes), size_text(after.bytes)),
               before_and_after(percent(before), percent(after))});
  }
  return table.text();
}

std::string moves_text(const diagnosis::BalanceReport& report) {
  const balance::Plan& plan = *report.plan;
  if (plan.empty()) return copies_text(report.copies);
  Table table({"PARTITION", "FROM", "TO", ">BYTES", "REASON"});
  std::size_t all = 0;
  for (const balance::Move& move : plan.moves) {
    if (++all > most_listed_moves) continue;
    table.add({fmt::format("{}", move.partition), with_commas(move.from), with_commas(move.to),
               size_text(move.bytes_to_copy()), describe(move)});
  }
  for (const balance::DirectoryMove& move : plan.directory_moves) {
    if (++all > most_listed_moves) continue;
    table.add({fmt::format("{}", move.partition), balance::Drain{move.broker, move.from}.text(),
               balance::Drain{move.broker, move.to}.text(), size_text(move.bytes), describe(move)});
  }
  return fmt::format("{}\nplan: {}, {} to copy\n{}", copies_text(report.copies),
                     counted(static_cast<std::int64_t>(all), "move"),
                     size_text(plan.bytes_to_copy()), with_rest(table, all));
}

std::string obstacles_text(const diagnosis::BalanceReport& report) {
  std::string text = report.plan->obstacles.empty() ? "" : "\nobstacles:\n";
  for (const balance::Obstacle& obstacle : report.plan->obstacles)
    text += fmt::format("  {}\n", printable(describe(obstacle)));
  return text;
}

std::string progress_bar(double fraction) {
  constexpr std::size_t width = 20;
  fraction = clamp_value(fraction, 0.0, 1.0);
  const auto done = static_cast<std::size_t>(fraction * width);
  return fmt::format("[{}{}] {:.0f} %", std::string(done, '#'), std::string(width - done, '-'),
                     100 * fraction);
}

}  // namespace cairn::cli
