// SPDX-License-Identifier: Apache-2.0
// The one writer of JSON text: for --json, --print-config, the audit log and protocol dumps.
// Commas and colons are inserted automatically. The text is valid whatever the strings hold (bytes
// that are not UTF-8 become U+FFFD), and every number reads back as the value that was written.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/bytes.hpp>

namespace cairn {

class Json {
 public:
  Json& begin_object() { return open('{'); }
  Json& end_object() { return close('}'); }
  Json& begin_array() { return open('['); }
  Json& end_array() { return close(']'); }
  Json& key(std::string_view name);
  Json& value(std::string_view text);
  Json& value(const char* text) { return value(std::string_view(text)); }
  Json& value(std::int64_t number);
  Json& value(std::int32_t number) { return value(std::int64_t{number}); }
  /// A whole number has neither fraction nor exponent. NaN and infinity are null.
  Json& value(double number);
  Json& value(bool truth);
  Json& base64(BytesView content);
  Json& null() { return raw("null"); }
  /// Text that is JSON already.
  Json& raw(std::string_view json);
  /// A field of bytes that are usually text. Other bytes are written in base64, and the field's
  /// name then ends in _base64.
  Json& bytes(std::string_view name, const std::optional<BytesView>& content);
  template <class T>
  Json& field(std::string_view name, const T& content) {
    return key(name).value(content);
  }

  std::string& text() { return text_; }

 private:
  Json& open(char bracket);
  Json& close(char bracket);
  void separate();

  std::string text_;
  bool comma_ = false;
};

}  // namespace cairn
