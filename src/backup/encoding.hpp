// SPDX-License-Identifier: Apache-2.0
// The encoding of a backup's values (BACKUP_FORMAT.md): zigzag varints, counted lists, and
// structs as the sequence of their fields(). The decoder accepts any bytes, and allocates only for
// those that it has read. Private to this module.
#pragma once

#include <cairn/backup/state.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/varint.hpp>

namespace cairn::backup {

template <class T>
concept HasFields = requires(T& value) { value.fields(); };

class Encoder {
 public:
  template <class... T>
  void write(const T&... values) {
    (put(values), ...);
  }
  Bytes& bytes() { return bytes_; }

 private:
  template <class T>
    requires(std::integral<T> || std::is_enum_v<T>)
  void put(T value) {
    append_varint(bytes_, static_cast<std::int64_t>(value));
  }
  template <class Tag, class T>
  void put(Strong<Tag, T> value) {
    put(value.value());
  }
  void put(double value) { put(std::bit_cast<std::int64_t>(value)); }
  void put(const Uuid& id) { write(id.high, id.low); }
  void put(const TopicPartition& id) { write(id.topic, id.partition); }
  void put(const std::string& text) { put_bytes(as_bytes(text)); }
  void put(const Bytes& content) { put_bytes(content); }
  void put_bytes(BytesView content) {
    put(content.size());
    append(bytes_, content);
  }
  template <class T>
  void put(const std::optional<T>& value) {
    put(value.has_value());
    if (value) put(*value);
  }
  template <class First, class Second>
  void put(const std::pair<First, Second>& pair) {
    write(pair.first, pair.second);
  }
  template <std::ranges::sized_range List>
  void put(const List& list) {
    put(list.size());
    for (const auto& element : list) put(element);
  }
  template <HasFields T>
  void put(const T& value) {
    std::apply([this](const auto&... field) { this->write(field...); }, value.fields());
  }

  Bytes bytes_;
};

/// After a failure it reads only zeros.
class Decoder {
 public:
  explicit Decoder(BytesView bytes) : rest_(bytes) {}

  template <class... T>
  void read(T&... values) {
    (get(values), ...);
  }
  bool is_complete() const { return is_good_ && rest_.empty(); }

 private:
  void require(bool condition) {
    is_good_ &= condition;
    if (!is_good_) rest_ = {};
  }
  std::int64_t number() {
    const std::optional<std::int64_t> value = read_varint64(rest_);
    require(value.has_value());
    return value.value_or(0);
  }
  /// Each element takes at least a byte.
  std::size_t count() {
    const auto value = static_cast<std::uint64_t>(number());
    require(value <= rest_.size());
    return is_good_ ? value : 0;
  }
  BytesView counted_bytes() {
    const std::size_t size = count();
    return std::exchange(rest_, rest_.subspan(size)).first(size);
  }

  template <class T>
    requires(std::integral<T> || std::is_enum_v<T>)
  void get(T& value) {
    const std::int64_t wide = number();
    value = static_cast<T>(wide);
    require(static_cast<std::int64_t>(value) == wide);
  }
  template <class Tag, class T>
  void get(Strong<Tag, T>& value) {
    T plain{};
    get(plain);
    require(plain >= -1);
    value = Strong<Tag, T>(plain);
  }
  void get(double& value) { value = std::bit_cast<double>(number()); }
  void get(Uuid& id) { read(id.high, id.low); }
  void get(TopicPartition& id) { read(id.topic, id.partition); }
  void get(std::string& text) { text = as_text(counted_bytes()); }
  void get(Bytes& content) { content = to_bytes(counted_bytes()); }
  template <class T>
  void get(std::optional<T>& value) {
    if (number() != 0) get(value.emplace());
  }
  template <class First, class Second>
  void get(std::pair<First, Second>& pair) {
    read(pair.first, pair.second);
  }
  template <class T>
  void get(std::vector<T>& list) {
    for (std::size_t left = count(); left > 0 && is_good_; --left) get(list.emplace_back());
  }
  template <class Key, class Value>
  void get(std::map<Key, Value>& rows) {
    for (std::size_t left = count(); left > 0 && is_good_; --left) {
      std::pair<Key, Value> row;
      get(row);
      rows.insert(rows.end(), std::move(row));
    }
  }
  template <HasFields T>
  void get(T& value) {
    std::apply([this](auto&... field) { this->read(field...); }, value.fields());
  }

  BytesView rest_;
  bool is_good_ = true;
};

/// Puts the magic text and the format before the body, and a checksum after it.
Bytes seal(std::string_view magic, BytesView body);
/// The body. corrupt_message, or unsupported_version for a later format.
Result<BytesView> unseal(std::string_view magic, BytesView bytes);

inline std::unexpected<Error> malformed() {
  return fail(ErrorCode::corrupt_message, "its content is malformed");
}

}  // namespace cairn::backup
