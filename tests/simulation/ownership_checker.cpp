// SPDX-License-Identifier: Apache-2.0
#include "ownership_checker.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::simulation {

void OwnershipChecker::renew(int member, Instant sent) {
  Instant& renewed = renewed_.try_emplace(member, sent).first->second;
  // While the coordinator's log cannot commit, heartbeats keep the session alive but get no
  // response. As in Kafka, the rebalance timeout of a revocation runs during that time.
  if (session_timeout_ && sent - renewed >= rebalance_timeout_ - *session_timeout_) {
    resumed_[member] = sent;
  }
  renewed = std::max(renewed, sent);
}

bool OwnershipChecker::may_be_removed(int member, Instant now) const {
  if (!session_timeout_) return false;
  const auto resumed = resumed_.find(member);
  if (resumed != resumed_.end() && now < resumed->second + *session_timeout_) return true;
  const auto renewed = renewed_.find(member);
  return renewed == renewed_.end() || now >= renewed->second + *session_timeout_;
}

void OwnershipChecker::note_rejoin(int member, Instant now) {
  if (!may_be_removed(member, now)) return;
  for (auto& [partition, owners] : holdings_) {
    if (const auto own = owners.find(member); own != owners.end()) own->second.may_be_lost = true;
  }
}

void OwnershipChecker::note_assignment(int member) {
  for (auto& [partition, owners] : holdings_) {
    if (const auto own = owners.find(member); own != owners.end()) own->second.may_be_lost = false;
  }
}

void OwnershipChecker::acquire(int member, int partition, Instant now) {
  auto& owners = holdings_[partition];
  for (const auto& [other, holding] : owners) {
    const bool is_permitted =
        holding.may_be_lost || may_be_removed(other, now) || may_be_removed(member, now);
    if (is_permitted && other != member) continue;
    violations_.push_back(
        {"I34", fmt::format("member {} received partition {}, which member {} still owns", member,
                            partition, other)});
  }
  owners[member] = {.since = now};
}

void OwnershipChecker::release(int member, int partition) { holdings_[partition].erase(member); }

void OwnershipChecker::release_all(int member) {
  for (auto& [partition, owners] : holdings_) owners.erase(member);
}

void OwnershipChecker::note_commit(int member, int partition, Instant began) {
  auto& owners = holdings_[partition];
  const auto own = owners.find(member);
  // As in Kafka, a classic member that was removed can rejoin a consumer group under its old ID,
  // and its new epoch is then valid for any partition.
  if (own == owners.end() || own->second.may_be_lost) return;
  own->second.last_commit = began;
  for (const auto& [other, holding] : owners) {
    const Instant shared_since = std::max(holding.since, own->second.since);
    if (other == member || std::min(began, holding.last_commit) < shared_since) continue;
    violations_.push_back(
        {"I35", fmt::format("members {} and {} both own partition {} and commit its offset", member,
                            other, partition)});
  }
}

bool OwnershipChecker::is_complete(int partitions) const {
  const auto has_one_owner = [](const auto& entry) { return entry.second.size() == 1; };
  return std::ranges::count_if(holdings_, has_one_owner) == partitions;
}

}  // namespace cairn::simulation
