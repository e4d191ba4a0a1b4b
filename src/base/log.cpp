// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>

#include <cairn/base/log_level.hpp>

namespace cairn::logging {
namespace {

// Written once, before threads start, but for the level.
struct {
  Sink sink = nullptr;
  void* context = nullptr;
  int lowest = static_cast<int>(Level::info);  // threads read it while it changes
} target;

/// Clients choose their names: with these they could write lines of their own, or steer a terminal.
bool is_control(unsigned char c) { return c < ' ' || c == 0x7f; }

}  // namespace

void set_sink(Sink sink, void* context, Level lowest) {
  target.sink = sink;
  target.context = context;
  set_lowest_level(lowest);
}

Level lowest_level() { return Level(__atomic_load_n(&target.lowest, __ATOMIC_RELAXED)); }
void set_lowest_level(Level lowest) {
  __atomic_store_n(&target.lowest, static_cast<int>(lowest), __ATOMIC_RELAXED);
}

bool enabled(Level level) { return target.sink != nullptr && level >= lowest_level(); }

void write(Level level, std::string_view line) {
  if (!enabled(level)) return;
  if (std::ranges::none_of(line, is_control)) return target.sink(target.context, level, line);
  std::string plain;
  for (const char c : line) {
    plain += is_control(c) ? fmt::format("\\x{:02x}", static_cast<int>(c)) : std::string(1, c);
  }
  target.sink(target.context, level, plain);
}

}  // namespace cairn::logging
