// SPDX-License-Identifier: Apache-2.0
// Finds the timestamp of the first record that each group has not read, by fetching it. Invariant:
// it remembers only the positions of the last survey, so a group that is stalled costs no further
// fetch. Owner: Surveyor.
#pragma once

#include <map>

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
  };
  using Missing = std::map<TopicPartition, std::set<Offset>>;

  runtime::Task<> fetch_missing(Inquiry& inquiry, BrokerId leader, Missing missing,
                                Instant deadline);

  Duration time_limit_;
  std::map<Position, Found> found_;
};

}  // namespace cairn::survey
