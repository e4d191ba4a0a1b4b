// SPDX-License-Identifier: Apache-2.0
// Snappy in the framing of xerial's Java library: a 16-byte header, then chunks of at most 32 KiB,
// each behind its compressed length. Some clients write one raw block instead; that is read, too.
#include <algorithm>
#include <array>
#include <utility>

#include <snappy.h>

#include "codecs.hpp"

namespace cairn::record {
namespace {

constexpr std::array<std::byte, 8> magic = {std::byte{0x82}, std::byte{'S'}, std::byte{'N'},
                                            std::byte{'A'},  std::byte{'P'}, std::byte{'P'},
                                            std::byte{'Y'},  std::byte{0}};
constexpr std::size_t header_size = 16;  // magic, version 1, oldest compatible version 1
constexpr std::size_t chunk_size = 32 * 1024;
// A 3-byte copy yields 64 bytes at most, so no honest block grows further.
constexpr std::size_t greatest_growth = 22;

const char* text(BytesView bytes) { return reinterpret_cast<const char*>(bytes.data()); }

bool has_header(BytesView bytes) {
  return bytes.size() >= header_size && std::equal(magic.begin(), magic.end(), bytes.begin());
}

class SnappyDecompressor final : public Decompressor {
 public:
  SnappyDecompressor(BytesView from, std::size_t largest_block)
      : from_(from), largest_block_(largest_block), is_framed_(has_header(from)) {}

  Result<std::size_t> read(MutableBytes into) override {
    while (unread_.empty()) {
      TRY(const std::optional<BytesView> block, next_block());
      if (!block) return 0;
      TRY(const std::size_t size, content_size(*block));
      const bool fits = size <= into.size();
      if (!fits) held_.resize(size);
      char* const to = reinterpret_cast<char*>(fits ? into.data() : held_.data());
      if (size > 0 && !snappy::RawUncompress(text(*block), block->size(), to)) {
        return fail(ErrorCode::corrupt_message, "the records are not valid snappy");
      }
      if (fits && size > 0) return size;
      if (!fits) unread_ = held_;
    }
    const std::size_t size = std::min(unread_.size(), into.size());
    std::ranges::copy(unread_.first(size), into.begin());
    unread_ = unread_.subspan(size);
    return size;
  }

 private:
  Result<std::optional<BytesView>> next_block() {
    if (!std::exchange(is_framed_, true)) return std::exchange(from_, {});  // one raw block
    // A header stands at the front, and again where streams were concatenated.
    while (has_header(from_)) from_ = from_.subspan(header_size);
    if (from_.empty()) return std::nullopt;
    if (from_.size() < 4 || load_big_endian<std::uint32_t>(from_.data()) > from_.size() - 4) {
      return fail(ErrorCode::corrupt_message, "a snappy chunk is truncated");
    }
    const BytesView block = from_.subspan(4, load_big_endian<std::uint32_t>(from_.data()));
    from_ = from_.subspan(4 + block.size());
    return block;
  }

  Result<std::size_t> content_size(BytesView block) const {
    std::size_t size = 0;
    const bool known = snappy::GetUncompressedLength(text(block), block.size(), &size);
    if (!known || size > block.size() * greatest_growth + 64) {
      return fail(ErrorCode::corrupt_message, "a snappy block declares an invalid length");
    }
    if (size > largest_block_) return grew_too_large();
    return size;
  }

  BytesView from_;
  std::size_t largest_block_;
  bool is_framed_;
  Bytes held_;        // a block that did not fit into the caller's buffer
  BytesView unread_;  // the rest of it
};

}  // namespace

void compress_snappy(BytesView from, Bytes& to) {
  append(to, magic);
  to.resize(to.size() + 8);
  store_big_endian<std::int32_t>(to.data() + to.size() - 8, 1);
  store_big_endian<std::int32_t>(to.data() + to.size() - 4, 1);
  while (!from.empty()) {
    const BytesView chunk = from.first(std::min(from.size(), chunk_size));
    from = from.subspan(chunk.size());
    const std::size_t start = to.size();
    to.resize(start + 4 + snappy::MaxCompressedLength(chunk.size()));
    std::size_t size = 0;
    snappy::RawCompress(text(chunk), chunk.size(), reinterpret_cast<char*>(to.data() + start + 4),
                        &size);
    store_big_endian(to.data() + start, static_cast<std::int32_t>(size));
    to.resize(start + 4 + size);
  }
}

std::unique_ptr<Decompressor> open_snappy(BytesView from, std::size_t largest_block) {
  return std::make_unique<SnappyDecompressor>(from, largest_block);
}

}  // namespace cairn::record
