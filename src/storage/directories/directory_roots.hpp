// SPDX-License-Identifier: Apache-2.0
// The directories of log.dirs and the metadata directory of one node. Each is locked, and all have
// the same cluster and node ID. An inconsistency is reported in one line with the directory, its
// content and the expected value. Owner: LogDirectories.
#pragma once

#include <span>
#include <vector>

#include "directory_root.hpp"

namespace cairn::storage {

class DirectoryRoots {
 public:
  /// The first `log_dirs` directories hold logs. One of the directories is `metadata_path`.
  DirectoryRoots(std::size_t log_dirs, std::string metadata_path)
      : log_dirs_(log_dirs), metadata_path_(std::move(metadata_path)) {}
  void add(Environment& environment, DirectoryHealth& health) {
    roots_.push_back(std::make_unique<DirectoryRoot>(environment, health));
  }

  DirectoryRoot& operator[](std::size_t index) { return *roots_[index]; }

  // See the methods of the same names in LogDirectories.
  runtime::Task<StartResult<>> lock();
  std::optional<MetaProperties> found() const;
  runtime::Task<StartResult<>> format(std::string cluster_id, BrokerId node_id);
  BrokerEpoch previous_broker_epoch() const { return previous_broker_epoch_; }
  void unlock();

 private:
  std::span<const std::unique_ptr<DirectoryRoot>> of_logs() const {
    return std::span(roots_).first(log_dirs_);
  }
  StartResult<> judge_faults();
  StartResult<> check_identities() const;
  runtime::Task<> read_previous_epoch();

  std::size_t log_dirs_;
  std::string metadata_path_;
  std::vector<std::unique_ptr<DirectoryRoot>> roots_;
  BrokerEpoch previous_broker_epoch_ = no_broker_epoch;
};

}  // namespace cairn::storage
