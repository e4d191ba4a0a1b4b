// SPDX-License-Identifier: Apache-2.0
// Numbers the cases of a sweep, and runs each selected one in a copy of this process. A case
// therefore does not repeat the history before its fault, and a failed assertion ends only that
// case. Owner: main.
#pragma once

#include <optional>
#include <string>

#include "oracle.hpp"

namespace cairn::sweeps {

/// The cases whose number leaves the remainder `part` if it is divided by `parts`, or only one.
struct Selection {
  std::uint64_t part = 0, parts = 1;
  std::optional<std::uint64_t> only = {};
  bool only_lists = false;
};

class Cases {
 public:
  /// `command` runs this sweep; a failing case prints it with its number.
  Cases(Selection selection, std::string command)
      : selection_(selection), command_(std::move(command)) {}

  /// Counts a case. Returns true in the copy, which must end with finish(). In the original it
  /// returns false, once the copy has ended.
  bool begin(const std::string& description);
  bool is_in_case() const { return is_in_case_; }
  [[noreturn]] void finish(const Problems& problems) const;

  std::uint64_t count() const { return count_; }
  std::uint64_t ran() const { return ran_; }
  std::uint64_t failed() const { return failed_; }

 private:
  void report(const Problems& problems) const;

  Selection selection_;
  std::string command_;
  std::string description_;  // of the last case
  std::uint64_t count_ = 0, ran_ = 0, failed_ = 0;
  bool is_in_case_ = false;
};

}  // namespace cairn::sweeps
