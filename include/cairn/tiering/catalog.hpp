// SPDX-License-Identifier: Apache-2.0
// The remote segments of one partition, as replayed from __remote_log_metadata. Segments overlap,
// because replicas roll at different offsets, and some belong to a branch that an unclean election
// discarded. So every lookup takes the leader epochs of the replica that asks. Pure. Owner: the
// node's remote::MetadataFeeds.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <cairn/tiering/segment.hpp>

namespace cairn::tiering {

/// A replica's log at one moment.
struct ReplicaView {
  PartitionKey partition;
  log::EpochCache epochs = {};
  Offset log_start{0}, local_start{0}, log_end{0};
};

/// A segment, and the offset up to which it holds the replica's records.
struct SegmentPart {
  RemoteSegment segment;
  Offset next;
};

/// How much of a segment must agree with a replica's leader epochs and lie below its log end.
enum class Agreement : std::uint8_t { whole, partial };

class Catalog {
 public:
  using Segments = std::deque<RemoteSegment>;

  /// Ignores an event that the segment's state does not allow, as Kafka does. Also ignores a
  /// deletion above the log start that was decided before fence(): its order may be withdrawn.
  void apply(const SegmentEvent& event);

  const std::string& topic() const { return topic_; }
  /// By start offset, in any state but delete_finished.
  const Segments& segments() const { return segments_; }
  const RemoteSegment* find(const Uuid& id) const;
  /// No segment before this one contains `offset` or a later one.
  Segments::const_iterator first_reaching(Offset offset) const;
  /// The events prove that the partition's log start has reached this offset.
  Offset deleted_end() const { return deleted_end_; }
  /// The same for the replica's own records, so it also holds if they are uploaded again. After an
  /// unclean election, the offsets up to deleted_end() may have new records.
  Offset expired_end(const ReplicaView& replica) const;
  /// The newest cluster metadata on which an event was decided.
  Offset fence() const { return fence_; }
  /// The end of all segments that have ever been readable.
  Offset highest_end() const { return highest_end_; }
  /// The first offset in [from, to) that no readable segment contains; `to` if there is none.
  Offset first_unlisted(Offset from, Offset to) const;

  /// This broker could not use the segment's objects. The segment stays listed, because the objects
  /// may return and other brokers may see them, but lookups prefer any other.
  void note_failure(const Uuid& id) { failures_[id] = ++failure_count_; }
  void note_success(const Uuid& id) { failures_.erase(id); }
  bool has_failed(const Uuid& id) const { return failures_.contains(id); }
  /// Whether another readable segment has some of the same offsets.
  bool is_overlapped(const RemoteSegment& segment) const;

  /// The part to read at `offset`.
  std::optional<SegmentPart> part_at(Offset offset, const ReplicaView& replica) const;
  /// The first offset at or after `from` that has a part; no_offset if there is none.
  Offset first_readable(Offset from, const ReplicaView& replica) const;
  /// The parts that hold the replica's record at `offset`, the most promising first.
  std::vector<SegmentPart> copies_at(Offset offset, const ReplicaView& replica,
                                     Agreement agreement) const;
  /// The segment at `offset` that reaches furthest and has not failed, or null. Only those that
  /// agree with the replica up to their end count, because a follower restores its state there.
  const RemoteSegment* covering(Offset offset, const ReplicaView& replica) const;
  /// Such segments hold the records from `from` up to the result, without a gap.
  Offset covered_end(Offset from, const ReplicaView& replica) const;
  /// The segment from whose end a follower restarts, if its leader has `last` in `epoch`.
  const RemoteSegment* for_restart(Offset last, Epoch epoch) const;

 private:
  template <class Visit>
  void for_each_containing(Offset offset, Visit visit) const;
  std::optional<std::size_t> index_of(const Uuid& id) const;
  /// Highest without a failure, and lowest for the latest failure.
  std::int64_t reliability(const RemoteSegment& segment) const;

  std::string topic_;
  Segments segments_;
  std::int64_t longest_ = 0;  // in offsets; it bounds the search for overlapping segments
  Offset deleted_end_{0}, highest_end_{0}, fence_ = no_offset;
  std::optional<RemoteSegment> last_expired_;  // deleted below its deleter's log start
  std::map<Uuid, std::int64_t> failures_;      // the value of failure_count_ at each one's latest
  std::int64_t failure_count_ = 0;
};

/// The offset up to which the segment agrees with the replica; its start if it does not at all.
Offset agreed_end(const RemoteSegment& segment, const ReplicaView& replica);
/// The later epoch wins, because an unclean election has discarded the others at its offsets.
bool ends_later(const RemoteSegment& one, const RemoteSegment& other);

}  // namespace cairn::tiering
