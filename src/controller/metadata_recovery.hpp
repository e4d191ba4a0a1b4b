// SPDX-License-Identifier: Apache-2.0
// The durable state of a recovery from corrupt or rolled-back metadata: two empty marker files in
// __cluster_metadata-0, which Kafka ignores, and the stray directory that keeps the corrupt files.
// Invariant: a controller writes `cairn-recovering` before it moves any file, and does not vote
// while that exists. Owner: MetadataLog.
#pragma once

#include <string>

#include <cairn/storage/environment.hpp>

namespace cairn::controller {

class MetadataRecovery {
 public:
  /// `directory` is the path of __cluster_metadata-0.
  MetadataRecovery(storage::Environment& environment, std::string directory)
      : environment_(environment), directory_(std::move(directory)) {}

  /// Reads the markers. Call it first.
  runtime::Task<Result<>> load();

  /// The node has lost votes or records, and has not caught up with a leader since.
  bool is_recovering() const { return recovering_; }
  runtime::Task<Result<>> begin();
  runtime::Task<Result<>> end();

  /// The log is known to be corrupt, and its files are not all moved aside yet.
  bool is_marked_corrupt() const { return corrupt_; }
  runtime::Task<Result<>> mark_corruption();
  runtime::Task<Result<>> clear_corruption();

  /// Moves a file to the stray directory. A missing file and the markers are skipped.
  runtime::Task<Result<>> move_aside(std::string name);
  /// Makes the moves durable, and logs them with their cause.
  runtime::Task<Result<>> finish_moving(std::string cause);

 private:
  runtime::Task<Result<>> create_marker(std::string_view name);
  runtime::Task<Result<>> remove_marker(std::string_view name);
  std::string path(std::string_view name) const { return directory_ + "/" + std::string(name); }

  storage::Environment& environment_;
  std::string directory_;
  std::string stray_;  // empty until the first move
  bool recovering_ = false;
  bool corrupt_ = false;
};

}  // namespace cairn::controller
