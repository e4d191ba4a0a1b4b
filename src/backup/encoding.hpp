// SPDX-License-Identifier: Apache-2.0
// The encoding of a backup's values (BACKUP_FORMAT.md): zigzag varints, counted lists, and
// structs as their size and the sequence of their fields(). The decoder accepts any bytes, and
// allocates only for those that it has read. Private to this module.
#pragma once

#include <cairn/backup/pack.hpp>
#include <cairn/backup/point.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/varint.hpp>

namespace cairn::backup {

template <class T>
concept HasFields = requires(T& value) { value.fields(); };

/// In format 1, a struct has no size, and only this number of its first fields.
template <class T>
inline constexpr std::size_t format_1_fields = 0;
template <>
inline constexpr std::size_t format_1_fields<PointHeader> = 14;
template <>
inline constexpr std::size_t format_1_fields<Changes> = 11;
template <>
inline constexpr std::size_t format_1_fields<Topic> = 6;
template <>
inline constexpr std::size_t format_1_fields<Copy> = 11;
template <>
inline constexpr std::size_t format_1_fields<OffsetKey> = 4;
template <>
inline constexpr std::size_t format_1_fields<GroupOffset> = 4;
template <>
inline constexpr std::size_t format_1_fields<Acl> = 7;
template <>
inline constexpr std::size_t format_1_fields<Credential> = 2;
template <>
inline constexpr std::size_t format_1_fields<LastSeen> = 2;
template <>
inline constexpr std::size_t format_1_fields<Loss> = 4;
template <>
inline constexpr std::size_t format_1_fields<Extent> = 7;
template <>
inline constexpr std::size_t format_1_fields<AbortedTransaction> = 3;

/// Calls `visit` for each field of a struct that the format has.
template <class T, class Visit>
void for_each_field(T& value, Format format, Visit visit) {
  std::size_t left = format == Format::one ? format_1_fields<std::remove_const_t<T>> : SIZE_MAX;
  const auto visit_if_present = [&](auto& field) {
    if (left == 0) return;
    --left;
    visit(field);
  };
  std::apply([&](auto&... field) { (visit_if_present(field), ...); }, value.fields());
}

class Encoder {
 public:
  explicit Encoder(Format format) : format_(format) {}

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
    const auto put_field = [this](const auto& field) { this->write(field); };
    if (format_ == Format::one) return for_each_field(value, format_, put_field);
    Bytes before = std::exchange(bytes_, {});
    for_each_field(value, format_, put_field);
    const Bytes fields = std::exchange(bytes_, std::move(before));
    put_bytes(fields);
  }

  Format format_;
  Bytes bytes_;
};

struct Frame {
  Format format = Format::two;
  BytesView body = {};
};

/// After a failure it reads only zeros.
class Decoder {
 public:
  explicit Decoder(const Frame& frame) : format_(frame.format), rest_(frame.body) {}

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
  /// Fields that the writer did not know keep their defaults, and unknown ones are skipped.
  template <HasFields T>
  void get(T& value) {
    if (format_ == Format::one)
      return for_each_field(value, format_, [this](auto& field) { this->read(field); });
    Decoder fields({format_, counted_bytes()});
    for_each_field(value, format_, [&fields](auto& field) {
      if (!fields.rest_.empty()) fields.read(field);
    });
    require(fields.is_good_);
  }

  Format format_;
  BytesView rest_;
  bool is_good_ = true;
};

/// Puts the magic text and the format before the body, and a checksum after it.
Bytes seal(std::string_view magic, const Frame& frame);
/// corrupt_message, or unsupported_version for a later format.
Result<Frame> unseal(std::string_view magic, BytesView bytes);

inline std::unexpected<Error> malformed() {
  return fail(ErrorCode::corrupt_message, "its content is malformed");
}

}  // namespace cairn::backup
