// SPDX-License-Identifier: Apache-2.0
// The API of a request whose header is not read yet, or has not all arrived: for decisions that
// come before decoding, such as memory and login. No state; used by the session and its
// SaslSession.
#pragma once

#include <cairn/base/bytes.hpp>
#include <cairn/protocol/api_table.hpp>

namespace cairn::broker {

/// -1 of a frame that is too short to have one.
inline protocol::ApiKey key_of(BytesView frame) {
  if (frame.size() < sizeof(std::int16_t)) return protocol::ApiKey{-1};
  return protocol::ApiKey{load_big_endian<std::int16_t>(frame.data())};
}

}  // namespace cairn::broker
