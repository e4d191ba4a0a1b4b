// SPDX-License-Identifier: Apache-2.0
// The latest fetch of the consumers that read a partition most recently. The diagnosis tells from
// it whether the owner of a lagging partition still fetches. Invariant: it holds at most `capacity`
// readers, and no memory before the first. Owner: Partition.
#pragma once

#include <algorithm>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>
#include <cairn/status/report.hpp>

namespace cairn::partition {

class RecentReaders {
 public:
  static constexpr std::size_t capacity = 16;

  struct Fetch {
    status::ReaderId reader;
    Instant at;
    Offset offset;
  };

  void note(const Fetch& fetch) {
    auto place = std::ranges::find(fetches_, fetch.reader, &Fetch::reader);
    if (place == fetches_.end() && !is_full()) return fetches_.push_back(fetch);
    if (place == fetches_.end()) place = std::ranges::min_element(fetches_, {}, &Fetch::at);
    *place = fetch;
  }
  const std::vector<Fetch>& all() const { return fetches_; }
  bool is_full() const { return fetches_.size() == capacity; }

 private:
  std::vector<Fetch> fetches_;
};

}  // namespace cairn::partition
