// SPDX-License-Identifier: Apache-2.0
// A parsed Avro, Protobuf or JSON schema, which turns payloads into JSON text and back. Invariant:
// schemas, payloads and JSON are untrusted, so depth, memory and time are bounded, and every fault
// is an error that names its place. Pure. Immutable, but used on one thread. Owner: the registry.
#pragma once

#include <functional>
#include <memory>
#include <span>

#include <cairn/schema/framing.hpp>

namespace cairn::schema {

enum class Format : std::uint8_t { avro, protobuf, json };
/// As the registry names it: AVRO, PROTOBUF or JSON.
std::string_view to_string(Format format);

/// The text of a schema. One that another refers to has a name: an Avro type, or a file to import.
struct Source {
  std::string name = {}, text = {};
};

/// Of a schema and its references together.
inline constexpr std::size_t largest_sources = std::size_t{2} << 20;

class Schema {
 public:
  /// Each source may refer to those before it, and the last one is the schema itself.
  static Result<std::shared_ptr<const Schema>> parse(Format format,
                                                     std::span<const Source> sources);

  virtual ~Schema() = default;

  virtual Format format() const = 0;
  /// One line of JSON. Fails if that would have more than `most_bytes`.
  virtual Result<std::string> decode(const Framed& framed, std::size_t most_bytes) const = 0;
  /// Whether encode() can work. `message` names a Protobuf message; empty selects the first.
  virtual Result<> check_encoding(std::string_view message) const = 0;
  /// The bytes that follow the schema's ID. REQUIRES: check_encoding(message).
  virtual Result<Bytes> encode(std::string_view json, std::string_view message) const = 0;
};

/// Whether `accepts` is true of a scalar at a dotted path of the JSON text, or below it. Arrays are
/// searched item by item. Fails if the text is not JSON before the first match.
Result<bool> any_in_field(std::string_view json, std::string_view path,
                          const std::function<bool(std::string_view)>& accepts);

}  // namespace cairn::schema
