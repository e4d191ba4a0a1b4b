// SPDX-License-Identifier: Apache-2.0
// Reads the parts of an RFC 3339 time, such as 2026-01-31T12:00:00.5+01:00. Each caller decides
// which parts its format requires.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace cairn {

/// Consumes a text from the front. After a mismatch it is never good again, and its results have
/// no meaning.
class TimeReader {
 public:
  explicit TimeReader(std::string_view text) : rest_(text) {}

  bool is_good() const { return is_good_; }
  bool is_complete() const { return is_good_ && rest_.empty(); }

  /// Consumes one of these characters, if it is next.
  bool skip(std::string_view any_of);
  void require(std::string_view any_of) { is_good_ &= skip(any_of); }

  /// "2026-01-31", as days since 1970.
  std::int64_t days();
  /// "12:00:00", as seconds since midnight.
  std::int64_t seconds();
  /// An optional ".123", in units of 10 to the minus `scale` seconds. A finer one is a mismatch.
  std::int64_t fraction(int scale);
  /// "Z" or "+01:00", as seconds ahead of UTC.
  std::int64_t zone_seconds();

 private:
  std::int64_t hours_and_minutes();
  int number(std::size_t digits, int highest);

  std::string_view rest_;
  bool is_good_ = true;
};

}  // namespace cairn
