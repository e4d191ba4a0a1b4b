// SPDX-License-Identifier: Apache-2.0
// The topics that the writer's user may not describe. Metadata omits them, as if they did not
// exist, so they are probed by name. Each denial is an entry in the audit log, so a known one is
// probed only once a minute. Pure. Owner: a session of the writer.
#pragma once

#include <cairn/backup/cut.hpp>
#include <cairn/base/time.hpp>

namespace cairn::backup {

class HiddenTopics {
 public:
  /// The names to probe. They do not count as hidden until note_denied() has them.
  std::vector<std::string> begin_probe(const State& state, const ClusterView& view,
                                       const Selection& selection, Instant now);
  void note_denied(std::set<std::string> denied) { hidden_.merge(denied); }

  const std::set<std::string>& all() const { return hidden_; }
  /// Those that the backup has, or that the selection names.
  std::vector<std::string> needed() const;
  /// What else the backup may lack.
  std::vector<std::string> omissions() const;

 private:
  std::set<std::string> hidden_;
  std::set<std::string> guessed_;  // names that are probed although no such topic is known
  Instant probe_all_at_{};
};

}  // namespace cairn::backup
