// SPDX-License-Identifier: Apache-2.0
#include "options.hpp"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

namespace cairn::cli::kafka {

namespace {

const Option* option_named(std::span<const Option> options, std::string_view name) {
  const auto found = std::ranges::find(options, name, &Option::name);
  if (found == options.end()) return nullptr;
  return found->meant.empty() ? &*found : option_named(options, found->meant);
}

const Option* option_lettered(std::span<const Option> options, char letter) {
  const auto found = std::ranges::find(options, letter, &Option::letter);
  return found == options.end() ? nullptr : &*found;
}

bool is_number(std::string_view text, Takes takes) {
  const auto number = text::parse_integer(text);
  using Narrow = std::numeric_limits<std::int32_t>;
  return number &&
         (takes == Takes::number || (*number >= Narrow::min() && *number <= Narrow::max()));
}

/// A parsed argument that begins with a dash.
struct Word {
  const Option* option = nullptr;
  std::string_view name;  // as it was written, without dashes
  std::optional<std::string_view> value;
};

Word word_of(std::span<const Option> options, std::string_view argument) {
  Word word;
  const bool is_long = argument.starts_with("--");
  word.name = argument.substr(is_long ? 2 : 1);
  if (!is_long) {
    word.option = option_lettered(options, word.name.front());
    if (word.option) {
      if (word.name.size() > 1) word.value = word.name.substr(word.name[1] == '=' ? 2 : 1);
      // "-topic" is --topic, even where there is a -t.
      const std::string_view whole = word.name.substr(0, word.name.find('='));
      if (word.name.size() == 1 || !option_named(options, whole)) return word;
    }
  }
  word.value.reset();
  if (const auto equals = word.name.find('='); equals != std::string_view::npos) {
    word.value = word.name.substr(equals + 1);
    word.name = word.name.substr(0, equals);
  }
  word.option = option_named(options, word.name);
  return word;
}

}  // namespace

Result<Given> Given::read(std::span<const Option> options, std::span<const std::string> arguments) {
  Given given;
  const auto refuse = [](std::string why) { return invalid(std::move(why)); };
  for (std::size_t i = 0; i < arguments.size(); i++) {
    const std::string_view argument = arguments[i];
    if (argument == "--") {
      given.words_.insert(given.words_.end(),
                          arguments.begin() + static_cast<std::ptrdiff_t>(i + 1), arguments.end());
      break;
    }
    if (argument.size() < 2 || argument.front() != '-') {
      given.words_.emplace_back(argument);
      continue;
    }
    Word word = word_of(options, argument);
    if (!word.option) return refuse(fmt::format("{} is not a recognized option", word.name));
    const Option& option = *word.option;
    given.order_.emplace_back(option.name);
    auto& values = given.values_[std::string(option.name)];
    if (option.takes == Takes::nothing) {
      if (word.value) return refuse(fmt::format("Option {} takes no argument", option.name));
      continue;
    }
    if (!word.value && i + 1 < arguments.size()) {
      const bool is_left = option.takes == Takes::maybe && arguments[i + 1].starts_with('-');
      if (!is_left) word.value = arguments[++i];
    }
    if (!word.value && option.takes == Takes::maybe) continue;
    if (!word.value) return refuse(fmt::format("Option {} requires an argument", option.name));
    const bool repeats = option.takes == Takes::texts || option.takes == Takes::many;
    if (!values.empty() && !repeats) {
      return refuse(fmt::format(
          "Found multiple arguments for option {}, but you asked for only one", option.name));
    }
    const bool numeric = option.takes == Takes::integer || option.takes == Takes::number;
    if (numeric && !is_number(*word.value, option.takes)) {
      return refuse(
          fmt::format("Cannot parse argument '{}' of option {}", *word.value, option.name));
    }
    values.emplace_back(*word.value);
    while (option.takes == Takes::many && i + 1 < arguments.size() &&
           !arguments[i + 1].starts_with('-')) {
      values.push_back(arguments[++i]);
    }
  }
  return given;
}

std::string Given::text(std::string_view name, std::string_view otherwise) const {
  const auto found = values_.find(name);
  const bool is_there = found != values_.end() && !found->second.empty();
  return is_there ? found->second.front() : std::string(otherwise);
}

std::vector<std::string> Given::texts(std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::vector<std::string>() : found->second;
}

std::optional<std::int64_t> Given::number(std::string_view name) const {
  return text::parse_integer(text(name));
}

Rules& Rules::needs(std::string_view name) {
  return demand(given_.has(name), fmt::format("Missing required argument \"[{}]\"", name));
}

Rules& Rules::excludes(std::string_view name, std::initializer_list<std::string_view> others) {
  for (const auto other : others) {
    demand(!given_.has(name) || !given_.has(other),
           fmt::format("Option \"[{}]\" can't be used with option \"[{}]\"", name, other));
  }
  return *this;
}

Rules& Rules::demand(bool holds, std::string_view complaint) {
  if (!holds && complaint_.empty()) complaint_ = complaint;
  return *this;
}

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> pieces;
  for (const std::string_view piece : text::split(text, separator)) {
    if (!text::trim(piece).empty()) pieces.emplace_back(text::trim(piece));
  }
  return pieces;
}

}  // namespace cairn::cli::kafka
