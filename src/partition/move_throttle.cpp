// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/balancer_state.hpp>
#include <cairn/partition/move_throttle.hpp>

namespace cairn::partition {
namespace {

/// A follower's fetch returns about this much of one partition.
constexpr std::uint64_t usual_fetch_bytes = 1 << 20;
/// Limits the burst after a follower has paused.
constexpr std::uint64_t most_appended_bytes = 64 << 20;

}  // namespace

void MoveThrottle::adopt(const metadata::Image& image) {
  auto entries = metadata::balancer_entries(image);
  if (std::exchange(state_, entries) == entries) return;
  const balance::State state = balance::State::decode(*entries);
  std::erase_if(moves_, [&state](const auto& one) { return !state.moves.contains(one.first); });
  for (const auto& [key, move] : state.moves) moves_[key].to = move.to;
}

bool MoveThrottle::limits(const Key& key, BrokerId follower) const {
  const auto found = moves_.find(key);
  return found != moves_.end() && found->second.to == follower;
}

MoveThrottle::Move& MoveThrottle::updated(const Key& key, std::uint64_t log_bytes) {
  Move& move = moves_.at(key);
  const std::uint64_t before = std::exchange(move.log_bytes, log_bytes).value_or(log_bytes);
  if (log_bytes > before)
    move.appended = std::min(move.appended + log_bytes - before, most_appended_bytes);
  return move;
}

bool MoveThrottle::holds_back(const Key& key, std::uint64_t log_bytes, Instant now) {
  return updated(key, log_bytes).appended < usual_fetch_bytes && rate_.exceeded(now);
}

void MoveThrottle::count_sent(const Key& key, std::uint64_t log_bytes, std::size_t bytes,
                              Instant now) {
  Move& move = updated(key, log_bytes);
  const std::uint64_t free = std::min<std::uint64_t>(move.appended, bytes);
  move.appended -= free;
  rate_.take(static_cast<double>(bytes - free), now);
}

}  // namespace cairn::partition
