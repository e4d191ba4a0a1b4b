// SPDX-License-Identifier: Apache-2.0
// Turns what a writer reads from the source into packs and points. Invariants: a copy's end is what
// the packs hold, including the open one, and never passes the cut that it is copied to. A copy
// that no longer continues the source's log is replaced by a new one, so earlier points stay valid.
// Pure. Owner: the writer, for one session.
#pragma once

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

class Recorder {
 public:
  /// Continues after `last`, whose number is 0 in a new backup.
  Recorder(Point last, std::uint64_t session);

  const State& state() const { return state_; }
  /// For the tables that come from the administrative APIs.
  State& state() { return state_; }
  const Point& last_point() const { return last_; }
  /// Null if the partition is not being copied.
  const Copy* copy(const TopicPartition& partition) const;

  /// Whether the cluster has lost all its topics, including __consumer_offsets, but not its ID.
  bool is_of_rebuilt_cluster(const ClusterView& view, const std::set<std::string>& hidden) const;
  /// Adds new topics and partitions. Only a complete view removes topics, other than `hidden` ones.
  void follow(const ClusterView& view, const std::set<std::string>& hidden);
  void drop_topic(const std::string& name);
  /// REQUIRES: they were read before the cut, because a later start may exclude records that a
  /// group of the cut has yet to read.
  void note_starts(const Offsets& starts, WallTime now);
  /// Has the oldest copy of a compacted partition begin anew, if it is that old.
  void refresh_compacted(Duration age, WallTime now);
  void copy_anew(const TopicPartition& partition) { outdated_.insert(partition); }

  Result<CopyStep> take(const TopicPartition& partition, const Fetched& fetched, Offset target,
                        WallTime now);
  /// REQUIRES: __transaction_state was taken up to its end offsets after the cut.
  bool has_no_commit_since(const Offsets& before) const;
  /// The partitions in which compaction has removed records that the cut needs.
  std::vector<TopicPartition> compacted_past(const Offsets& cut) const;

  std::size_t open_bytes() const { return open_pack_.bytes(); }
  /// Nothing if it is empty. The caller stores it before the next point.
  std::optional<BuiltPack> close_pack(Bytes spare = {});
  /// Whether a point would restore anything else than the last one.
  bool has_changed(const PointHeader& header) const;
  /// Completes the header. REQUIRES: no pack is open.
  Bytes encode_next(PointHeader header) const;
  /// The point from encode_next() is stored.
  void note_stored(BytesView point);

 private:
  Copy* find(const TopicPartition& partition);
  void begin_copy(const TopicPartition& partition, Offset start, WallTime now);
  bool may_lack_tombstones(const std::string& topic, const Copy& copy, WallTime now) const;
  Result<> absorb(const TopicPartition& partition, Copy& copy, BytesView batches, Offset to);

  Point last_;
  State state_;
  std::uint64_t session_;
  CopyId next_copy_;
  std::uint64_t next_pack_;
  TopicId offsets_topic_id_, transactions_topic_id_;
  PackBuilder open_pack_;
  std::set<TopicPartition> outdated_;
  /// Of __transaction_state, which each session reads from its start.
  std::map<TopicPartition, std::pair<Copy, CommitWatch>> watches_;
};

}  // namespace cairn::backup
