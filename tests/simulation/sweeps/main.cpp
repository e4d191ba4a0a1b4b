// SPDX-License-Identifier: Apache-2.0
// cairn_sweep: runs the cases of one sweep. See `usage` below and SIMULATION.md.
#include <sys/resource.h>

#include <cairn/base/text.hpp>

#include "sweeps.hpp"

namespace cairn::sweeps {
namespace {

constexpr std::string_view usage = R"(Usage: cairn_sweep SWEEP [OPTION]...
Sweeps:
  calls           each I/O call fails, or the power fails there
  sectors         after a power loss, each sector is zeroed, garbage, unreadable or older
  files           after a power loss, each file is missing or cut short
Options:
  --nodes N       1 or 3, of which the first has the faults (default: 1)
  --all-crash     all nodes lose power before the damage
  --seed N        the scheduling, and what the power loss keeps (default: 1)
  --every N       run only every Nth case
  --offset N      with --every: the remainder of the case numbers (default: 0)
  --case N        run only this case
  --log           print the logs of the nodes and commands
  --list          print the cases without running them
)";

struct Arguments {
  std::string sweep;
  Setup setup;
  Outage outage = Outage::victim;
  Selection selection;
};

bool set_number(Arguments& arguments, std::string_view option, std::uint64_t number) {
  if (option == "--nodes" && (number == 1 || number == 3)) {
    arguments.setup.nodes = static_cast<int>(number);
  } else if (option == "--seed") {
    arguments.setup.seed = number;
  } else if (option == "--every") {
    arguments.selection.parts = number;
  } else if (option == "--offset") {
    arguments.selection.part = number;
  } else if (option == "--case") {
    arguments.selection.only = number;
  } else {
    return false;
  }
  return true;
}

std::optional<Arguments> parse(const std::vector<std::string_view>& words) {
  if (words.empty()) return std::nullopt;
  Arguments arguments;
  arguments.sweep = words.front();
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string_view option = words[i];
    if (option == "--all-crash") {
      arguments.outage = Outage::all;
    } else if (option == "--log") {
      arguments.setup.prints_log = true;
    } else if (option == "--list") {
      arguments.selection.only_lists = true;
    } else {
      const auto number = text::number<std::uint64_t>(++i < words.size() ? words[i] : "");
      if (!number || !set_number(arguments, option, *number)) return std::nullopt;
    }
  }
  if (arguments.selection.part >= arguments.selection.parts) return std::nullopt;
  return arguments;
}

std::optional<Problems> run_sweep(const Arguments& arguments, Cases& cases) {
  if (arguments.sweep == "calls") return sweep_calls(arguments.setup, cases);
  if (arguments.sweep == "sectors") return sweep_sectors(arguments.setup, arguments.outage, cases);
  if (arguments.sweep == "files") return sweep_files(arguments.setup, arguments.outage, cases);
  return std::nullopt;
}

/// Of this process and its cases.
double cpu_seconds_used() {
  double sum = 0;
  for (const auto who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage used{};
    ::getrusage(who, &used);
    for (const timeval& time : {used.ru_utime, used.ru_stime}) {
      sum += static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
    }
  }
  return sum;
}

int print_usage() {
  fmt::print(stderr, "{}", usage);
  return 2;
}

int run(const Arguments& arguments) {
  const std::string command =
      fmt::format("cairn_sweep {} --nodes {}{} --seed {}", arguments.sweep, arguments.setup.nodes,
                  arguments.outage == Outage::all ? " --all-crash" : "", arguments.setup.seed);
  Cases cases(arguments.selection, command);
  const std::optional<Problems> problems = run_sweep(arguments, cases);
  if (!problems) return print_usage();
  for (const std::string& problem : *problems) fmt::print("FAILED without a fault: {}\n", problem);
  fmt::print("{}: {} cases, {} ran, {} failed; {:.1f} s of CPU time\n", command, cases.count(),
             cases.ran(), cases.failed(), cpu_seconds_used());
  const bool has_run = cases.ran() > 0 || arguments.selection.only_lists;
  return problems->empty() && cases.failed() == 0 && has_run ? 0 : 1;
}

}  // namespace
}  // namespace cairn::sweeps

int main(int argc, char** argv) {
  const auto arguments = cairn::sweeps::parse({argv + 1, argv + argc});
  return arguments ? cairn::sweeps::run(*arguments) : cairn::sweeps::print_usage();
}
