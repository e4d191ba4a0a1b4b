// SPDX-License-Identifier: Apache-2.0
// Whether the disks of a drained broker or log directory may be discarded. A stray on them may be
// the only copy of records, although the metadata assigns nothing to them. Pure.
#pragma once

#include <string>
#include <string_view>

#include <cairn/diagnosis/facts.hpp>

namespace cairn::diagnosis {

struct DrainedDisks {
  enum class State : std::uint8_t {
    needed,     // they have a stray, or the broker has not yet shown that they have none
    unchecked,  // waiting would not help: the broker or directory is down, or reports no strays
    empty,
  };
  State state = State::needed;
  std::string why = {};  // with the remedy
};

/// An empty `directory` means all of the broker's.
DrainedDisks check_drained_disks(const Facts& facts, BrokerId id, std::string_view directory);

}  // namespace cairn::diagnosis
