// SPDX-License-Identifier: Apache-2.0
// What a writer may report about its backup. Invariant: a heartbeat has the time of an exact point
// only if the store was just seen to hold it, and no object was lost since it was written. Pure.
// Owner: the writer.
#pragma once

#include <cairn/backup/heartbeat.hpp>
#include <cairn/backup/point.hpp>

namespace cairn::backup {

/// The objects from which a point is loaded.
struct Chain {
  std::uint64_t base = 0, number = 0, bytes = 0;
};
using PointSizes = std::map<std::uint64_t, std::uint64_t>;  // by number

Chain chain_of(const Point& point);
/// corrupt_message if an object is missing or has another size. Cause::exists instead if there is
/// a later point, because `prune` may then have deleted the chain.
Result<> check_listed(const Chain& chain, const PointSizes& listed);
/// What is lost, or empty. `held` is the last point that this writer stored, `intact` the newest
/// that it can load, and `newest` the newest in the store; each is 0 if there is none.
std::string loss_at_start(std::uint64_t held, std::uint64_t intact, std::uint64_t newest);

/// Whether --topic and --exclude leave the point without a topic.
bool selects_nothing(const Point& point);
/// One or two partitions on which the writer can probably commit.
std::vector<TopicPartition> heartbeat_partitions(const Point& last);

class Claims {
 public:
  Claims(std::string url, std::int64_t interval_ms)
      : beat_{.interval_ms = interval_ms, .url = std::move(url)} {}

  /// Takes over what an earlier writer has reported. `first_point` is this writer's first.
  void resume(const Heartbeat& earlier, std::uint64_t first_point, std::int64_t now);
  void note_overwrites() { has_overwrites_ = true; }
  /// No point up to `last` is reported as exact any more.
  void distrust(const Point& last) { trusted_from_ = last.header.number + 1; }
  void note_loss(const Point& last, std::string what, std::int64_t now);

  /// REQUIRES: `last` has the state of `cut`, and the store was just seen to hold it.
  Heartbeat confirm(const PointHeader& cut, const Point& last);
  /// Reports no exact point until the next confirm(). `point_time` is that of a newer point.
  Heartbeat withdraw(Problem problem, std::string detail, std::int64_t point_time = 0) const;

 private:
  Heartbeat beat_;  // the last confirmed one
  LastSeen exact_;  // with the time of the last cut that was equal to it
  std::uint64_t trusted_from_ = 0;
  std::string loss_;
  bool has_overwrites_ = false;
};

}  // namespace cairn::backup
