// SPDX-License-Identifier: Apache-2.0
// Encodes coordinator records. Kafka prefixes each key with its type and each value with its
// version, both as an int16.
#pragma once

#include <cairn/base/result.hpp>
#include <cairn/protocol/message.hpp>

namespace cairn::machine {

template <class M>
Bytes prefixed(std::int16_t prefix, const M& message, std::int16_t version) {
  Bytes bytes(sizeof prefix);
  store_big_endian(bytes.data(), prefix);
  append(bytes, protocol::encode(message, version));
  return bytes;
}

/// Takes the int16 off the front.
inline Result<std::int16_t> take_prefix(BytesView& bytes) {
  if (bytes.size() < sizeof(std::int16_t)) {
    return fail(ErrorCode::corrupt_message, "a coordinator record is truncated");
  }
  const auto prefix = load_big_endian<std::int16_t>(bytes.data());
  bytes = bytes.subspan(sizeof prefix);
  return prefix;
}

template <class M>
Result<M> decode_value(BytesView bytes) {
  TRY(const auto version, take_prefix(bytes));
  return protocol::decode<M>(bytes, version);
}

}  // namespace cairn::machine
