// SPDX-License-Identifier: Apache-2.0
// The search of the record browser: text or an RE2 expression, in parts of a record or in one field
// of their JSON. Invariant: the time for one record is bounded. Owner: the request.
#pragma once

#include <memory>

#include "shown_record.hpp"

namespace re2 {
class RE2;
}

namespace cairn::console {

class RecordFilter {
 public:
  enum class Part : std::uint8_t { all, key, value, headers };
  enum class Syntax : std::uint8_t { substring, regex };

  /// `field` is a dotted path, or the name of a header; empty means the whole content.
  static Result<RecordFilter> make(std::string text, Syntax syntax, Part part, std::string field);
  bool matches_all() const { return expression_ == nullptr; }
  bool matches(const ShownRecord& shown) const;
  /// A large expression is applied only to the beginning of a large key, value or header.
  std::size_t longest_searched() const { return longest_searched_; }
  bool reads_whole(const ShownRecord& shown) const;

 private:
  bool is_in(std::string_view text) const;
  bool is_in(record::OptionalBytes bytes, const std::optional<registry::Decoded>& decoded) const;

  Part part_ = Part::all;
  std::string field_;
  std::size_t longest_searched_ = SIZE_MAX;
  std::shared_ptr<const re2::RE2> expression_;
};

}  // namespace cairn::console
