// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <atomic>
#include <cstring>

#include <cairn/base/clamp.hpp>
#include <cairn/transport/frame.hpp>

namespace cairn::transport {
namespace {

constexpr std::size_t length_size = sizeof(std::int32_t);

/// Whether nobody else holds the block; the last holder may have let go on another thread.
bool is_unshared(const std::shared_ptr<std::byte[]>& block) {
  if (block.use_count() != 1) return false;
  std::atomic_thread_fence(std::memory_order_acquire);
  return true;
}

bool fits_twice_into_wide(std::size_t size) { return 2 * size <= BlockPool::wide_size; }

/// What to say of a length that cannot be. Often it is the greeting of another protocol.
const char* why_no_frame(BytesView length) {
  const std::string_view text = as_text(length);
  if (text.starts_with("\x16\x03")) {
    return "received TLS, but expected the plaintext Kafka protocol";
  }
  if (text == "GET " || text == "POST" || text == "HEAD" || text == "HTTP") {
    return "received HTTP, but expected the Kafka protocol";
  }
  return "the message size is negative or exceeds the limit (socket.request.max.bytes)";
}

}  // namespace

std::shared_ptr<std::byte[]> BlockPool::take() {
  if (free_.empty()) return nullptr;
  auto block = std::move(free_.back());
  free_.pop_back();
  return block;
}

void BlockPool::give_back(std::shared_ptr<std::byte[]> block) {
  if (free_.size() < most_kept) free_.push_back(std::move(block));
}

std::shared_ptr<std::byte[]> BlockPool::take_wide() {
  const auto place = std::ranges::find_if(wide_, [](const auto& one) { return one.expired(); });
  if (place == wide_.end()) return nullptr;
  // Not by make_shared: the weak pointer would keep the memory.
  std::shared_ptr<std::byte[]> block = std::make_unique_for_overwrite<std::byte[]>(wide_size);
  *place = block;
  return block;
}

std::size_t FrameBuffer::capacity() const { return block_.size + spare_.size; }

void FrameBuffer::release() {
  if (!empty()) return;
  if (pool_ != nullptr && block_.size == block_size && is_unshared(block_.bytes)) {
    pool_->give_back(std::move(block_.bytes));
  }
  block_ = {};
  spare_ = {};
  begin_ = end_ = 0;
}

std::optional<std::size_t> FrameBuffer::next_length() const {
  if (buffered() < length_size) return std::nullopt;
  return static_cast<std::size_t>(load_big_endian<std::int32_t>(block_.bytes.get() + begin_));
}

BytesView FrameBuffer::begun() const {
  return {block_.bytes.get() + begin_ + length_size, buffered() - length_size};
}

bool FrameBuffer::has_frame() const {
  const auto length = next_length();
  return length && (*length > max_frame_bytes_ || buffered() >= length_size + *length);
}

MutableBytes FrameBuffer::space() {
  // A frame that is partly here gets room to the extent that its bytes have come, or that earlier
  // frames of this size did: a length alone allocates nothing.
  std::size_t needed = std::max<std::size_t>(block_size, 2 * buffered());
  const std::size_t trusted = std::min(largest_frame_, trusted_block_size);
  needed = std::max(needed, trusted + length_size);
  if (const auto length = next_length()) {
    needed = clamp_value(*length + length_size, block_size, needed);
  }
  needed = std::max(needed, buffered() + 1);
  const std::size_t room = block_.size - end_;
  // Worth moving: no room at all, or too little for the frame that has begun.
  if (room == 0 || (begin_ > 0 && !empty() && block_.size - begin_ < needed) || empty()) {
    make_room(needed);
  }
  return {block_.bytes.get() + end_, block_.size - end_};
}

void FrameBuffer::put(BytesView bytes) {
  while (!bytes.empty()) {
    const MutableBytes into = space();
    const std::size_t size = std::min(into.size(), bytes.size());
    std::memcpy(into.data(), bytes.data(), size);
    filled(size);
    bytes = bytes.subspan(size);
  }
}

void FrameBuffer::make_room(std::size_t needed) {
  const bool reusable = block_.bytes && is_unshared(block_.bytes);
  if (!reusable || block_.size < BlockPool::wide_size) {
    if (auto wide = take_wide(needed)) return move_to(*std::move(wide));
  }
  if (reusable && block_.size >= needed) {
    if (begin_ > 0) std::memmove(block_.bytes.get(), block_.bytes.get() + begin_, buffered());
    end_ -= std::exchange(begin_, 0);
    return;
  }
  // The frames handed out keep their part, the rest of the block goes on being filled.
  if (empty() && block_.bytes && block_.size - end_ >= block_size / 4) return;
  // Room for the next frame's length, too: its arrival shows that frames queue up.
  const bool may_widen = pool_ != nullptr && needed > block_size && fits_twice_into_wide(needed);
  move_to(take_block(may_widen ? needed + length_size : needed));
}

void FrameBuffer::move_to(Block next) {
  if (!empty()) std::memcpy(next.bytes.get(), block_.bytes.get() + begin_, buffered());
  spare_ = std::exchange(block_, std::move(next));
  if (spare_.size > trusted_block_size) spare_ = {};
  end_ -= std::exchange(begin_, 0);
}

/// For large frames that queue up: the last read ended one, began another and filled its block.
std::optional<FrameBuffer::Block> FrameBuffer::take_wide(std::size_t needed) {
  constexpr std::size_t size = BlockPool::wide_size;
  if (pool_ == nullptr || !expects_large() || !fits_twice_into_wide(needed)) return std::nullopt;
  if (begin_ == 0 || empty() || end_ < block_.size) return std::nullopt;
  if (spare_.bytes && spare_.size >= size && is_unshared(spare_.bytes)) return std::move(spare_);
  if (auto block = pool_->take_wide()) return Block{std::move(block), size};
  return std::nullopt;
}

FrameBuffer::Block FrameBuffer::take_block(std::size_t size) {
  if (spare_.bytes && spare_.size >= size && is_unshared(spare_.bytes)) return std::move(spare_);
  if (pool_ != nullptr && size <= block_size) {
    if (auto block = pool_->take()) return {std::move(block), block_size};
  }
  return {std::make_shared_for_overwrite<std::byte[]>(size), size};
}

Result<std::optional<Frame>> FrameBuffer::next() {
  const auto length = next_length();
  if (!length) return std::nullopt;
  if (static_cast<std::ptrdiff_t>(*length) < 0 || *length > max_frame_bytes_) {
    return fail(ErrorCode::invalid_request,
                why_no_frame({block_.bytes.get() + begin_, length_size}));
  }
  if (buffered() < length_size + *length) return std::nullopt;
  const std::byte* start = block_.bytes.get() + begin_ + length_size;
  begin_ += length_size + *length;
  largest_frame_ = std::max(largest_frame_ - largest_frame_ / 64, *length);
  return Frame{BytesView(start, *length), block_.bytes, {}};
}

}  // namespace cairn::transport
