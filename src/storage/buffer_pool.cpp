// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <bit>
#include <utility>

#include <cairn/runtime/large_buffers.hpp>
#include <cairn/storage/buffer_pool.hpp>

namespace cairn::storage {

struct BufferPool::Block {
  std::byte* memory = nullptr;
  std::size_t capacity = 0;
  std::size_t size_class = classes;  // classes: too large to keep
  Block* next = nullptr;
  bool unused = false;  // since the last release_unused()
};

BufferPool::~BufferPool() {
  release_unused();  // marks every buffer
  release_unused();
}

BufferPool::Lent BufferPool::lend(std::size_t size) {
  collect();
  const std::size_t wanted = std::bit_width(std::max<std::size_t>(size, 1) - 1);
  const std::size_t power = std::max(wanted, smallest_class);
  const std::size_t size_class = std::min(power - smallest_class, classes);
  Block* block = nullptr;
  if (size_class < classes && !idle_[size_class].empty()) {
    block = idle_[size_class].back();
    idle_[size_class].pop_back();
    *idle_bytes_ -= block->capacity;
    block->unused = false;
  } else {
    const std::size_t capacity = size_class < classes ? std::size_t{1} << power : size;
    block = new Block{runtime::allocate_buffer(capacity), capacity, size_class, nullptr};
  }
  std::shared_ptr<const void> owner(
      block->memory, [pool = shared_from_this(), block](const void*) { pool->give_back(block); });
  return {MutableBytes(block->memory, size), std::move(owner)};
}

std::size_t BufferPool::release_unused() {
  collect();
  std::size_t released = 0;
  for (auto& blocks : idle_) {
    std::erase_if(blocks, [&released](Block* block) {
      if (!std::exchange(block->unused, true)) return false;
      released += block->capacity;
      destroy(block);
      return true;
    });
  }
  *idle_bytes_ -= released;
  return released;
}

void BufferPool::give_back(Block* block) {
  if (block->size_class == classes) return destroy(block);
  std::size_t idle = *idle_bytes_;
  do {
    if (idle + block->capacity > idle_limit_) return destroy(block);
  } while (!idle_bytes_->compare_exchange_weak(idle, idle + block->capacity));
  block->next = returned_.load(std::memory_order_relaxed);
  while (!returned_.compare_exchange_weak(block->next, block, std::memory_order_release,
                                          std::memory_order_relaxed)) {
  }
}

void BufferPool::collect() {
  Block* block = returned_.exchange(nullptr, std::memory_order_acquire);
  for (; block != nullptr; block = block->next) idle_[block->size_class].push_back(block);
}

void BufferPool::destroy(Block* block) {
  runtime::free_buffer(block->memory, block->capacity);
  delete block;
}

}  // namespace cairn::storage
