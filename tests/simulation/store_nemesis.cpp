// SPDX-License-Identifier: Apache-2.0
#include "store_nemesis.hpp"

#include <cairn/base/log.hpp>

namespace cairn::simulation {

StoreNemesis::StoreNemesis(Random& random, SimBucket& bucket, RecordLedger& ledger,
                           ClusterNemesis& nemesis, const OperatorPlan& plan)
    : random_(random), bucket_(bucket), ledger_(ledger), nemesis_(nemesis) {
  using Self = StoreNemesis;
  const bool loses_all = plan.loses_objects && random.chance(0.5);
  const std::tuple<bool, std::string_view, Strike> all[] = {
      {random.chance(0.3), "slow requests", &Self::delay_requests},
      {random.chance(0.5), "slow deletions", &Self::delay_deletions},
      {random.chance(0.2), "failing requests", &Self::fail_requests},
      {random.chance(0.3), "hidden objects", &Self::hide_objects},
      {random.chance(0.2), "no listing", &Self::deny_listing},
      {plan.loses_objects && !loses_all, "lost objects", &Self::lose_some_objects},
      {loses_all, "an emptied bucket", &Self::lose_all_objects}};
  for (const auto& [is_drawn, name, strike] : all) {
    if (is_drawn) strikes_.emplace_back(name, strike);
  }
}

void StoreNemesis::misbehave() {
  if (strikes_.empty() || !random_.chance(0.3)) return;
  const auto& [name, strike] = strikes_[random_.below(strikes_.size())];
  logging::debug("store nemesis: {}", name);
  ++count_;
  (this->*strike)();
}

std::string StoreNemesis::words() const {
  std::string text;
  for (const auto& [name, strike] : strikes_) text += fmt::format("; {}", name);
  return text;
}

void StoreNemesis::delay_requests() {
  bucket_.conditions().delay = std::chrono::milliseconds(random_.between(50, 600));
  nemesis_.last_up_to(std::chrono::seconds(6), [this] { bucket_.conditions().delay = {}; });
}

void StoreNemesis::delay_deletions() {
  bucket_.conditions().deletion_delay = std::chrono::milliseconds(random_.between(300, 2'500));
  nemesis_.last_up_to(std::chrono::seconds(20),
                      [this] { bucket_.conditions().deletion_delay = {}; });
}

void StoreNemesis::fail_requests() {
  bucket_.set_fault_rate(0.1);
  nemesis_.last_up_to(std::chrono::seconds(4), [this] { bucket_.set_fault_rate(0); });
}

void StoreNemesis::hide_objects() {
  bucket_.conditions().hidden.merge(draw_objects(random_.chance(0.5) ? 1 : 0.2));
  nemesis_.last_up_to(std::chrono::seconds(8), [this] { bucket_.conditions().hidden.clear(); });
}

void StoreNemesis::deny_listing() {
  bucket_.conditions().denies_listing = true;
  nemesis_.last_up_to(std::chrono::seconds(15),
                      [this] { bucket_.conditions().denies_listing = false; });
}

void StoreNemesis::lose_some_objects() { ledger_.lose(draw_objects(0.1)); }

void StoreNemesis::lose_all_objects() { ledger_.lose(draw_objects(1)); }

std::set<std::string> StoreNemesis::draw_objects(double share) {
  std::set<std::string> keys;
  for (const auto& [key, object] : bucket_.objects()) {
    if (random_.chance(share)) keys.insert(key);
  }
  has_struck_mark_ |= std::ranges::any_of(keys, SimBucket::is_owner_mark);
  return keys;
}

}  // namespace cairn::simulation
