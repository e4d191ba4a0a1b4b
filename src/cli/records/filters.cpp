// SPDX-License-Identifier: Apache-2.0
#include "filters.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::cli {
namespace {

using schema::RecordFilter;

enum class FilterForm : std::uint8_t { text, named_text };

struct FilterOption {
  const char* name;
  std::vector<std::string> FilterArguments::* texts;
  RecordFilter::Part part;
  FilterForm form;
  const char* help;
};

constexpr FilterOption filter_options[] = {
    {"--filter", &FilterArguments::anywhere, RecordFilter::Part::all, FilterForm::text,
     "Print only records that contain this text in their key, value or headers; all filters are "
     "repeatable, and a record must match each"},
    {"--filter-key", &FilterArguments::keys, RecordFilter::Part::key, FilterForm::text,
     "Print only records whose key contains this text"},
    {"--filter-value", &FilterArguments::values, RecordFilter::Part::value, FilterForm::text,
     "Print only records whose value contains this text"},
    {"--filter-header", &FilterArguments::headers, RecordFilter::Part::headers,
     FilterForm::named_text,
     "NAME or NAME=TEXT: print only records with a header of this name that contains the text"},
    {"--filter-field", &FilterArguments::fields, RecordFilter::Part::value, FilterForm::named_text,
     "PATH or PATH=TEXT: print only records whose JSON value has a field, such as user.id, that "
     "contains the text"}};

}  // namespace

void FilterArguments::declare(CLI::App& command) {
  for (const FilterOption& option : filter_options)
    command.add_option(option.name, this->*option.texts, option.help);
  command.add_flag("--filter-regex", are_regexes,
                   "Treat the text of each filter as a regular expression (RE2); ^ and $ make it "
                   "an exact match");
}

Result<RecordFilters> FilterArguments::filters() const {
  const auto syntax = are_regexes ? RecordFilter::Syntax::regex : RecordFilter::Syntax::substring;
  RecordFilters filters;
  for (const FilterOption& option : filter_options) {
    for (std::string text : this->*option.texts) {
      std::string name;
      if (option.form == FilterForm::named_text) {
        name = text.substr(0, text.find('='));
        text.erase(0, name.size() + 1);
      }
      if (option.form == FilterForm::text ? text.empty() : name.empty())
        return invalid(fmt::format("{} must not be empty", option.name));
      const bool is_path = option.texts == &FilterArguments::fields;
      if (is_path && (name.starts_with('.') || name.starts_with("$.") || name.contains('['))) {
        return invalid(
            "--filter-field takes names with dots between them, such as user.id; it searches every "
            "item of an array");
      }
      auto filter = RecordFilter::make(std::move(text), syntax, option.part, std::move(name));
      if (!filter) return invalid(fmt::format("{}: {}", option.name, filter.error().message()));
      filter->search_whole_records();
      filter->on_invalid_json([has_warned = false](const Error& error) mutable {
        if (std::exchange(has_warned, true)) return;
        fmt::print(stderr,
                   "cairn: warning: --filter-field skips values that are not valid JSON, which "
                   "--filter-value would search; the first: {}\n",
                   error.message());
      });
      filters.push_back(*std::move(filter));
    }
  }
  if (are_regexes && filters.empty())
    return invalid("--filter-regex needs a filter, such as --filter-key '^order-1$'");
  return filters;
}

bool matches_all(const RecordFilters& filters, const schema::SearchedRecord& record) {
  return std::ranges::all_of(filters, [&](const RecordFilter& one) { return one.matches(record); });
}

}  // namespace cairn::cli
