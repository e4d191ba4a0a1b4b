// SPDX-License-Identifier: Apache-2.0
// Finds the timestamp of the first record that each group has not read, by fetching it. Invariant:
// it remembers only the positions of the last survey, so a group that is stalled costs no further
// fetch. Owner: Surveyor.
#pragma once

#include <map>

#include <cairn/survey/record_reader.hpp>

#include "inquiry.hpp"

namespace cairn::survey {

class RecordTimes {
 public:
  explicit RecordTimes(Duration time_limit) : time_limit_(time_limit) {}

  /// Sets GroupOffset::first_unread, as far as the limits of time and bytes allow.
  runtime::Task<> fill_in(Inquiry& inquiry);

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

  /// Removes the offsets that the fetch settles, and returns the first offset behind it.
  Offset take_times(const Inquiry& inquiry, const FetchedLog& log, std::set<Offset>& offsets,
                    std::size_t& budget);
  runtime::Task<> fetch_missing(Inquiry& inquiry, BrokerId leader, Missing missing,
                                Instant deadline);

  Duration time_limit_;
  std::map<Position, Found> found_;
};

}  // namespace cairn::survey
