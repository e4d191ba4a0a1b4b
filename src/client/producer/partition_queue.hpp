// SPDX-License-Identifier: Apache-2.0
// The records of one partition on their way to its leader: batches that wait, in order, and batches
// under way. It decides when a batch may go, draws sequences, and puts what must be sent again back
// where it was, so that order holds over retries. Pure: time comes as an argument.
//
//   append -> waiting -> take -> in flight -> acknowledged | failed
//                ^------ retry | split -------'
//
// What is in flight when delivery.timeout.ms runs out is told so at once and stays until its answer
// comes, for that says whether its sequence was used.
// Invariants: waiting batches are in append order; a batch sent before waits until nothing else is
// under way; sequences of one identity have no gap, and a gap (a batch given up) stops the queue
// until it gets a new identity. Owner: the producer's Sender.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include <cairn/client/delivery.hpp>
#include <cairn/client/options.hpp>
#include <cairn/record/builder.hpp>

namespace cairn::client {

/// A record to produce. Views are copied by append.
struct RecordToSend {
  record::OptionalBytes key;
  record::OptionalBytes value;
  std::span<const record::Header> headers;
  std::int64_t timestamp = no_timestamp;
};

/// A producer id and its epoch; sequences count within it.
struct Identity {
  ProducerId id = no_producer;
  ProducerEpoch epoch = no_producer_epoch;
  bool operator==(const Identity&) const = default;
};

struct PendingBatch {
  std::uint64_t order = 0;       // of append; the pieces of a split batch share it
  std::int32_t first_index = 0;  // of its first record in its Fate
  record::BatchBuilder builder;
  std::shared_ptr<Fate> fate;
  Instant created{};
  Instant not_before{};               // backoff
  std::int32_t attempts = 0;          // times sent
  Error last_error{ErrorCode::none};  // why it is tried again
  bool full = false;
  bool told = false;                         // its records' fate
  bool perhaps_written = false;              // an attempt's outcome is not known
  std::int32_t base_sequence = no_sequence;  // drawn when first taken
  Identity identity;
  TopicId topic_id;            // as it was last sent
  std::size_t held_bytes = 0;  // of buffer memory
};

/// Whether a batch that failed may nevertheless be in the log.
enum class Outcome : std::uint8_t { refused, unknown };

class PartitionQueue {
 public:
  PartitionQueue(TopicPartition partition, const ProducerOptions& options)
      : partition_(std::move(partition)), options_(options) {}
  PartitionQueue(const PartitionQueue&) = delete;
  PartitionQueue& operator=(const PartitionQueue&) = delete;

  const TopicPartition& partition() const { return partition_; }

  bool is_active = false;  // for its owner: it is among the queues that are looked at

  struct Appended {
    Delivery delivery;
    std::size_t bytes = 0;      // of buffer memory taken
    bool closed_batch = false;  // the batch before this record is full
  };
  Appended append(const RecordToSend& record, Instant now);

  bool empty() const { return waiting_.empty() && in_flight_.empty(); }
  bool has_waiting() const { return !waiting_.empty(); }
  /// The fates of all that has not settled.
  void collect_fates(std::vector<std::shared_ptr<Fate>>& into) const {
    for (const auto& batch : in_flight_) {
      if (!batch->told) into.push_back(batch->fate);
    }
    for (const auto& batch : waiting_) into.push_back(batch->fate);
  }
  /// Bytes of the batch that would be taken next, uncompressed. REQUIRES: has_waiting().
  std::size_t front_size() const { return waiting_.front()->builder.uncompressed_size(); }

  /// A batch does not linger during a flush or a close, or while memory is short.
  enum class Linger : std::uint8_t { yes, no };
  /// When the first batch may be taken: `now` or earlier means at once. Nothing if none waits, or
  /// the queue waits for an answer or for a new identity.
  std::optional<Instant> ready_at(Linger linger) const;

  /// The topic's id, as it is known now. One that was created anew knows no producer.
  void set_topic(const TopicId& id) {
    if (std::exchange(topic_id_, id) != id) is_known_ = false;
  }

  /// Moves the first batch to those in flight and draws its sequence under `current` (its id is
  /// no_producer without idempotence). REQUIRES: ready_at() has come.
  PendingBatch& take(const Identity& current);
  /// The finished batch's bytes; also learns how well it compresses.
  Bytes encode(const PendingBatch& batch);

  /// What comes of batches that end.
  struct Ended {
    std::size_t freed = 0;        // bytes of buffer memory
    std::uint64_t delivered = 0;  // records
    std::uint64_t failed = 0;     // records
    void add(const Ended& other) {
      freed += other.freed;
      delivered += other.delivered;
      failed += other.failed;
    }
  };
  // Each ends a batch's being in flight.
  Ended acknowledged(PendingBatch& batch, Offset base_offset, std::int64_t append_time,
                     Instant now);
  /// Back to its place; fails instead if it is older than delivery.timeout.ms.
  Ended retry(PendingBatch& batch, Error why, Outcome outcome, Duration backoff, Instant now);
  Ended failed(PendingBatch& batch, Error why, Outcome outcome, Instant now);
  /// Too large for the broker: back as two halves. False, and nothing done, if it is one record or
  /// has expired.
  bool split(PendingBatch& batch);

  /// Fails the batches that are older than delivery.timeout.ms.
  Ended expire(Error why, Instant now);
  /// When expire() has something to do.
  std::optional<Instant> expires_at() const;
  /// Fails all that waits.
  Ended fail_waiting(Error why, Instant now);

  /// The broker lost track of our sequences at this batch: true if it is the eldest unanswered one,
  /// and so the queue now needs a new identity; false if an elder one will tell.
  bool sequence_broken(PendingBatch& batch);
  /// Nothing is in flight, nothing may be in the log without our knowing, and no sequence can be
  /// drawn before renew().
  bool needs_identity() const { return broken_ && in_flight_.empty() && !must_settle(); }
  void renew(const Identity& fresh);

 private:
  using Batches = std::deque<std::unique_ptr<PendingBatch>>;

  void begin(const Identity& identity);
  std::unique_ptr<PendingBatch> land(PendingBatch& batch);
  void put_back(std::unique_ptr<PendingBatch> batch);
  Ended tell(PendingBatch& batch, Result<Offset> result, std::int64_t append_time, Instant now);
  Ended settle(PendingBatch& batch, Result<Offset> result, std::int64_t append_time, Instant now);
  void give_up_sequence(const PendingBatch& batch, Outcome outcome);
  bool must_settle() const;
  record::BatchOptions batch_options() const;

  TopicPartition partition_;
  const ProducerOptions& options_;
  Batches waiting_;
  Batches in_flight_;
  std::uint64_t next_order_ = 0;
  double ratio_ = 1.0;  // compressed to uncompressed, lately
  Identity identity_;
  std::int32_t next_sequence_ = 0;
  TopicId topic_id_;
  bool is_known_ = false;  // a batch of this identity was acknowledged, and the topic is the same
  bool broken_ = false;
};

}  // namespace cairn::client
