// SPDX-License-Identifier: Apache-2.0
// gzip by zlib. Members may follow one another, as java.util.zip allows.
#include <zlib.h>

#include <cairn/base/assert.hpp>

#include "codecs.hpp"

namespace cairn::record {
namespace {

constexpr int gzip_window = 15 + 16;  // the largest window, gzip framing
constexpr int memory_level = 8;

// zlib takes its input without const and never writes to it.
Bytef* input(BytesView from) {
  return const_cast<Bytef*>(reinterpret_cast<const Bytef*>(from.data()));
}

class Inflater final : public Decompressor {
 public:
  explicit Inflater(BytesView from) : ok_(inflateInit2(&stream_, gzip_window) == Z_OK) {
    stream_.next_in = input(from);
    stream_.avail_in = static_cast<uInt>(from.size());
  }
  ~Inflater() override {
    if (ok_) inflateEnd(&stream_);
  }

  Result<std::size_t> read(MutableBytes into) override {
    if (!ok_) return fail(ErrorCode::unknown_server_error, "out of memory for gzip");
    stream_.next_out = reinterpret_cast<Bytef*>(into.data());
    stream_.avail_out = static_cast<uInt>(into.size());
    while (!has_ended_ && stream_.avail_out == into.size()) {
      int state = inflate(&stream_, Z_NO_FLUSH);
      has_ended_ = state == Z_STREAM_END && stream_.avail_in == 0;
      if (state == Z_STREAM_END) state = inflateReset(&stream_);  // another member may follow
      if (state != Z_OK) return fail(ErrorCode::corrupt_message, "the records are not valid gzip");
    }
    return into.size() - stream_.avail_out;
  }

 private:
  z_stream stream_{};
  bool ok_;
  bool has_ended_ = false;
};

}  // namespace

void compress_gzip(int level, BytesView from, Bytes& to) {
  z_stream stream{};
  const int effective = level == default_level ? Z_DEFAULT_COMPRESSION : level;
  const int ready =
      deflateInit2(&stream, effective, Z_DEFLATED, gzip_window, memory_level, Z_DEFAULT_STRATEGY);
  ASSERT(ready == Z_OK, "zlib has memory for a compressor");
  const std::size_t before = to.size();
  to.resize(before + deflateBound(&stream, from.size()));
  stream.next_in = input(from);
  stream.avail_in = static_cast<uInt>(from.size());
  stream.next_out = reinterpret_cast<Bytef*>(to.data() + before);
  stream.avail_out = static_cast<uInt>(to.size() - before);
  const int done = deflate(&stream, Z_FINISH);
  ASSERT(done == Z_STREAM_END, "deflateBound is an upper bound");
  to.resize(before + stream.total_out);
  deflateEnd(&stream);
}

std::unique_ptr<Decompressor> open_gzip(BytesView from) { return std::make_unique<Inflater>(from); }

}  // namespace cairn::record
