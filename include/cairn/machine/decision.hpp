// SPDX-License-Identifier: Apache-2.0
// The output of a coordinator's state machine: records to append as one atomic batch, or a
// transaction marker, and responses. Invariant: a machine changes durable state only in apply() and
// end_transaction(), so a Decision whose append fails has changed nothing durable. The actor of the
// coordinator module owns and executes it.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>
#include <cairn/record/control.hpp>

namespace cairn::machine {

/// A record of a coordinator's partition. A record without a value is a tombstone.
struct Record {
  Bytes key;
  std::optional<Bytes> value;

  bool operator==(const Record&) const = default;
};

/// A producer ID and epoch.
struct Producer {
  ProducerId id = no_producer;
  ProducerEpoch epoch = no_producer_epoch;

  bool operator==(const Producer&) const = default;
};

/// A record's offset, and its producer if it is transactional. A transactional record has no effect
/// until its transaction ends.
struct Place {
  Offset offset;
  ProducerId transaction = no_producer;
};

enum class Outcome : std::uint8_t { abort, commit };

/// Ends a producer's transaction in one partition.
struct Marker {
  Producer producer;
  Outcome outcome = Outcome::abort;
  std::int32_t coordinator_epoch = 0;
  record::EpochRule rule = record::EpochRule::kept;

  bool operator==(const Marker&) const = default;
};

inline Bytes build_marker_batch(const Marker& marker, WallTime time) {
  const bool commits = marker.outcome == Outcome::commit;
  return record::build_marker_batch(
      {.type = commits ? record::ControlType::commit : record::ControlType::abort,
       .coordinator_epoch = marker.coordinator_epoch},
      marker.producer.id, marker.producer.epoch, to_timestamp(time));
}

/// The time of an input: monotonic for deadlines, and wall-clock for records.
struct Now {
  Instant instant;
  WallTime wall;
  WallTime expiry_limit = WallTime::max();  // earlier than `wall` while that is in doubt

  /// The time by which offsets and transactional IDs expire.
  WallTime expiry() const { return expiry_limit < wall ? expiry_limit : wall; }
};

/// Identifies a request until its response. The actor assigns the IDs and never reuses one.
using RequestId = Strong<struct RequestIdTag, std::uint64_t>;

enum class When {
  at_once,
  /// Once everything that the machine has applied so far is committed. Dropped if the request gets
  /// an immediate response before then.
  once_committed,
};

template <class Reply>
struct Answer {
  RequestId to;
  Reply reply;
  When when = When::at_once;
};

/// The records to append, as one atomic batch.
struct Writes {
  std::vector<Record> records;
  Producer producer;             // set if the records are transactional
  std::optional<Marker> marker;  // instead of records

  bool any() const { return !records.empty() || marker.has_value(); }
};

template <class Reply>
struct Decision : Writes {
  std::vector<Answer<Reply>> answers;  // a request without a response stays pending

  void answer(RequestId to, Reply reply, When when = When::at_once) {
    answers.push_back({to, std::move(reply), when});
  }
};

}  // namespace cairn::machine
