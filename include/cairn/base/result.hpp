// SPDX-License-Identifier: Apache-2.0
// Expected failures: Result<T> holds a value or an Error of Kafka's vocabulary and a reason in
// plain words. We throw nothing.
//
//   TRY(auto size, file_size(name));      // in functions: returns the error, else declares size
//   CO_TRY(auto n, co_await file.read(…)); // in coroutines
//   TRY(check(x));                         // for Result<void>
//
// An argument with a comma outside parentheses needs parentheses of its own.
#pragma once

#include <cstdint>
#include <expected>
#include <string_view>
#include <type_traits>
#include <utility>

#include <cairn/base/error_code.hpp>
#include <cairn/base/error_detail.hpp>

namespace cairn {

/// What callers act upon where Kafka's code says less.
enum class Cause : std::uint8_t {
  unspecified,
  no_space,
  no_descriptor,
  not_found,
  exists,
  locked,
  refused,
  interrupted,
  log_changed,
};

// Each has one address in a program, so callers may compare it with Error::why.
inline constexpr char no_space_reason[] = "no space left on the device";
inline constexpr char no_descriptor_reason[] = "too many open files";
inline constexpr char not_found_reason[] = "no such file or directory";
inline constexpr char exists_reason[] = "the file already exists";
inline constexpr char locked_reason[] = "another process holds the lock";
inline constexpr char refused_reason[] = "the connection was refused";
inline constexpr char interrupted_reason[] = "the read was interrupted";

constexpr const char* to_string(Cause cause) {
  switch (cause) {
    case Cause::unspecified:
      return "";
    case Cause::no_space:
      return no_space_reason;
    case Cause::no_descriptor:
      return no_descriptor_reason;
    case Cause::not_found:
      return not_found_reason;
    case Cause::exists:
      return exists_reason;
    case Cause::locked:
      return locked_reason;
    case Cause::refused:
      return refused_reason;
    case Cause::interrupted:
      return interrupted_reason;
    case Cause::log_changed:
      return "the log changed during compaction";
  }
  return "";
}

struct [[nodiscard]] Error {
  ErrorCode code = ErrorCode::unknown_server_error;
  /// A literal: what was wrong, in words for a person. Never null.
  const char* why = "";
  Cause cause = Cause::unspecified;
  /// The full description, if it has parts that are known only at run time.
  ErrorDetail detail = {};

  /// The text to show or log: the detail if there is one, else `why`. Valid while this Error lives.
  const char* message() const { return detail.empty() ? why : detail.c_str(); }

  bool operator==(const Error& other) const { return code == other.code; }

  /// Structured bindings see the three released fields: `auto [code, why, cause] = error;`.
  template <std::size_t index, class Self>
  constexpr auto&& get(this Self&& self) {
    if constexpr (index == 0) return std::forward<Self>(self).code;
    if constexpr (index == 1) return std::forward<Self>(self).why;
    if constexpr (index == 2) return std::forward<Self>(self).cause;
  }
};

/// Also true for an error that names its cause by the constant alone: `fail(code, locked_reason)`.
inline bool has_cause(const Error& error, Cause cause) {
  return error.cause == cause || error.why == to_string(cause);
}

template <class T = void>
using Result = std::expected<T, Error>;

/// The value to return for a failure: `return fail(ErrorCode::corrupt_message, "bad CRC");`
inline std::unexpected<Error> fail(ErrorCode code, const char* why = "") {
  return std::unexpected(Error{code, why});
}
inline std::unexpected<Error> fail(ErrorCode code, Cause cause) {
  return std::unexpected(Error{code, to_string(cause), cause});
}
/// The same trouble under another code.
inline std::unexpected<Error> fail(ErrorCode code, const Error& error) {
  return std::unexpected(Error{code, error.why, error.cause, error.detail});
}
/// A failure whose description is built at run time. `why` summarizes it.
inline std::unexpected<Error> fail(ErrorCode code, const char* why, std::string_view detail) {
  return std::unexpected(Error{code, why, Cause::unspecified, ErrorDetail(detail)});
}
/// An unusable setting, argument or file, described by `message`.
inline std::unexpected<Error> invalid(std::string_view message) {
  return fail(ErrorCode::invalid_config, "invalid configuration or input", message);
}

/// The code of a result: none if it succeeded.
template <class T>
ErrorCode code_of(const Result<T>& result) {
  return result ? ErrorCode::none : result.error().code;
}

}  // namespace cairn

template <>
struct std::tuple_size<cairn::Error> : std::integral_constant<std::size_t, 3> {};
template <std::size_t index>
struct std::tuple_element<index, cairn::Error> {
  using type = std::remove_reference_t<decltype(std::declval<cairn::Error>().get<index>())>;
};

#define CAIRN_JOIN_(a, b) a##b
#define CAIRN_JOIN(a, b) CAIRN_JOIN_(a, b)
#define CAIRN_TRY_1(leave, name, expression) \
  auto&& name = (expression);                \
  if (!name) leave std::unexpected(name.error())
#define CAIRN_TRY_2(leave, name, declaration, expression) \
  auto&& name = (expression);                             \
  if (!name) leave std::unexpected(name.error());         \
  declaration = *std::move(name)
#define CAIRN_TRY_PICK(_1, _2, macro, ...) macro
#define TRY(...)                                          \
  CAIRN_TRY_PICK(__VA_ARGS__, CAIRN_TRY_2, CAIRN_TRY_1, ) \
  (return, CAIRN_JOIN(result_, __COUNTER__), __VA_ARGS__)
#define CO_TRY(...)                                       \
  CAIRN_TRY_PICK(__VA_ARGS__, CAIRN_TRY_2, CAIRN_TRY_1, ) \
  (co_return, CAIRN_JOIN(result_, __COUNTER__), __VA_ARGS__)
