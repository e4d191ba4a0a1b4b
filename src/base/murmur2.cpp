// SPDX-License-Identifier: Apache-2.0
#include <bit>

#include <cairn/base/murmur2.hpp>

namespace cairn {

std::int32_t murmur2(BytesView bytes) {
  constexpr std::uint32_t multiplier = 0x5bd1e995;
  constexpr int shift = 24;
  const auto size = static_cast<std::uint32_t>(bytes.size());
  std::uint32_t hash = 0x9747b28cU ^ size;

  std::size_t at = 0;
  for (; at + 4 <= bytes.size(); at += 4) {
    std::uint32_t word = std::byteswap(load_big_endian<std::uint32_t>(bytes.data() + at));
    word *= multiplier;
    word ^= word >> shift;
    word *= multiplier;
    hash = (hash * multiplier) ^ word;
  }
  const auto tail = bytes.subspan(at);
  for (std::size_t i = tail.size(); i-- > 0;) {
    hash ^= std::to_integer<std::uint32_t>(tail[i]) << (8 * i);
  }
  if (!tail.empty()) hash *= multiplier;

  hash ^= hash >> 13;
  hash *= multiplier;
  hash ^= hash >> 15;
  return static_cast<std::int32_t>(hash);
}

}  // namespace cairn
