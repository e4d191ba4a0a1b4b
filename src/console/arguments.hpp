// SPDX-License-Identifier: Apache-2.0
// The arguments of an API request, from its query or its JSON body. Each getter returns a usable
// value and remembers the first problem, so that a handler reads all arguments and checks once.
// Invariant: an argument that no getter has read is a problem, not ignored. Owner: the request.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <cairn/http/message.hpp>

namespace cairn::console {

class Arguments {
 public:
  /// Names and values of an object, or of a list of objects with the members name and value.
  using Pairs = std::vector<std::pair<std::string, std::optional<std::string>>>;

  static Result<Arguments> of(const http::Request& request);

  std::string required(const char* name);
  /// Nothing if it is absent or null.
  std::optional<std::string> optional(const char* name);
  std::string text(const char* name) { return optional(name).value_or(""); }
  std::optional<std::int64_t> integer(const char* name, std::int64_t least = 0,
                                      std::int64_t most = INT32_MAX);
  std::int64_t required_integer(const char* name, std::int64_t least = 0,
                                std::int64_t most = INT32_MAX);
  bool flag(const char* name);
  /// The place of the value among the choices; the first is the default.
  std::size_t choice(const char* name, const std::vector<std::string_view>& choices);
  Pairs pairs(const char* name);

  void reject(std::string why);
  /// After all getters.
  Result<> check() const;

 private:
  std::map<std::string, std::optional<std::string>, std::less<>> values_;  // not read yet
  std::map<std::string, Pairs, std::less<>> pairs_;
  std::string problem_;
};

}  // namespace cairn::console
