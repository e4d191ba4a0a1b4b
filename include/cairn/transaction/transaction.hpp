// SPDX-License-Identifier: Apache-2.0
// What `__transaction_state` says of a transactional id, and the bytes that say it: the last record
// of an id is all there is to know. Plain values, owned by TransactionMachine.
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

/// The outcome stands, and its markers are under way.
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
  ProducerId previous_producer = no_producer;  // whose epochs were used up
  ProducerId next_producer = no_producer;      // takes over when this transaction has ended
  /// The owner's epoch before the last bump, from which it may still go on (KIP-360).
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
  /// Who may begin the next transaction.
  Producer successor() const {
    return next_producer == no_producer ? producer : Producer{next_producer, ProducerEpoch(0)};
  }

  bool operator==(const Transaction&) const = default;
};

struct Stored {
  std::string id;
  std::optional<Transaction> transaction;  // nothing: the tombstone
};

/// Nothing for a key of another kind. CORRUPT_MESSAGE if the value is malformed or newer than we
/// are: the load must stop there, for a decision that is forgotten leaves its readers waiting.
Result<std::optional<Stored>> parse_record(BytesView key, std::optional<BytesView> value);

/// In the version of the finalized transaction.version: level 0 has no room for ids before and
/// after, and for the epoch before.
Record to_record(std::string_view id, const Transaction& transaction, std::int16_t level);
Record tombstone(std::string_view id);

}  // namespace cairn::transaction
