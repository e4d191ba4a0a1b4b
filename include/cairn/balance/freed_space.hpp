// SPDX-License-Identifier: Apache-2.0
// A replica that has left a directory keeps its disk space for file.delete.delay.ms. The planner
// would take those files for another program's, and move more replicas than needed, so a broker
// reports their space as usable, and as not yet fit to receive a replica. Pure. Owner: the broker's
// agent of the balancer.
#pragma once

#include <map>
#include <string>

#include <cairn/base/time.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>

namespace cairn::balance {

class FreedSpace {
 public:
  /// REQUIRES: it sees each of the broker's reports.
  void correct(protocol::DescribeLogDirsResponse& report, Instant now, Duration delete_delay);

 private:
  struct Seen {
    std::size_t logs = 0;
    std::int64_t other_bytes = 0;  // used on the volume by anything but the logs
    Instant held_until{};          // until then, a rise of `other_bytes` is a pending deletion
  };

  std::map<std::string, Seen> directories_;
};

}  // namespace cairn::balance
