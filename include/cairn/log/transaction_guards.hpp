// SPDX-License-Identifier: Apache-2.0
// Transactions that are about to begin in a log, each while its coordinator is asked whether it is
// open (KIP-890). The answer counts only while the guard stands: a marker that came meanwhile has
// taken it away, so nothing is written behind the end of its transaction. Owned by ProducerState.
#pragma once

#include <cstdint>
#include <functional>

#include <boost/unordered/unordered_flat_map.hpp>

#include <cairn/base/ids.hpp>
#include <cairn/record/control.hpp>

namespace cairn::log {

/// Given out once by a log.
using TransactionGuard = Strong<struct TransactionGuardTag, std::uint64_t>;

class TransactionGuards {
 public:
  struct Guarded {
    TransactionGuard guard;
    ProducerEpoch epoch;
    std::int32_t lowest_sequence;  // what the transaction has to begin with here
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
