// SPDX-License-Identifier: Apache-2.0
// Finds how the transactions ended that were open where a log is corrupt. Without its marker, a
// transaction would take the outcome of its producer's next one. Invariant: a COMMIT marker is
// written only on evidence, and every outcome without evidence is reported. Pure. Owner:
// plan_cuts(), in its frame.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include <cairn/log/producer_state.hpp>
#include <cairn/record/control.hpp>

namespace cairn::storage {

/// The size of a marker's batch, and the largest after compaction has set its delete horizon.
inline constexpr std::size_t marker_batch_size = 78, largest_marker_batch_size = 87;

/// Corrupt or missing batches of the offsets [first, next).
struct Hole {
  Offset first, next;
  /// Nothing valid follows, so `next` is only an upper bound.
  bool is_tail = false;
  /// The corrupt batches that may be markers, by offset.
  std::map<Offset, Bytes> suspects = {};
  /// The batch headers account for all offsets, so only the suspects can be markers.
  bool is_framed = false;
  /// The transaction index lists every transaction that was aborted in it.
  bool has_complete_index = false;
};

/// A marker that the repaired log must have.
struct Ending {
  enum class Basis : std::uint8_t {
    intact,    // the marker is valid, but the repair removes the batches around it
    evidence,  // it was corrupt
    unknown,   // the transaction is aborted, because its outcome is unknown
  };

  Basis basis;
  ProducerId producer;
  Offset first, last;  // of the transaction's batches before the marker
  record::ControlType type;
  /// no_offset if the marker cannot be written. The producer's next marker then decides.
  Offset offset;
  Bytes batch;
};

class TransactionOutcomes {
 public:
  /// `aborted`: the entries of all transaction indexes.
  explicit TransactionOutcomes(std::span<const log::AbortedTransaction> aborted);

  // The log's contents, in the order of their offsets.
  void on_snapshot(std::span<const log::ProducerEntry> producers);
  void on_batch(const record::BatchView& batch, bool is_removed);
  void on_hole(Hole hole);

  bool has_doubts() const;
  std::vector<Ending> finish();

 private:
  /// A hole in which the transaction may have ended, and its last offset before that hole.
  struct Doubt {
    std::size_t hole;
    Offset last;
  };
  struct Open {
    ProducerId producer;
    ProducerEpoch epoch;
    Offset first, last;
    std::int64_t timestamp;
    std::vector<Doubt> doubts = {};
  };
  /// What the log shows after the doubts.
  struct Sequel {
    /// Where the producer's transaction of that moment began.
    std::optional<Offset> first = {};
    bool commits = false;
  };

  static Ending ending_of(const Open& open, Ending::Basis basis, record::ControlType type);
  std::optional<Ending> read_marker(Offset offset, BytesView bytes) const;
  void end(Ending ending);
  Sequel sequel_of(ProducerId producer, Offset marker, record::ControlType type) const;
  void settle(const Open& open, Sequel sequel);
  Offset take_offset(const Hole& hole);

  std::map<Offset, log::AbortedTransaction> aborted_;  // by the marker's offset
  std::map<ProducerId, Open> open_;
  std::vector<Hole> holes_;
  std::vector<Ending> endings_;
  bool distrusts_index_ = false;  // it lacks an ABORT marker of the log
};

}  // namespace cairn::storage
