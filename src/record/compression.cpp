// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/record/compression.hpp>

#include "codecs.hpp"

namespace cairn::record {
namespace {

constexpr std::size_t first_step = std::size_t{4} << 10;

}  // namespace

std::unique_ptr<Decompressor> open_decompressor(Codec codec, BytesView from,
                                                const DecompressionLimit& limit) {
  ASSERT(codec != Codec::none, "only compressed bytes are decompressed");
  if (codec == Codec::gzip) return open_gzip(from);
  if (codec == Codec::snappy) return open_snappy(from, limit.max_output);
  return codec == Codec::lz4 ? open_lz4(from) : open_zstd(from);
}

DecompressionLimit DecompressionLimit::for_topic(std::size_t max_message_bytes) {
  return {.max_output = std::max(DecompressionLimit{}.max_output, max_message_bytes)};
}

bool is_valid_level(Codec codec, int level) {
  if (level == default_level) return true;
  switch (codec) {
    case Codec::gzip:
      return level == -1 || (level >= 1 && level <= 9);
    case Codec::lz4:
      return level >= 1 && level <= 17;
    case Codec::zstd:
      return level >= -131072 && level <= 22;
    case Codec::snappy:
    case Codec::none:
      return false;
  }
  return false;
}

void compress(Codec codec, int level, BytesView from, Bytes& to) {
  ASSERT(is_valid_level(codec, level), "the level was validated with the configuration");
  switch (codec) {
    case Codec::none:
      return append(to, from);
    case Codec::gzip:
      return compress_gzip(level, from, to);
    case Codec::snappy:
      return compress_snappy(from, to);
    case Codec::lz4:
      return compress_lz4(level, from, to);
    case Codec::zstd:
      return compress_zstd(level, from, to);
  }
}

Result<Bytes> decompress(Codec codec, BytesView from, const DecompressionLimit& limit) {
  if (codec == Codec::none) {
    if (from.size() > limit.max_output) return grew_too_large();
    return to_bytes(from);
  }
  if (codec > Codec::zstd) {
    return fail(ErrorCode::unsupported_compression_type, "unknown compression codec");
  }
  const std::unique_ptr<Decompressor> decompressor = open_decompressor(codec, from, limit);
  Bytes bytes;
  for (std::size_t used = 0; used <= limit.max_output;) {
    if (used == bytes.size()) {
      // One byte beyond the limit tells too much output from exactly enough.
      bytes.resize(std::min(std::max(first_step, 2 * used) - 1, limit.max_output) + 1);
    }
    TRY(const std::size_t read, decompressor->read(MutableBytes(bytes).subspan(used)));
    if (read == 0) {
      bytes.resize(used);
      return bytes;
    }
    used += read;
  }
  return grew_too_large();
}

std::string_view to_string(Codec codec) {
  switch (codec) {
    case Codec::none:
      return "none";
    case Codec::gzip:
      return "gzip";
    case Codec::snappy:
      return "snappy";
    case Codec::lz4:
      return "lz4";
    case Codec::zstd:
      return "zstd";
  }
  return "unknown";
}

std::optional<Codec> parse_codec(std::string_view name) {
  if (name == "uncompressed") return Codec::none;
  for (auto codec : {Codec::none, Codec::gzip, Codec::snappy, Codec::lz4, Codec::zstd}) {
    if (name == to_string(codec)) return codec;
  }
  return std::nullopt;
}

}  // namespace cairn::record
