// SPDX-License-Identifier: Apache-2.0
// Finds the timestamp of the first record that each group has not read, by fetching it. Invariant:
// it remembers only the positions of the last survey, so a group that is stalled costs no further
// fetch. Owner: Surveyor.
#pragma once

#include <deque>
#include <map>

#include <cairn/survey/record_reader.hpp>

#include "inquiry.hpp"

namespace cairn::survey {

class RecordTimes {
 public:
  explicit RecordTimes(Duration time_limit) : time_limit_(time_limit) {}

  /// Sets GroupOffset::first_unread, as far as the limits of time and bytes allow, and
  /// Inquiry::skipped_ages. Records that may have waited for `late_after` are fetched first.
  runtime::Task<> fill_in(Inquiry& inquiry, Duration late_after);
  /// The factor by which the time limit raises the other limits of a survey.
  std::size_t scale() const;

 private:
  struct Position {
    TopicId topic;
    PartitionIndex partition;
    Offset offset;

    auto operator<=>(const Position&) const = default;
  };
  struct Found {
    std::optional<std::int64_t> timestamp = {};
    Offset only_markers_before = no_offset;
    bool is_final = true;  // false: the record's transaction may still be aborted
  };
  using Missing = std::map<TopicPartition, std::set<Offset>>;
  /// A leader's positions. Those that were not in the log at a recent survey cannot be late.
  struct Wanted {
    Missing doubtful, recent;
  };
  struct LogEnds {
    Instant taken;
    std::map<std::pair<TopicId, PartitionIndex>, Offset> ends = {};
  };

  void note_ends(const Inquiry& inquiry, Duration late_after);
  bool is_recent(TopicId topic, const diagnosis::GroupOffset& offset) const;
  /// Removes the offsets that the fetch settles, and returns the first offset behind it.
  Offset take_times(const Inquiry& inquiry, const FetchedLog& log, std::set<Offset>& offsets,
                    std::size_t& budget);
  /// Leaves in `wanted` what the limits have prevented.
  runtime::Task<> fetch_wanted(Inquiry& inquiry, BrokerId leader, Wanted& wanted, Instant deadline);
  runtime::Task<Result<>> fetch_missing(Inquiry& inquiry, BrokerId leader, Missing& missing,
                                        std::size_t& budget, Instant deadline);

  Duration time_limit_;
  std::map<Position, Found> found_;
  std::deque<LogEnds> earlier_ends_;  // the oldest first
};

}  // namespace cairn::survey
