// SPDX-License-Identifier: Apache-2.0
// Verification guards (KIP-890): one for each transaction that is about to begin in a log, held
// while the coordinator confirms that it is open. A marker that arrives meanwhile removes the guard
// and so invalidates the confirmation, so nothing is written after the end of its transaction.
// Owned by ProducerState.
#pragma once

#include <cstdint>
#include <functional>

#include <boost/unordered/unordered_flat_map.hpp>

#include <cairn/base/ids.hpp>
#include <cairn/record/control.hpp>

namespace cairn::log {

/// Unique within a log.
using TransactionGuard = Strong<struct TransactionGuardTag, std::uint64_t>;

class TransactionGuards {
 public:
  struct Guarded {
    TransactionGuard guard;
    ProducerEpoch epoch;
    std::int32_t lowest_sequence;  // the transaction's first sequence in this log
    record::EpochRule rule;
    std::int64_t since;  // ms since 1970
  };

  /// The guard of the producer's epoch, whose first batch has this sequence or a lower one.
  TransactionGuard raise(ProducerId producer, Guarded wanted);
  /// Null if there is none. Valid until the next change.
  const Guarded* find(ProducerId producer) const;
  /// The transaction has begun.
  void lower(ProducerId producer) { guards_.erase(producer); }
  /// A marker with this epoch is in the log. Where each transaction has its own epoch, that marker
  /// ends the one before the guarded one.
  void on_marker(ProducerId producer, ProducerEpoch epoch);
  void expire(std::int64_t before);

 private:
  boost::unordered_flat_map<ProducerId, Guarded, std::hash<ProducerId>> guards_;
  std::uint64_t last_ = 0;
};

}  // namespace cairn::log
