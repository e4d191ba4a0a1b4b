// SPDX-License-Identifier: Apache-2.0
// Decides when the heap's free pages go back to the system. A trim stalls all threads, and pages
// that are needed again cause page faults, so a load that only fluctuates must not cause one.
// Owner: the main task of cairnd.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace cairn::server {

class TrimRule {
 public:
  static constexpr std::chrono::seconds interval{30};
  static constexpr std::uint64_t smallest_gain = std::uint64_t{16} << 20;

  /// Call it at each interval. True if most of the memory was unused at this call and the last.
  bool is_due(std::uint64_t resident, std::uint64_t allocated) {
    const std::uint64_t unused = resident - std::min(resident, allocated);
    unreturnable_ = std::min(unreturnable_, unused);
    const bool is_wasteful = unused - unreturnable_ >= std::max(smallest_gain, allocated);
    const bool is_second = is_wasteful && was_wasteful_;
    was_wasteful_ = is_wasteful && !is_second;
    return is_second;
  }

  /// What a trim has left is in pages that are partly used, or outside the heap.
  void trimmed(std::uint64_t resident, std::uint64_t allocated) {
    unreturnable_ = resident - std::min(resident, allocated);
  }

 private:
  std::uint64_t unreturnable_ = 0;
  bool was_wasteful_ = false;
};

}  // namespace cairn::server
