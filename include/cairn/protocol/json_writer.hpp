// SPDX-License-Identifier: Apache-2.0
// The types of protocol messages as JSON, for generated write_json(). The text itself is written by
// base/json.hpp.
#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/json.hpp>
#include <cairn/protocol/message.hpp>

namespace cairn::protocol {

class JsonWriter {
 public:
  void begin_object() { json_.begin_object(); }
  void end_object() { json_.end_object(); }

  template <class T>
  void field(std::string_view name, const T& value) {
    key(name);
    put(value);
  }
  /// A struct, or an array or optional of structs.
  template <class T>
  void field(std::string_view name, const T& value, std::int16_t version) {
    key(name);
    put_struct(value, version);
  }
  void unknown_tags(const UnknownTags& tags);

  std::string text() && { return std::move(json_.text()); }

 private:
  void key(std::string_view name) { json_.key(name); }

  template <std::integral T>
  void put(T value) {
    json_.value(static_cast<std::int64_t>(value));
  }
  void put(bool value) { json_.value(value); }
  void put(double value);
  void put(ErrorCode value) { put(static_cast<std::int16_t>(value)); }
  void put(const Uuid& value) { put(value.text()); }
  void put(const std::string& value) { json_.value(value); }
  void put(const Bytes& value) { json_.base64(value); }
  void put(const Records& value) { json_.base64(value.view()); }

  template <class T>
  void put(const std::optional<T>& value) {
    value ? put(*value) : put_null();
  }
  template <class T>
  void put(const std::vector<T>& values) {
    put_array(values, [this](const T& value) { put(value); });
  }

  template <class T>
  void put_struct(const T& value, std::int16_t version) {
    write_json(*this, value, version);
  }
  template <class T>
  void put_struct(const std::optional<T>& value, std::int16_t version) {
    value ? put_struct(*value, version) : put_null();
  }
  template <class T>
  void put_struct(const std::vector<T>& values, std::int16_t version) {
    put_array(values, [&](const T& value) { put_struct(value, version); });
  }

  void put_null() { json_.null(); }
  template <class T, class Put>
  void put_array(const std::vector<T>& values, Put put_one) {
    json_.begin_array();
    for (const T& value : values) put_one(value);
    json_.end_array();
  }

  Json json_;
};

}  // namespace cairn::protocol
