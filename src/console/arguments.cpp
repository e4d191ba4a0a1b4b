// SPDX-License-Identifier: Apache-2.0
#include "arguments.hpp"

#include <algorithm>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <cairn/base/text.hpp>

namespace cairn::console {
namespace {

using Parsed = nlohmann::json;

std::optional<std::string> scalar_text(const Parsed& value) {
  if (value.is_null()) return std::nullopt;
  return value.is_string() ? value.get<std::string>() : value.dump();
}

Result<Arguments::Pairs> pairs_in(const std::string& name, const Parsed& value) {
  Arguments::Pairs pairs;
  for (auto item = value.begin(); item != value.end(); ++item) {
    if (value.is_object() && item->is_primitive()) {
      pairs.emplace_back(item.key(), scalar_text(*item));
    } else if (value.is_array() && item->is_object() && item->size() == 2 &&
               item->contains("name") && item->contains("value") && item->at("name").is_string() &&
               item->at("value").is_primitive()) {
      pairs.emplace_back(item->at("name").get<std::string>(), scalar_text(item->at("value")));
    } else {
      return invalid(fmt::format("{:.100} must hold names and values", name));
    }
  }
  return pairs;
}

}  // namespace

Result<Arguments> Arguments::of(const http::Request& request) {
  Arguments arguments;
  TRY(http::Fields parameters, http::parse_query(request.query));
  if (request.method == "GET") {
    for (auto& [name, value] : parameters) arguments.values_[name] = std::move(value);
    return arguments;
  }
  if (!parameters.empty())
    return invalid("a POST request takes its arguments in the body, not in the query");
  // The parser's error would quote the text, which may hold a password.
  const Parsed body = Parsed::parse(request.body, nullptr, /*allow_exceptions=*/false);
  if (!body.is_object()) return invalid("the body must be a JSON object in UTF-8");
  for (auto member = body.begin(); member != body.end(); ++member) {
    if (member->is_primitive()) {
      arguments.values_[member.key()] = scalar_text(*member);
    } else {
      TRY(arguments.pairs_[member.key()], pairs_in(member.key(), *member));
    }
  }
  return arguments;
}

std::optional<std::string> Arguments::optional(const char* name) {
  auto node = values_.extract(name);
  return node.empty() ? std::nullopt : std::move(node.mapped());
}

std::string Arguments::required(const char* name) {
  std::string value = text(name);
  if (value.empty()) reject(fmt::format("{} is required", name));
  if (value.size() > INT16_MAX) reject(fmt::format("{} is longer than {} bytes", name, INT16_MAX));
  return value;
}

std::optional<std::int64_t> Arguments::integer(const char* name, std::int64_t least,
                                               std::int64_t most) {
  const std::string value = text(name);
  if (value.empty()) return std::nullopt;
  const auto number = cairn::text::number<std::int64_t>(value);
  if (number && *number >= least && *number <= most) return number;
  reject(fmt::format("{} must be a whole number from {} to {}, found '{:.100}'", name, least, most,
                     value));
  return least;
}

std::int64_t Arguments::required_integer(const char* name, std::int64_t least, std::int64_t most) {
  const auto number = integer(name, least, most);
  if (!number) reject(fmt::format("{} is required", name));
  return number.value_or(least);
}

bool Arguments::flag(const char* name) {
  // An empty flag is not false: a change that was meant as a preview must not be applied.
  const auto found = values_.find(name);
  if (found != values_.end() && found->second.value_or("").empty())
    reject(fmt::format("{} must be true or false", name));
  return choice(name, {"false", "true"}) == 1;
}

std::size_t Arguments::choice(const char* name, const std::vector<std::string_view>& choices) {
  const std::string value = text(name);
  const auto found = std::ranges::find(choices, value);
  if (found != choices.end()) return static_cast<std::size_t>(found - choices.begin());
  if (!value.empty())
    reject(fmt::format("{} must be one of {}, found '{:.100}'", name, fmt::join(choices, ", "),
                       value));
  return 0;
}

Arguments::Pairs Arguments::pairs(const char* name) {
  auto node = pairs_.extract(name);
  return node.empty() ? Pairs() : std::move(node.mapped());
}

void Arguments::reject(std::string why) {
  if (problem_.empty()) problem_ = std::move(why);
}

Result<> Arguments::check() const {
  if (!problem_.empty()) return invalid(problem_);
  if (values_.empty() && pairs_.empty()) return {};
  const std::string& name = values_.empty() ? pairs_.begin()->first : values_.begin()->first;
  return invalid(fmt::format("the argument '{:.100}' is unknown, or has the wrong type", name));
}

}  // namespace cairn::console
