// SPDX-License-Identifier: Apache-2.0
#include "encoding.hpp"

namespace cairn::backup {
namespace {

constexpr std::size_t checksum_bytes = 4;

}  // namespace

Bytes seal(std::string_view magic, const Frame& frame) {
  Bytes bytes = to_bytes(magic);
  bytes.push_back(static_cast<std::byte>(frame.format));
  append(bytes, frame.body);
  const std::uint32_t checksum = crc32c(bytes);
  bytes.resize(bytes.size() + checksum_bytes);
  store_big_endian(bytes.data() + bytes.size() - checksum_bytes, checksum);
  return bytes;
}

Result<Frame> unseal(std::string_view magic, BytesView bytes) {
  if (bytes.size() <= magic.size() + checksum_bytes || !as_text(bytes).starts_with(magic))
    return fail(ErrorCode::corrupt_message, "it does not begin like an object of a backup");
  const BytesView checked = bytes.first(bytes.size() - checksum_bytes);
  if (crc32c(checked) != load_big_endian<std::uint32_t>(bytes.last(checksum_bytes).data()))
    return fail(ErrorCode::corrupt_message, "its checksum does not match");
  const auto format = static_cast<Format>(checked[magic.size()]);
  if (format != Format::one && format != Format::two)
    return fail(ErrorCode::unsupported_version, "a later version of Cairn wrote it; use that one");
  return Frame{format, checked.subspan(magic.size() + 1)};
}

}  // namespace cairn::backup
