// SPDX-License-Identifier: Apache-2.0
// Decides whether a topic that the metadata lacks was deleted. Its absence proves nothing, because
// the metadata may have been restored from a backup. Invariant: only a committed RemoveTopicRecord
// in this node's metadata log counts. Owner: the task that loads or replays a log directory.
#pragma once

#include <memory>
#include <string>

#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_places.hpp>
#include <cairn/storage/metadata_history.hpp>

namespace cairn::storage {

/// A value that any shard may use.
struct CommittedMetadata {
  std::string log_directory;
  std::shared_ptr<const metadata::Image> image;  // null: no deletion can be proven
};

class DeletedTopics {
 public:
  DeletedTopics(Environment& environment, CommittedMetadata committed)
      : committed_(std::move(committed)), history_(environment, committed_.log_directory) {}

  const CommittedMetadata& committed() const { return committed_; }
  /// The first call for a topic that the image lacks reads the metadata log.
  runtime::Task<bool> contains(TopicId id) {
    if (!committed_.image) co_return false;
    co_return co_await history_.was_deleted(committed_.image, id);
  }

 private:
  CommittedMetadata committed_;
  MetadataHistory history_;
};

}  // namespace cairn::storage
