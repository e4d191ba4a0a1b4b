// SPDX-License-Identifier: Apache-2.0
// Decides whether a topic that the metadata lacks was deleted. Its absence proves nothing, because
// the metadata may have been restored from a backup. Invariant: only a committed RemoveTopicRecord
// in this node's metadata log counts. Owner: the task that loads or replays a log directory.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_places.hpp>

namespace cairn::storage {

/// A value that any shard may use.
struct CommittedMetadata {
  std::string log_directory;
  std::shared_ptr<const metadata::Image> image;  // null: no deletion can be proven
};

class DeletedTopics {
 public:
  DeletedTopics(Environment& environment, CommittedMetadata committed)
      : environment_(environment), committed_(std::move(committed)) {}

  const CommittedMetadata& committed() const { return committed_; }
  /// The first call for a topic that the image lacks reads the metadata log.
  runtime::Task<bool> contains(TopicId id);

 private:
  runtime::Task<> read_log();
  runtime::Task<Result<>> read_segment(std::string path, Offset base);

  Environment& environment_;
  CommittedMetadata committed_;
  runtime::Turn reading_;
  bool is_read_ = false;
  std::set<TopicId> removed_;
};

}  // namespace cairn::storage
