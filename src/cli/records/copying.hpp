// SPDX-License-Identifier: Apache-2.0
// Computes the bytes that new or lagging replicas still have to copy, for the progress line of a
// waiting command. Owner: that command.
#pragma once

#include <vector>

#include <cairn/client/admin.hpp>

#include "cluster/time_left.hpp"
#include "core/output.hpp"

namespace cairn::cli {

/// A partition that is being copied from some replicas to others.
struct Copying {
  TopicPartition partition;
  std::vector<BrokerId> from;
  std::vector<BrokerId> to;
};

/// Pure.
std::int64_t bytes_left(const std::vector<Copying>& copying, const client::ReplicaSizes& sizes);

/// Shows "<what>, 3.1 GiB left to copy, about 2 min" and updates it every second. Sends no requests
/// unless standard error is a terminal.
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
