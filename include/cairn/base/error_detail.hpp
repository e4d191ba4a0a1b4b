// SPDX-License-Identifier: Apache-2.0
// The text that an Error owns. It is one pointer and null for most errors, so that a Result stays
// small and cheap to return. Copies are independent, and may be used on different threads.
#pragma once

#include <string_view>
#include <utility>

namespace cairn {

class ErrorDetail {
 public:
  constexpr ErrorDetail() = default;
  explicit ErrorDetail(std::string_view text) : text_(text.empty() ? nullptr : copy_of(text)) {}
  constexpr ErrorDetail(const ErrorDetail& other)
      : text_(other.empty() ? nullptr : copy_of(other.text_)) {}
  constexpr ErrorDetail(ErrorDetail&& other) noexcept
      : text_(std::exchange(other.text_, nullptr)) {}
  constexpr ErrorDetail& operator=(ErrorDetail other) noexcept {
    std::swap(text_, other.text_);
    return *this;
  }
  constexpr ~ErrorDetail() { delete[] text_; }

  constexpr bool empty() const { return text_ == nullptr; }
  const char* c_str() const { return empty() ? "" : text_; }

 private:
  static const char* copy_of(std::string_view text);

  const char* text_ = nullptr;
};

}  // namespace cairn
