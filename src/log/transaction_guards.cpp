// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/log/transaction_guards.hpp>

namespace cairn::log {

TransactionGuard TransactionGuards::raise(ProducerId producer, Guarded wanted) {
  const auto [entry, fresh] = guards_.try_emplace(producer, wanted);
  Guarded& known = entry->second;
  if (!fresh && known.epoch == wanted.epoch) {
    known.lowest_sequence = std::min(known.lowest_sequence, wanted.lowest_sequence);
    known.since = wanted.since;
    return known.guard;
  }
  known = wanted;
  known.guard = TransactionGuard(++last_);
  return known.guard;
}

const TransactionGuards::Guarded* TransactionGuards::find(ProducerId producer) const {
  const auto found = guards_.find(producer);
  return found == guards_.end() ? nullptr : &found->second;
}

void TransactionGuards::on_marker(ProducerId producer, ProducerEpoch epoch) {
  const Guarded* guarded = find(producer);
  if (guarded == nullptr) return;
  const bool ends_the_one_before =
      guarded->rule == record::EpochRule::raised && guarded->epoch == epoch;
  if (!ends_the_one_before && !MUTANT("T5")) guards_.erase(producer);
}

void TransactionGuards::expire(std::int64_t before) {
  erase_if(guards_, [before](const auto& one) { return one.second.since < before; });
  if (guards_.empty()) guards_.rehash(0);  // releases the memory
}

}  // namespace cairn::log
