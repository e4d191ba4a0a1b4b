// SPDX-License-Identifier: Apache-2.0
// How a client without TLS recognizes a listener with TLS: the response to its first request is an
// alert (RFC 8446 §5.1), which reads as a frame of 352 MB. No real response begins that way.
#pragma once

#include <cairn/transport/frame.hpp>

namespace cairn::transport {

inline bool answers_in_tls(const FrameBuffer& frames) {
  constexpr std::size_t alert = 0x1503;
  return frames.next_length().value_or(0) >> 16 == alert;
}

}  // namespace cairn::transport
