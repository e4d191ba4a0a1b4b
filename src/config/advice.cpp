// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <span>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/config/advice.hpp>

namespace cairn::config {
namespace {

struct Unit {
  std::string_view word;
  std::int64_t factor;  // in ms or bytes
};

constexpr std::array<Unit, 8> time_units = {{{"ms", 1},
                                             {"s", 1000},
                                             {"sec", 1000},
                                             {"m", 60'000},
                                             {"min", 60'000},
                                             {"h", 3'600'000},
                                             {"d", 86'400'000},
                                             {"w", 604'800'000}}};
constexpr std::array<Unit, 10> size_units = {{{"b", 1},
                                              {"k", 1LL << 10},
                                              {"kb", 1LL << 10},
                                              {"kib", 1LL << 10},
                                              {"m", 1LL << 20},
                                              {"mb", 1LL << 20},
                                              {"mib", 1LL << 20},
                                              {"g", 1LL << 30},
                                              {"gb", 1LL << 30},
                                              {"gib", 1LL << 30}}};

/// What "7d" or "1GB" means in the unit of this key; empty if it is no such value.
std::string plain_number(std::string_view key, std::string_view value) {
  value = text::trim(value);
  const auto digits = std::min(value.find_first_not_of("0123456789"), value.size());
  const auto number = text::parse_integer(value.substr(0, digits));
  const auto word = text::lower(text::trim(value.substr(digits)));
  constexpr std::int64_t most = 1'000'000;
  if (!number || word.empty() || *number > most) return {};
  const bool is_time = key.ends_with(".ms") || key.ends_with(".seconds") ||
                       key.ends_with(".minutes") || key.ends_with(".hours");
  const std::int64_t divisor = key.ends_with(".seconds")   ? 1000
                               : key.ends_with(".minutes") ? 60'000
                               : key.ends_with(".hours")   ? 3'600'000
                                                           : 1;
  const std::span<const Unit> units =
      is_time ? std::span<const Unit>(time_units) : std::span<const Unit>(size_units);
  for (const auto& unit : units) {
    if (unit.word == word) return std::to_string(*number * unit.factor / divisor);
  }
  return {};
}

std::string expected(const Option& option) {
  switch (option.type) {
    case Type::boolean:
      return "use true or false";
    case Type::int16:
    case Type::int32:
    case Type::int64:
      if (option.name.ends_with(".ms")) return "use a whole number of milliseconds";
      if (option.name.ends_with(".bytes")) return "use a whole number of bytes";
      return "use a whole number";
    case Type::float64:
      return "use a number";
    default:
      return {};
  }
}

}  // namespace

std::string advice_on_value(const Option& option, std::string_view value) {
  const std::string number = plain_number(option.name, value);
  return number.empty() ? expected(option) : "units are not accepted, as in Kafka: use " + number;
}

std::string advice_on(Scope scope, std::string_view key, std::string_view value) {
  if (const Option* option = find(scope, key))
    return check_value(*option, value) ? "" : advice_on_value(*option, value);
  const std::string_view near = nearest(scope, key);
  return near.empty() ? "" : fmt::format("did you mean {}?", near);
}

}  // namespace cairn::config
