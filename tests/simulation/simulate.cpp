// SPDX-License-Identifier: Apache-2.0
// cairn_simulate: runs seeds of one kind, or searches for the seeds that fail without a guard. See
// `usage` below and SIMULATION.md.
#include <atomic>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <expected>
#include <map>
#include <ranges>
#include <string>
#include <string_view>

#include <fmt/ranges.h>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>

#include "kinds.hpp"
#include "mutants.hpp"
#include "world/world.hpp"

namespace {

using cairn::simulation::RunResult;
using cairn::simulation::SimulatedKind;

constexpr std::string_view usage = R"(Usage: cairn_simulate [OPTION]...
  --kind KIND      the kind of run (default: node)
  --list-kinds     print the kinds, one per line
  --first SEED     the first seed (default: 1)
  --seeds N        the number of seeds (default: 20)
  --seconds N      virtual seconds of faults (default: 60)
  --rounds N       rounds of a storage run (default: 400)
  --twice N        run every Nth seed twice and compare the traces (default: 10; 0: none)
  --until-found    stop at the first seed that fails
  --log            print the logs of the nodes and clients
  --plans          also print the plan of each seed that passes
  --mutant ID      disable this guard (docs/internals/GUARDS.md)
  --mutants IDS    for each guard (all, or ID,ID), search for a seed that fails without it
  --most N         the number of seeds in each such search (default: 1000)
  --help           print this text
)";

enum class OptionValue { none, number, text };

const std::map<std::string_view, OptionValue> known_options{
    {"--kind", OptionValue::text},      {"--list-kinds", OptionValue::none},
    {"--first", OptionValue::number},   {"--seeds", OptionValue::number},
    {"--seconds", OptionValue::number}, {"--rounds", OptionValue::number},
    {"--twice", OptionValue::number},   {"--until-found", OptionValue::none},
    {"--log", OptionValue::none},       {"--mutant", OptionValue::text},
    {"--mutants", OptionValue::text},   {"--most", OptionValue::number},
    {"--help", OptionValue::none},      {"--plans", OptionValue::none}};

std::optional<std::uint64_t> to_number(std::string_view text) {
  std::uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number);
  return parsed.ec == std::errc() && parsed.ptr == end ? std::optional(number) : std::nullopt;
}

struct Arguments {
  std::map<std::string, std::string, std::less<>> given;

  std::uint64_t number(std::string_view name, std::uint64_t otherwise) const {
    const auto found = given.find(name);
    return found == given.end() ? otherwise : *to_number(found->second);
  }
  std::string text(std::string_view name, std::string_view otherwise) const {
    const auto found = given.find(name);
    return found == given.end() ? std::string(otherwise) : found->second;
  }
  /// Null if --kind names none.
  const SimulatedKind* kind() const {
    const auto kinds = cairn::simulation::simulated_kinds();
    const auto found = std::ranges::find(kinds, text("--kind", "node"), &SimulatedKind::name);
    return found != kinds.end() ? &*found : nullptr;
  }
};

auto kind_names() {
  return std::views::transform(cairn::simulation::simulated_kinds(), &SimulatedKind::name);
}

#ifdef CAIRN_MUTANTS
constexpr std::string_view why_no_mutants;
#else
constexpr std::string_view why_no_mutants =
    "this build cannot disable guards; use scripts/simulate";
#endif

bool is_mutant_id(std::string_view id) {
  const auto all = cairn::simulation::mutants();
  return std::ranges::find(all, id, &cairn::simulation::Mutant::id) != all.end();
}

/// Empty if the guard can be disabled.
std::string why_no_mutant(std::string_view id) {
  if (is_mutant_id(id)) return std::string(why_no_mutants);
  return fmt::format("unknown mutant \"{}\"; docs/internals/GUARDS.md lists the IDs", id);
}

/// Empty if the kind and the mutants exist.
std::string why_invalid(const Arguments& arguments) {
  if (arguments.kind() == nullptr) {
    return fmt::format("unknown kind \"{}\"; the kinds are {}", arguments.text("--kind", ""),
                       fmt::join(kind_names(), ", "));
  }
  const bool has_one = arguments.given.contains("--mutant");
  if (!has_one && !arguments.given.contains("--mutants")) return "";
  if (has_one && arguments.given.contains("--mutants")) {
    return "--mutant and --mutants cannot be combined";
  }
  const std::string list = arguments.text(has_one ? "--mutant" : "--mutants", "");
  if (has_one || list.empty()) return why_no_mutant(list);
  if (list == "all") return std::string(why_no_mutants);
  for (const auto id : std::views::split(list, ',')) {
    if (!is_mutant_id(std::string_view(id))) return why_no_mutant(std::string_view(id));
  }
  return std::string(why_no_mutants);
}

std::expected<Arguments, std::string> parse_arguments(std::span<char*> words) {
  Arguments arguments;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string name = words[i];
    const auto option = known_options.find(name);
    if (option == known_options.end()) {
      return std::unexpected(fmt::format("unknown option \"{}\"; --help lists the options", name));
    }
    std::string& value = arguments.given[name];
    if (option->second == OptionValue::none) continue;
    if (++i == words.size()) return std::unexpected(fmt::format("{} requires a value", name));
    value = words[i];
    if (option->second == OptionValue::number && !to_number(value)) {
      return std::unexpected(
          fmt::format("{} requires a non-negative integer, not \"{}\"", name, value));
    }
  }
  if (std::string why = why_invalid(arguments); !why.empty()) return std::unexpected(why);
  return arguments;
}

void print_line(void*, cairn::logging::Level, std::string_view line) {
  fmt::print(stderr, "{} {}\n", cairn::world::World::moment(), line);
}

RunResult run_once(const Arguments& arguments, std::uint64_t seed) {
  return arguments.kind()->run({.seed = seed,
                                .faulty = std::chrono::seconds(arguments.number("--seconds", 60)),
                                .rounds = static_cast<int>(arguments.number("--rounds", 400))});
}

std::atomic<std::uint64_t> seed_now{0};

/// An assertion or a sanitizer ends the program: say which seed it was.
void tell_seed(int) {
  std::fprintf(stderr, "seed %llu ended the run\n",
               static_cast<unsigned long long>(seed_now.load()));
  std::_Exit(134);
}

bool report(const Arguments& arguments, std::uint64_t seed, const RunResult& result) {
  if (result.violations.empty()) {
    if (arguments.given.contains("--plans")) fmt::print("seed {} passed ({})\n", seed, result.plan);
    return true;
  }
  fmt::print("seed {} broke ({})\n", seed, result.plan);
  for (std::size_t i = 0; i < result.violations.size() && i < 5; ++i) {
    fmt::print("  {}: {}\n", result.violations[i].invariant, result.violations[i].what);
  }
  std::string replay = fmt::format("scripts/simulate 1 --first {} --log", seed);
  for (const char* const key : {"--kind", "--seconds", "--rounds", "--mutant"}) {
    if (arguments.given.contains(key))
      replay += fmt::format(" {} {}", key, arguments.text(key, ""));
  }
  fmt::print("  replay: {}\n", replay);
  std::fflush(stdout);
  return false;
}

double seconds_since(std::chrono::steady_clock::time_point began) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
}

bool is_one_of(std::string_view list, std::string_view word) {
  return fmt::format(",{},", list).find(fmt::format(",{},", word)) != std::string::npos;
}

int run_seeds(const Arguments& arguments) {
  const std::uint64_t first = arguments.number("--first", 1);
  const std::uint64_t count = arguments.number("--seeds", 20);
  const std::uint64_t twice = arguments.number("--twice", 10);
  std::uint64_t bad = 0, ran = 0, acknowledged = 0, faults = 0;
  cairn::Duration virtual_time{0};
  const auto began = std::chrono::steady_clock::now();
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    seed_now = seed;
    const RunResult result = run_once(arguments, seed);
    bad += report(arguments, seed, result) ? 0 : 1;
    acknowledged += result.acknowledged;
    faults += result.faults;
    virtual_time += result.virtual_time;
    ++ran;
    if (bad > 0 && arguments.given.contains("--until-found")) break;
    if (twice > 0 && (seed - first) % twice == 0 &&
        run_once(arguments, seed).trace_hash != result.trace_hash) {
      fmt::print("seed {} left another trace when it ran again\n", seed);
      ++bad;
    }
  }
  const double took = seconds_since(began);
  const auto simulated = std::chrono::duration<double>(virtual_time).count();
  fmt::print(
      "{} {} seeds, {} broke; {:.2f} virtual hours in {:.1f} s ({:.0f} times as fast); "
      "{} acknowledged, {} faults\n",
      ran, arguments.text("--kind", "node"), bad, simulated / 3600, took, simulated / took,
      acknowledged, faults);
  return bad == 0 ? 0 : 1;
}

bool is_wanted(std::string_view wanted, std::string_view id) {
  return wanted == "all" || is_one_of(wanted, id);
}

int run_mutants(const Arguments& arguments) {
  const std::string wanted = arguments.text("--mutants", "all");
  const std::uint64_t most = arguments.number("--most", 1000);
  int missed = 0;
  fmt::print("| guard | without it | run | seeds | found as |\n|---|---|---|---|---|\n");
  for (const cairn::simulation::Mutant& mutant : cairn::simulation::mutants()) {
    if (!is_wanted(wanted, mutant.id)) continue;
    const bool here = mutant.kind != cairn::simulation::RunKind::other;
    const auto found = cairn::simulation::find_missing(mutant, most);
    missed += here && !found ? 1 : 0;
    const std::string seeds = found  ? fmt::format("{}", found->seed)
                              : here ? fmt::format("**not in {}**", most)
                                     : "–";
    fmt::print("| {} | {} | {} | {} | {} |\n", mutant.id, mutant.guard,
               cairn::simulation::name_of(mutant.kind), seeds, found ? found->what : "");
    std::fflush(stdout);
  }
  return missed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const auto arguments =
      parse_arguments(std::span(argv, static_cast<std::size_t>(argc)).subspan(1));
  if (!arguments) {
    fmt::print(stderr, "cairn_simulate: {}\n", arguments.error());
    return 2;
  }
  const auto has = [&arguments](std::string_view name) { return arguments->given.contains(name); };
  if (has("--help")) {
    fmt::print("{}", usage);
    return 0;
  }
  if (has("--list-kinds")) {
    fmt::print("{}\n", fmt::join(kind_names(), "\n"));
    return 0;
  }
  if (has("--log")) cairn::logging::set_sink(print_line, nullptr, cairn::logging::Level::trace);
  if (has("--mutants")) return run_mutants(*arguments);
  std::signal(SIGABRT, tell_seed);
#ifdef CAIRN_MUTANTS
  if (has("--mutant")) cairn::choose_mutant(arguments->text("--mutant", ""));
#endif
  return run_seeds(*arguments);
}
