// SPDX-License-Identifier: Apache-2.0
// The search of the console and of `cairn consume`: text or an RE2 expression, in parts of a record
// or in one field of their JSON. Invariant: the time for one record is bounded, unless the caller
// lifts that bound. Pure. A value.
#pragma once

#include <functional>
#include <memory>

#include <cairn/base/result.hpp>
#include <cairn/record/record.hpp>

namespace re2 {
class RE2;
}

namespace cairn::schema {

struct SearchedRecord {
  const record::RecordView& record;
  /// As they are shown, if a schema or a form has decoded them.
  std::optional<std::string_view> key = {}, value = {};
};

class RecordFilter {
 public:
  enum class Part : std::uint8_t { all, key, value, headers };
  enum class Syntax : std::uint8_t { substring, regex };

  /// `field` is a dotted path, or the name of a header; empty means the whole content.
  static Result<RecordFilter> make(std::string text, Syntax syntax, Part part, std::string field);
  bool matches_all() const { return expression_ == nullptr; }
  bool matches(const SearchedRecord& shown) const;
  /// A large expression is applied only to the beginning of a large key, value or header.
  std::size_t longest_searched() const { return longest_searched_; }
  void search_whole_records() { longest_searched_ = SIZE_MAX; }
  bool reads_whole(const SearchedRecord& shown) const;
  /// `report` is called for each text in which a field cannot be searched. That text is no match.
  void on_invalid_json(std::function<void(const Error&)> report) {
    on_invalid_json_ = std::move(report);
  }

 private:
  bool is_in(std::string_view text) const;
  bool is_in(record::OptionalBytes bytes, std::optional<std::string_view> decoded) const;

  Part part_ = Part::all;
  std::string field_;
  std::size_t longest_searched_ = SIZE_MAX;
  std::shared_ptr<const re2::RE2> expression_;
  std::function<void(const Error&)> on_invalid_json_;
};

}  // namespace cairn::schema
