// SPDX-License-Identifier: Apache-2.0
// The codecs. A decompressor produces its output in pieces, so that its caller bounds the memory
// and can pause between them.
#pragma once

#include <memory>

#include <cairn/record/compression.hpp>

namespace cairn::record {

/// Refers to its input. Errors: corrupt_message.
class Decompressor {
 public:
  Decompressor() = default;
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;
  virtual ~Decompressor() = default;

  /// Returns the number of bytes written, which is 0 only at the end. REQUIRES: !into.empty().
  virtual Result<std::size_t> read(MutableBytes into) = 0;
};

/// The limit applies only to a block that must be held whole. REQUIRES: codec is not none.
std::unique_ptr<Decompressor> open_decompressor(Codec codec, BytesView from,
                                                const DecompressionLimit& limit);

inline std::unexpected<Error> grew_too_large() {
  return fail(ErrorCode::message_too_large, "the decompressed records exceed the size limit");
}

void compress_gzip(int level, BytesView from, Bytes& to);
void compress_snappy(BytesView from, Bytes& to);
void compress_lz4(int level, BytesView from, Bytes& to);
void compress_zstd(int level, BytesView from, Bytes& to);

std::unique_ptr<Decompressor> open_gzip(BytesView from);
std::unique_ptr<Decompressor> open_snappy(BytesView from, std::size_t largest_block);
std::unique_ptr<Decompressor> open_lz4(BytesView from);
std::unique_ptr<Decompressor> open_zstd(BytesView from);

/// The Java client cannot read an lz4 frame whose blocks depend on each other.
bool has_dependent_lz4_blocks(BytesView frame);

/// Message sets of magic 0 carry a wrong lz4 header checksum (KAFKA-3160): this is the right one
/// for the frame descriptor given. XXH32 >> 8 as the lz4 frame format says.
std::byte lz4_header_checksum(BytesView descriptor);

}  // namespace cairn::record
