// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <cstdio>
#include <cstdlib>

#include <cairn/base/assert.hpp>
#include <cairn/base/fatal.hpp>

namespace cairn {
namespace {

FatalSink fatal_sink = [](const char* message) { std::fprintf(stderr, "%s\n", message); };

}  // namespace

void set_fatal_sink(FatalSink sink) { fatal_sink = sink; }

void assertion_failed(const char* file, int line, const char* condition, const char* why) {
  std::array<char, 1024> message{};
  std::snprintf(message.data(), message.size(), "cairn: invariant violated at %s:%d: %s (%s)", file,
                line, why, condition);
  fatal_sink(message.data());
  std::abort();
}

}  // namespace cairn
