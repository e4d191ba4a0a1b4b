// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <span>

#include <cairn/base/assert.hpp>
#include <cairn/base/clamp.hpp>
#include <cairn/log/offset_map.hpp>

namespace cairn::log {

namespace {

constexpr std::size_t first_slots = 4'096;  // at least, where the map may become larger
constexpr std::size_t growth = 4;

/// SipHash (Aumasson and Bernstein, 2012): two rounds a word, four at the end, 128-bit output.
struct SipState {
  std::uint64_t v0, v1, v2, v3;

  void rounds(int count) {
    for (int i = 0; i < count; ++i) {
      v0 += v1;
      v1 = std::rotl(v1, 13) ^ v0;
      v0 = std::rotl(v0, 32);
      v2 += v3;
      v3 = std::rotl(v3, 16) ^ v2;
      v0 += v3;
      v3 = std::rotl(v3, 21) ^ v0;
      v2 += v1;
      v1 = std::rotl(v1, 17) ^ v2;
      v2 = std::rotl(v2, 32);
    }
  }
  void take(std::uint64_t word) {
    v3 ^= word;
    rounds(2);
    v0 ^= word;
  }
  std::uint64_t fold() const { return v0 ^ v1 ^ v2 ^ v3; }
};

std::uint64_t load_little_endian(const std::byte* from, std::size_t bytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, from, bytes);
  return std::endian::native == std::endian::little ? word : std::byteswap(word);
}

}  // namespace

OffsetMap::OffsetMap(std::size_t bytes, double load_factor, HashKey key)
    : most_slots_(std::max<std::size_t>(bytes / slot_size, 2)),
      load_factor_(load_factor),
      key_(key) {
  std::size_t slots = most_slots_;
  while (slots / growth >= first_slots) slots /= growth;
  allocate(slots);
}

void OffsetMap::allocate(std::size_t slots) {
  slots_ = slots;
  memory_.reset(static_cast<Slot*>(std::calloc(slots, sizeof(Slot))));
  ASSERT(memory_ != nullptr, "there is memory for the map of keys");
}

std::size_t OffsetMap::capacity_of(std::size_t slots) const {
  const double filled = static_cast<double>(slots) * load_factor_;
  return clamp_value<std::size_t>(static_cast<std::size_t>(filled), 1, slots - 1);
}

void OffsetMap::grow() {
  const std::unique_ptr<Slot[], Free> old = std::move(memory_);
  const std::span<const Slot> filled(old.get(), slots_);
  const std::size_t next = slots_ * growth;
  allocate(next * growth > most_slots_ ? most_slots_ : next);  // the division left a remainder
  for (const Slot& slot : filled) {
    if (slot.offset_and_one != 0) slot_of(slot.hash) = slot;
  }
}

bool OffsetMap::put(BytesView key, Offset offset) {
  const Hash hashed = hash(key);
  Slot* slot = &slot_of(hashed);
  if (slot->offset_and_one == 0) {
    while (size_ == capacity_of(slots_)) {  // a small load factor may leave a larger map full, too
      if (slots_ == most_slots_) return false;
      grow();
      slot = &slot_of(hashed);
    }
    ++size_;
    slot->hash = hashed;
  }
  slot->offset_and_one = std::max(slot->offset_and_one, offset.value() + 1);
  return true;
}

Offset OffsetMap::find(BytesView key) const {
  return Offset(slot_of(hash(key)).offset_and_one - 1);
}

OffsetMap::Slot& OffsetMap::slot_of(const Hash& hash) const {
  std::size_t at = static_cast<std::size_t>(hash.low % slots_);
  while (memory_[at].offset_and_one != 0 && memory_[at].hash != hash) {
    at = at + 1 == slots_ ? 0 : at + 1;
  }
  return memory_[at];
}

OffsetMap::Hash OffsetMap::hash(BytesView key) const {
  SipState state{key_[0] ^ 0x736f6d6570736575, key_[1] ^ 0x646f72616e646f6d ^ 0xee,
                 key_[0] ^ 0x6c7967656e657261, key_[1] ^ 0x7465646279746573};
  const std::uint64_t size = key.size();
  for (; key.size() >= 8; key = key.subspan(8)) state.take(load_little_endian(key.data(), 8));
  const std::uint64_t tail = key.empty() ? 0 : load_little_endian(key.data(), key.size());
  state.take(size << 56 | tail);
  state.v2 ^= 0xee;
  state.rounds(4);
  const std::uint64_t low = state.fold();
  state.v1 ^= 0xdd;
  state.rounds(4);
  return {low, state.fold()};
}

}  // namespace cairn::log
