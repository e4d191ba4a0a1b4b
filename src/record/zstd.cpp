// SPDX-License-Identifier: Apache-2.0
// zstd. Its contexts are large and slow to make, so each thread keeps one of each kind; they carry
// no state from one call to the next.
#include <memory>

#include <zstd.h>

#include <cairn/base/assert.hpp>

#include "codecs.hpp"

namespace cairn::record {
namespace {

constexpr int java_zstd_level = 3;
// What Java's reader allows and level 22 writes; memory is touched only as far as output reaches.
constexpr int largest_window_log = 27;

struct Free {
  void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
};

ZSTD_CCtx* compressor() {
  thread_local const std::unique_ptr<ZSTD_CCtx, Free> context(ZSTD_createCCtx());
  ASSERT(context, "zstd has memory for a compressor");
  return context.get();
}

/// Borrows its thread's context. One that starts while another is paused creates its own.
class ZstdDecompressor final : public Decompressor {
 public:
  explicit ZstdDecompressor(BytesView from)
      : context_(std::move(spare())), input_{from.data(), from.size(), 0} {
    if (!context_) context_.reset(ZSTD_createDCtx());
    ASSERT(context_, "zstd has memory for a decompressor");
    ZSTD_DCtx_reset(context_.get(), ZSTD_reset_session_and_parameters);
    ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax, largest_window_log);
  }
  ~ZstdDecompressor() override {
    if (ZSTD_sizeof_DCtx(context_.get()) <= largest_kept_context) spare() = std::move(context_);
  }

  Result<std::size_t> read(MutableBytes into) override {
    ZSTD_outBuffer output{into.data(), into.size(), 0};
    while (!has_ended_ && output.pos == 0) {
      const std::size_t before = input_.pos;
      const std::size_t hint = ZSTD_decompressStream(context_.get(), &output, &input_);
      has_ended_ = hint == 0 && input_.pos == input_.size;
      if (ZSTD_isError(hint) || (!has_ended_ && output.pos == 0 && input_.pos == before)) {
        return fail(ErrorCode::corrupt_message, "the records are not valid zstd");
      }
    }
    return output.pos;
  }

 private:
  using Context = std::unique_ptr<ZSTD_DCtx, Free>;
  /// The windows of the levels up to 19 fit.
  static constexpr std::size_t largest_kept_context = std::size_t{9} << 20;

  static Context& spare() {
    thread_local Context context;
    return context;
  }

  Context context_;
  ZSTD_inBuffer input_;
  bool has_ended_ = false;
};

}  // namespace

void compress_zstd(int level, BytesView from, Bytes& to) {
  ZSTD_CCtx* const context = compressor();
  ZSTD_CCtx_reset(context, ZSTD_reset_session_and_parameters);
  const int effective = level == default_level ? java_zstd_level : level;
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, effective);
  const std::size_t before = to.size();
  to.resize(before + ZSTD_compressBound(from.size()));
  const std::size_t size =
      ZSTD_compress2(context, to.data() + before, to.size() - before, from.data(), from.size());
  ASSERT(!ZSTD_isError(size), "ZSTD_compressBound is an upper bound");
  to.resize(before + size);
}

std::unique_ptr<Decompressor> open_zstd(BytesView from) {
  return std::make_unique<ZstdDecompressor>(from);
}

}  // namespace cairn::record
