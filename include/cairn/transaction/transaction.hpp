// SPDX-License-Identifier: Apache-2.0
// The state of a transactional ID in `__transaction_state`, and its encoding. The last record of an
// ID holds its entire state. Plain values, owned by TransactionMachine.
//
//   empty -> ongoing                      the first partition is added
//   ongoing -> prepare_*                  decided: by its producer, by a new owner, or by time
//   prepare_* -> complete_*               every partition has its marker
//   complete_* -> ongoing, empty          the next transaction; a new owner
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include <boost/container/flat_set.hpp>

#include <cairn/base/result.hpp>
#include <cairn/machine/decision.hpp>

namespace cairn::transaction {

using machine::Outcome, machine::Producer, machine::Record;
using Milliseconds = std::chrono::milliseconds;
using Partitions = boost::container::flat_set<TopicPartition>;  // copied with each decision

enum class State : std::int8_t {
  empty = 0,
  ongoing = 1,
  prepare_commit = 2,
  prepare_abort = 3,
  complete_commit = 4,
  complete_abort = 5,
  dead = 6,
};

/// The outcome is final, and its markers are being written.
constexpr bool is_decided(State state) {
  return state == State::prepare_commit || state == State::prepare_abort;
}
constexpr bool is_over(State state) { return state != State::ongoing && !is_decided(state); }

/// Kafka's names: "PrepareCommit".
std::string_view to_string(State state);
/// Whether Kafka has a state of this name; some are never stored.
bool is_state_name(std::string_view name);
/// Nothing for other names than to_string()'s.
std::optional<State> state_named(std::string_view name);

/// The last epoch that a producer is given; its transactions still end with a marker of the next.
inline constexpr ProducerEpoch last_epoch_given{32766};
inline constexpr std::int64_t never = -1;

struct Transaction {
  Producer producer{};
  ProducerId previous_producer = no_producer;  // whose epochs were exhausted
  ProducerId next_producer = no_producer;      // takes over when this transaction has ended
  /// The owner's epoch before the last bump, from which it may still resume (KIP-360).
  ProducerEpoch epoch_before = no_producer_epoch;
  Milliseconds timeout{};
  State state = State::empty;
  Partitions partitions{};
  std::int64_t updated = never, started = never;  // ms since 1970
  record::EpochRule rule = record::EpochRule::kept;
  Offset logged_at = no_offset;  // not part of the record

  bool is_decided() const { return transaction::is_decided(state); }
  bool is_over() const { return transaction::is_over(state); }
  Outcome outcome() const {
    const bool commits = state == State::prepare_commit || state == State::complete_commit;
    return commits ? Outcome::commit : Outcome::abort;
  }
  /// The producer ID and epoch that may begin the next transaction.
  Producer successor() const {
    return next_producer == no_producer ? producer : Producer{next_producer, ProducerEpoch(0)};
  }

  bool operator==(const Transaction&) const = default;
};

struct Stored {
  std::string id;
  std::optional<Transaction> transaction;  // nothing: the tombstone
};

/// Returns nothing for a key of another type. Fails with CORRUPT_MESSAGE if the value is malformed
/// or has an unknown version: the load must stop, because a lost decision would block consumers.
Result<std::optional<Stored>> parse_record(BytesView key, std::optional<BytesView> value);

/// Encodes for the finalized transaction.version. Level 0 has no fields for the previous and next
/// producer IDs, or for the previous epoch.
Record to_record(std::string_view id, const Transaction& transaction, std::int16_t level);
Record tombstone(std::string_view id);

}  // namespace cairn::transaction
