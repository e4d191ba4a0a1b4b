// SPDX-License-Identifier: Apache-2.0
// Takes a cut of the cluster, copies the logs up to it, and says whether the result is exact.
// Owner: a session of the writer.
#pragma once

#include <cairn/backup/hidden_topics.hpp>

#include "copier.hpp"
#include "settings_reader.hpp"

namespace cairn::backup_client {

class Cutter {
 public:
  Cutter(Clients& clients, Source& source, backup::Recorder& recorder, Copier& copier,
         const WriterOptions& options, std::string cluster_id);

  /// The header of a point with the recorder's state. Fails if the cluster or the store does.
  runtime::Task<Result<backup::PointHeader>> cut_and_copy();
  const backup::ClusterView& view() const { return view_; }

 private:
  struct Attempt {
    Failures failures = {};
    std::vector<std::string> flaws = {};
    backup::Offsets ends = {};
    WallTime time = {};
    bool may_improve = false;  // another attempt at once may be exact
  };

  runtime::Task<Result<backup::ClusterView>> survey();
  runtime::Task<Result<>> prepare(Attempt& attempt);
  runtime::Task<> leave_out_imports();
  runtime::Task<Result<>> take_cut(Attempt& attempt);
  runtime::Task<Result<bool>> read_ends(Attempt& attempt, bool holds);
  runtime::Task<Result<>> copy_to_cut(Attempt& attempt);
  runtime::Task<Result<>> renew(const Attempt& attempt, WallTime old_before);
  void report_renewals(const Attempt& attempt);
  std::vector<TopicPartition> lagging(const Attempt& attempt) const;
  std::vector<std::string> omissions() const;
  runtime::Clock& clock() { return clients_.cluster().shard().clock(); }

  Clients& clients_;
  Source& source_;
  backup::Recorder& recorder_;
  Copier& copier_;
  const WriterOptions& options_;
  std::string cluster_id_;
  SettingsReader settings_{clients_};
  backup::ClusterView view_;
  std::map<backup::CutStep, std::vector<TopicPartition>> steps_;
  backup::HiddenTopics hidden_;
  std::set<std::string> importing_;
  std::vector<std::string> renewal_problems_;  // that were reported last
  bool is_offsets_log_denied_ = false, is_hold_denied_ = false, needed_hold_ = false;
};

}  // namespace cairn::backup_client
