// SPDX-License-Identifier: Apache-2.0
// Turns what a writer reads from the source into packs and points. Invariants: a copy's end is what
// the packs hold, including the open one, and never passes the cut that it is copied to. A copy
// that no longer continues the source's log is replaced by a new one, so earlier points stay valid.
// A renewal is a second copy of a compacted partition. It never passes the first, and:
//   begins               when the copy is old, too large, or may lack tombstones
//   replaces the copy    at its end, if every later cut can be exact with it
//   begins again         once, if it may lack tombstones; or when the log start passes it
//   is discarded         otherwise, and with its copy
// Pure. Owner: the writer, for one session.
#pragma once

#include <cairn/backup/compaction.hpp>
#include <cairn/backup/cut.hpp>
#include <cairn/backup/pack.hpp>
#include <cairn/backup/point.hpp>
#include <cairn/base/time.hpp>

namespace cairn::backup {

/// One partition of a Fetch response.
struct Fetched {
  ErrorCode error = ErrorCode::none;
  bool diverges = false;
  Offset high_watermark = no_offset;
  BytesView records = {};
  /// The request began one offset below the copy's end. A source whose files were put back from a
  /// snapshot reuses offsets and epochs, so only the content shows that it is another log.
  bool repeats_last_batch = false;
};

enum class CopyStep : std::uint8_t {
  advanced,  // and more is left
  waiting,   // the response was empty
  done,
  outdated,  // the copy begins anew at the next note_starts()
};

/// As a target: all that is committed.
inline constexpr Offset log_end{INT64_MAX};

struct TakenBatches;

class Recorder {
 public:
  /// Continues after `last`, whose number is 0 in a new backup.
  Recorder(Point last, std::uint64_t session);

  /// The caller fills the tables that come from the administrative APIs.
  State& state() { return state_; }
  const Point& last_point() const { return last_; }
  /// Null if the partition is not being copied.
  const Copy* copy(const TopicPartition& partition) const;
  bool may_be_compacted(const std::string& topic) const;

  /// Whether the cluster has lost all its topics, including __consumer_offsets, but not its ID.
  bool is_of_rebuilt_cluster(const ClusterView& view, const std::set<std::string>& hidden) const;
  /// The cluster has an earlier writer's heartbeat, so it has not lost its groups.
  void note_heartbeat() { has_heartbeat_ = true; }
  /// Adds new topics and partitions. Only a complete view removes topics, other than `hidden` ones.
  void follow(const ClusterView& view, const std::set<std::string>& hidden);
  void drop_topic(const std::string& name);
  /// Compares the topics' retention with that of the last point.
  void note_retention(WallTime now);
  /// REQUIRES: they were read before the cut, because a later start may exclude records that a
  /// group of the cut has yet to read.
  void note_starts(const Offsets& starts, WallTime now);
  /// Discards the partition's renewal at once, and its copy at the next note_starts().
  void copy_anew(const TopicPartition& partition);

  Result<CopyStep> take(const TopicPartition& partition, const Fetched& fetched, Offset target,
                        WallTime now);
  /// REQUIRES: __transaction_state was taken up to its end offsets after the cut.
  bool has_no_commit_since(const Offsets& before) const;
  /// The partitions in which compaction has removed records that the cut needs.
  std::vector<TopicPartition> compacted_past(const Offsets& cut) const;

  /// Flaws for the copies that may lack tombstones or transaction markers, with the remedies.
  std::vector<std::string> doubtful_copies() const;

  /// The partitions whose sizes begin_renewals() uses.
  std::vector<TopicPartition> partitions_to_measure() const;
  /// Renews the copies that began before `old_before`, are too large, or may lack tombstones.
  void begin_renewals(WallTime old_before, const LogSizes& sizes, WallTime now);
  /// Null if the partition has none.
  const Copy* renewal(const TopicPartition& partition) const;
  /// As take(), up to the end of the partition's copy. `done` also if the renewal has ended.
  Result<CopyStep> take_renewal(const TopicPartition& partition, const Fetched& fetched,
                                WallTime now);
  /// The sound copies whose renewals were too slow for their tombstones, with the remedy.
  std::vector<std::string> abandoned_renewals() const;

  /// Uses no number below this one, so that `prune` can delete the packs of interrupted writers.
  /// REQUIRES: no pack is open.
  void skip_packs_below(std::uint64_t number);
  std::size_t open_bytes() const { return open_pack_.bytes(); }
  /// Nothing if it is empty. The caller stores it before the next point.
  std::optional<BuiltPack> close_pack(Bytes spare = {});
  /// Whether a point would restore anything else than the last one.
  bool has_changed(const PointHeader& header) const;
  /// Completes the header, and trims the table of losses. REQUIRES: no pack is open.
  Bytes encode_next(PointHeader header);
  /// The point from encode_next() is stored.
  void note_stored(BytesView point);

 private:
  /// The renewals of a partition since the last one that succeeded.
  struct Attempts {
    std::uint64_t oversized_bytes = 0;  // of the copy, if its size was the reason
    int slow_passes = 0;                // that may have lacked tombstones
    std::int64_t absent_offsets = 0, needed_retention = 0;  // of the last of those
    WallTime retry_at = {};
  };

  Copy* find(const TopicPartition& partition);
  void begin_copy(const TopicPartition& partition, Offset start, WallTime now);
  LastSeen last_stored() const;
  void note_divergence(const TopicPartition& partition, const Copy& copy, WallTime now);
  void check_predecessor(const TopicPartition& partition, Offset target, WallTime now);
  std::int64_t needed_retention(const std::string& topic, const Copy& copy, WallTime now) const;
  Result<> extend(const TopicPartition& partition, Copy& copy, const TakenBatches& taken,
                  WallTime now);
  Result<> absorb(const TopicPartition& partition, Copy& copy, BytesView batches, Offset to,
                  WallTime now);
  void begin_renewal(const TopicPartition& partition, WallTime now);
  CopyStep end_renewal(const TopicPartition& partition, WallTime now);
  void postpone_renewal(const TopicPartition& partition, WallTime now);

  Point last_;
  State state_;
  std::uint64_t session_;
  CopyId next_copy_;
  std::uint64_t next_pack_;
  TopicId offsets_topic_id_, transactions_topic_id_;
  bool has_heartbeat_ = false;
  PackBuilder open_pack_;
  std::set<TopicPartition> outdated_;
  std::set<TopicPartition> diverged_;  // of those, the ones whose log lacks the copy's end
  /// Copies of topics that began after the last whole point, in this session.
  std::set<CopyId> first_copies_;
  std::map<TopicPartition, Attempts> attempts_;
  /// Of __transaction_state, which each session reads from its start.
  std::map<TopicPartition, std::pair<Copy, CommitWatch>> watches_;
};

}  // namespace cairn::backup
