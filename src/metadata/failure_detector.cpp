// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/metadata/failure_detector.hpp>

namespace cairn::metadata {
namespace {

using std::chrono::milliseconds;

constexpr Duration probe_after = milliseconds(300);
constexpr Duration min_probe_wait = milliseconds(300);
constexpr Duration probe_interval = milliseconds(250);
constexpr Duration missing_probe_interval = milliseconds(50);
constexpr Duration first_probe_interval = std::chrono::seconds(30);
constexpr Duration between_looks = milliseconds(200);
constexpr Duration between_looks_in_doubt = milliseconds(25);
/// How late a check may run without counting as a stall of this node.
constexpr Duration lateness = milliseconds(50);
/// After a stall, time to read the queued messages before any node is judged.
constexpr Duration longest_reading = milliseconds(250);
/// How long a lost node still counts in the median silence.
constexpr Duration recently_lost_period = std::chrono::seconds(10);

}  // namespace

Duration silence_limit(Duration session_timeout) {
  constexpr int part_of_session = 9;
  return std::max<Duration>(std::chrono::seconds(1), session_timeout / part_of_session);
}

void FailureDetector::heard(BrokerId id, Instant now) {
  Contact& contact = contacts_[id];
  if (contact.ended) return;
  contact =
      Contact{.silent_since = now, .next_probe = contact.next_probe, .reached = contact.reached};
}

void FailureDetector::lives(BrokerId id, Instant now) {
  contacts_[id].ended = false;
  heard(id, now);
}

void FailureDetector::waits(BrokerId id) { contacts_[id].silent_since.reset(); }

void FailureDetector::expect(BrokerId id, Instant from) {
  Contact& contact = contacts_[id];
  if (!contact.silent_since) contact.silent_since = from;
}

void FailureDetector::miss(BrokerId id, Instant now, Duration timeout) {
  Contact& contact = contacts_[id];
  expect(id, now);
  if (!contact.missed_until) contact.missed_until = now + timeout;
  contact.next_probe = now;
}

void FailureDetector::ended(BrokerId id, Instant now) {
  miss(id, now, Duration::zero());
  contacts_[id].ended = contacts_[id].restarted = true;
}

/// An address that was never reached may be unroutable from here, although the node is healthy.
void FailureDetector::refused(BrokerId id, Instant now) {
  Contact& contact = contacts_[id];
  if (!contact.missed_until && !contact.reached) return;
  if (!contact.missed_until) contact.missed_until = now;
  contact.ended = true;
}

void FailureDetector::accepted(BrokerId id) {
  contacts_[id].accepted = contacts_[id].reached = true;
}

void FailureDetector::responded(BrokerId id, Instant now) {
  accepted(id);
  if (!MUTANT("L40-answer")) heard(id, now);
}

void FailureDetector::suspect(BrokerId id, Instant since) {
  Contact& contact = contacts_[id];
  contact.silent_since = contact.probed_at = since;
  contact.reached = true;
}

std::optional<Instant> FailureDetector::suspected_since(BrokerId id) const {
  const auto known = contacts_.find(id);
  const bool probed = known != contacts_.end() && known->second.probed_at;
  return probed ? known->second.silent_since : std::nullopt;
}

void FailureDetector::begin(Instant from) {
  for (auto& [id, contact] : contacts_) {
    contact = Contact{.silent_since = from, .reached = contact.reached};
  }
  next_look_.reset();
}

/// A node that was paused or starved of CPU could not have received anything in that time.
void FailureDetector::discount_own_pause(Instant now) {
  if (!next_look_ || now <= *next_look_ + lateness || MUTANT("L40-pause")) return;
  const Duration late = now - *next_look_;
  judges_from_ = now + std::min(late, longest_reading);
  for (auto& [id, contact] : contacts_) {
    if (contact.silent_since) contact.silent_since = std::min(now, *contact.silent_since + late);
    if (contact.missed_until) *contact.missed_until += late;
    if (contact.probed_at) *contact.probed_at += late;
  }
}

Duration FailureDetector::silence(const Contact& contact, Instant now) const {
  return contact.silent_since ? std::max(now - *contact.silent_since, Duration::zero())
                              : Duration::zero();
}

/// The median silence of the nodes, including those that were lost recently.
Duration FailureDetector::median_silence(const std::vector<BrokerId>& nodes, Instant now) const {
  std::vector<Duration> all;
  for (const BrokerId id : nodes) {
    const auto known = contacts_.find(id);
    const bool own = id == self_ || known == contacts_.end();
    all.push_back(own ? Duration::zero() : silence(known->second, now));
  }
  for (const auto& [id, contact] : contacts_) {
    const bool counts = contact.lost_at && now < *contact.lost_at + recently_lost_period;
    if (counts && std::ranges::find(nodes, id) == nodes.end()) all.push_back(silence(contact, now));
  }
  if (all.empty()) return Duration::zero();
  const auto middle = all.begin() + (std::ssize(all) - 1) / 2;
  std::ranges::nth_element(all, middle);
  return *middle;
}

bool FailureDetector::in_doubt(const Contact& contact, Instant now) const {
  return contact.missed_until || silence(contact, now) >= probe_after;
}

/// An exited node is reported only once the state of all missing nodes is known, so that its
/// partitions move to live nodes and not to another one that has exited.
std::string_view FailureDetector::why_lost(const Contact& contact, bool others_missing,
                                           Instant now) const {
  if (contact.ended && (!others_missing || now >= required(contact.missed_until))) {
    return "its process has exited";
  }
  if (contact.ended || now < judges_from_) return "";
  if (contact.missed_until && now >= *contact.missed_until && !contact.accepted) {
    return "it is not responding and its address is unreachable";
  }
  const Duration timeout =
      MUTANT("L40-others") ? limit_ : std::max<Duration>(limit_, 3 * contact.others);
  const bool probed = contact.probed_at && now >= *contact.probed_at + min_probe_wait;
  const bool silent = probed && contact.reached && silence(contact, now) >= timeout;
  return silent ? "it has stopped sending requests and does not respond to probes" : "";
}

FailureDetector::Orders FailureDetector::look(const std::vector<BrokerId>& nodes, Instant now) {
  discount_own_pause(now);
  Orders orders;
  bool doubts = false;
  const Duration middle = median_silence(nodes, now);
  const auto is_missing = [&](BrokerId id) {
    const Contact& contact = contacts_[id];
    return id != self_ && contact.missed_until && !contact.ended && now < *contact.missed_until;
  };
  const bool some_missing = std::ranges::any_of(nodes, is_missing);
  for (const BrokerId id : nodes) {
    if (id == self_) continue;
    Contact& contact = contacts_[id];
    // already reported
    if (contact.lost_at && now < *contact.lost_at + probe_interval) continue;
    const bool may_pause = pausing_.contains(id);
    if (may_pause && !contact.missed_until) continue;
    if (!in_doubt(contact, now)) {
      contact.others = Duration::zero();
      if (contact.reached || now < contact.next_probe) continue;
      orders.to_probe.push_back(id);  // learn early whether it is reachable
      contact.next_probe = now + first_probe_interval;
      continue;
    }
    doubts = true;
    contact.others = std::max(contact.others, middle);
    const std::string_view why = why_lost(contact, some_missing, now);
    if (!why.empty() && (contact.ended || !may_pause)) {
      orders.lost.push_back({id, why, contact.restarted});
      contact.lost_at = now;
    } else if (!contact.ended && (!contact.probed_at || now >= contact.next_probe)) {
      orders.to_probe.push_back(id);
      if (!contact.probed_at) contact.probed_at = now;
      contact.next_probe = now + (is_missing(id) ? missing_probe_interval : probe_interval);
    }
  }
  next_look_ = orders.next = now + (doubts ? between_looks_in_doubt : between_looks);
  return orders;
}

}  // namespace cairn::metadata
