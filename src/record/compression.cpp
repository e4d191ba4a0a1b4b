// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/record/compression.hpp>

#include "codecs.hpp"

namespace cairn::record {
namespace {

constexpr std::size_t first_step = std::size_t{4} << 10;

Result<> run(Codec codec, BytesView from, Sink& to) {
  switch (codec) {
    case Codec::gzip:
      return decompress_gzip(from, to);
    case Codec::snappy:
      return decompress_snappy(from, to);
    case Codec::lz4:
      return decompress_lz4(from, to);
    case Codec::zstd:
      return decompress_zstd(from, to);
    case Codec::none:
      break;
  }
  return fail(ErrorCode::unsupported_compression_type, "unknown compression codec");
}

}  // namespace

MutableBytes Sink::room(std::size_t wanted) {
  const std::size_t free = bytes_.size() - used_;
  if (free < wanted) {
    const std::size_t doubled = std::max({first_step, bytes_.size() * 2, used_ + wanted});
    bytes_.resize(std::min(limit_, doubled));
  }
  return MutableBytes(bytes_).subspan(used_);
}

Bytes Sink::take() {
  bytes_.resize(used_);
  return std::move(bytes_);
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
  Sink sink(limit.max_output);
  TRY(run(codec, from, sink));
  return sink.take();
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
