// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <limits>
#include <utility>

#include <cairn/broker/fetch_session_cache.hpp>

namespace cairn::broker {

Result<std::uint64_t> NodeFetchSession::advance(std::int32_t epoch,
                                                const FetchSessionTerms& requested, Instant now) {
  if (is_closed() || requested.permission != terms.permission) {
    return fail(ErrorCode::fetch_session_id_not_found, "fetch session not found");
  }
  // Epochs count from 1 to the largest int32, and then from 1 again.
  constexpr std::uint64_t epochs = std::numeric_limits<std::int32_t>::max();
  std::uint64_t before = requests_;
  const bool is_next = std::cmp_equal(epoch, (before - 1) % epochs + 1);
  if (is_next && requested.uses_topic_ids != terms.uses_topic_ids) {
    return fail(ErrorCode::fetch_session_topic_id_error,
                "the fetch session cannot switch between topic IDs and names");
  }
  if (!is_next || !requests_.compare_exchange_strong(before, before + 1)) {
    return fail(ErrorCode::invalid_fetch_session_epoch, "unexpected fetch session epoch");
  }
  last_used_.store(now, std::memory_order_relaxed);
  return before + 1;
}

FetchSessionCache::Session FetchSessionCache::find(std::int32_t id) const {
  const auto found = positions_.find(id);
  return found == positions_.end() ? nullptr : sessions_[found->second];
}

FetchSessionCache::Opened FetchSessionCache::open(FetchSessionTerms terms, std::size_t partitions,
                                                  Random& random, Instant now) {
  Opened opened;
  if (sessions_.size() >= slots_) {
    const NodeFetchSession* const victim = choose_victim(terms.is_follower, partitions, now);
    if (victim == nullptr) return opened;
    opened.evicted = close(victim->id);
  }
  std::int32_t id = 0;
  while (id == 0 || positions_.contains(id)) {
    id = static_cast<std::int32_t>(random.between(1, std::numeric_limits<std::int32_t>::max()));
  }
  opened.session = std::make_shared<NodeFetchSession>(id, ++opened_, std::move(terms), now);
  opened.session->set_size(partitions);
  positions_.emplace(id, sessions_.size());
  sessions_.push_back(opened.session);
  return opened;
}

FetchSessionCache::Session FetchSessionCache::close(std::int32_t id) {
  const auto found = positions_.find(id);
  if (found == positions_.end()) return nullptr;
  const std::size_t position = found->second;
  positions_.at(sessions_.back()->id) = position;
  positions_.erase(found);
  std::swap(sessions_[position], sessions_.back());
  Session closed = std::move(sessions_.back());
  sessions_.pop_back();
  closed->closed_ = true;
  return closed;
}

const NodeFetchSession* FetchSessionCache::choose_victim(bool for_follower, std::size_t partitions,
                                                         Instant now) {
  const NodeFetchSession* idlest = nullptr;
  const NodeFetchSession* least = nullptr;
  Instant idle_since = now - eviction_age;
  std::pair least_worth(for_follower, partitions);
  for (std::size_t left = std::min(sessions_.size(), most_examined); left > 0; --left) {
    const NodeFetchSession& one = *sessions_[next_examined_++ % sessions_.size()];
    const Instant last_used = one.last_used_.load(std::memory_order_relaxed);
    if (last_used < idle_since) {
      idlest = &one;
      idle_since = last_used;
    }
    const bool is_old = last_used - one.created_ > eviction_age;
    const std::pair worth(one.terms.is_follower, one.size_.load(std::memory_order_relaxed));
    if ((is_old || (for_follower && !one.terms.is_follower)) && worth < least_worth) {
      least = &one;
      least_worth = worth;
    }
  }
  return idlest != nullptr ? idlest : least;
}

}  // namespace cairn::broker
