// SPDX-License-Identifier: Apache-2.0
// The kinds of work that are too long for a shard's thread. Each kind has one thread in a process,
// so work waits only for work of its own kind. A value.
#pragma once

#include <cstddef>
#include <cstdint>

namespace cairn::runtime {

enum class Work : std::uint8_t {
  records,     // recompression and conversion of batches: a producer or a follower waits
  request,     // what one request needs, and may take seconds: regular expressions, checksums
  transfer,    // short steps of an exchange with an identity provider: a login waits
  blocking,    // library calls that wait for another machine: a KDC, a network mount
  background,  // compaction and the balancer's plans: no client waits
};

inline constexpr std::size_t kinds_of_work = static_cast<std::size_t>(Work::background) + 1;

}  // namespace cairn::runtime
