// SPDX-License-Identifier: Apache-2.0
// The API of a request whose header is not read yet, or is incomplete: for decisions that come
// before decoding, such as memory and login. No state; used by the session and its SaslSession.
#pragma once

#include <cairn/base/bytes.hpp>
#include <cairn/protocol/api_table.hpp>

namespace cairn::broker {

/// Returns -1 if the frame is too short to hold a key.
inline protocol::ApiKey key_of(BytesView frame) {
  if (frame.size() < sizeof(std::int16_t)) return protocol::ApiKey{-1};
  return protocol::ApiKey{load_big_endian<std::int16_t>(frame.data())};
}

}  // namespace cairn::broker
