// SPDX-License-Identifier: Apache-2.0
// The interface that the coordinator actor requires of a state machine. Each machine defines its
// own inputs: functions that read the state and return a Decision. Owner of a machine: the actor of
// its partition.
#pragma once

#include <concepts>
#include <optional>

#include <cairn/base/assert.hpp>
#include <cairn/base/error_code.hpp>
#include <cairn/base/result.hpp>
#include <cairn/machine/decision.hpp>

namespace cairn::machine {

template <class M>
concept StateMachine =
    std::copyable<M> && std::same_as<typename M::Decision, machine::Decision<typename M::Reply>> &&
    requires(M machine, const M& known, const typename M::Decision& decision, BytesView key,
             std::optional<BytesView> value, Place at, Offset end, Now now) {
      // Applies one record, live and in replay. CORRUPT_MESSAGE stops the load.
      { machine.apply(key, value, at) } -> std::same_as<Result<>>;
      // All records below `end` are committed.
      machine.committed(end, now);
      // All records are applied: requests and deadlines follow.
      { machine.loaded(now) } -> std::same_as<typename M::Decision>;
      // Handles one due deadline, if any. Called again while next_deadline() is due.
      { machine.expire(now) } -> std::same_as<typename M::Decision>;
      { known.next_deadline() } -> std::same_as<std::optional<Instant>>;
      // The append of `decision` failed. Its requests have already received the error.
      { machine.refused(decision, ErrorCode{}, now) } -> std::same_as<typename M::Decision>;
    };

/// A machine whose partition holds transactional records. `marker_at` is the marker's offset.
template <class M>
concept Transactional =
    requires(M machine, ProducerId producer, Outcome outcome, Offset marker_at) {
      machine.end_transaction(producer, outcome, marker_at);
    };

/// What a Replay calls at the end of a transaction.
template <StateMachine M>
auto ending(M& machine) {
  return [&machine](ProducerId producer, Outcome outcome, Offset marker_at) {
    if constexpr (Transactional<M>) {
      machine.end_transaction(producer, outcome, marker_at);
    } else {
      static_cast<void>(machine);
    }
  };
}

/// Applies the batch appended at `first`, exactly as a Replay would. Returns its last offset.
template <StateMachine M>
Offset apply_written(M& machine, const Writes& writes, Offset first) {
  if (writes.marker) {
    ending(machine)(writes.marker->producer.id, writes.marker->outcome, first);
    return first;
  }
  for (const Record& record : writes.records) {
    const auto value = record.value ? std::optional<BytesView>(*record.value) : std::nullopt;
    const Result<> applied = machine.apply(record.key, value, {first, writes.producer.id});
    ASSERT(applied, "a machine reads the records it wrote");
    ++first;
  }
  return first - 1;
}

}  // namespace cairn::machine
