// SPDX-License-Identifier: Apache-2.0
// The directories of log.dirs, and that of the metadata, as one node's: each is locked, and all say
// the same of whose they are. What cannot be right ends in one line that says which directory, what
// is in it, and what was expected. Owner: LogDirectories.
#pragma once

#include <span>
#include <vector>

#include "directory_root.hpp"

namespace cairn::storage {

class DirectoryRoots {
 public:
  /// The first `log_dirs` of them hold logs; one of all is `metadata_path`.
  DirectoryRoots(std::size_t log_dirs, std::string metadata_path)
      : log_dirs_(log_dirs), metadata_path_(std::move(metadata_path)) {}
  void add(Environment& environment, DirectoryHealth& health) {
    roots_.push_back(std::make_unique<DirectoryRoot>(environment, health));
  }

  DirectoryRoot& operator[](std::size_t index) { return *roots_[index]; }

  // As LogDirectories has them.
  runtime::Task<StartResult<>> lock();
  std::optional<MetaProperties> found() const;
  bool formatted() const;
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
