// SPDX-License-Identifier: Apache-2.0
// How much is still to be copied to replicas that come or catch up, for the line that a waiting
// command shows. Owner: that command.
#pragma once

#include <vector>

#include <cairn/client/admin.hpp>

#include "cluster/time_left.hpp"
#include "core/output.hpp"

namespace cairn::cli {

/// A partition that some replicas have and others are to get.
struct Copying {
  TopicPartition partition;
  std::vector<BrokerId> from;
  std::vector<BrokerId> to;
};

/// Pure.
std::int64_t bytes_left(const std::vector<Copying>& copying, const client::ReplicaSizes& sizes);

/// Shows "<what>, 3.1 GiB to copy, about 2 min" and says it anew each second. Where nobody looks it
/// asks for nothing.
class CopyProgress {
 public:
  CopyProgress(bool on_terminal, client::Admin& admin, runtime::Clock& clock)
      : progress_(on_terminal), admin_(admin), clock_(clock) {}

  runtime::Task<> show(std::string what, std::vector<Copying> copying);
  void end() { progress_.clear(); }

 private:
  Progress progress_;
  client::Admin& admin_;
  runtime::Clock& clock_;
  TimeLeft time_left_;
  Instant next_{};
};

}  // namespace cairn::cli
