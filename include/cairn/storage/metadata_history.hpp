// SPDX-License-Identifier: Apache-2.0
// Reads this node's metadata log for what an image does not show. The first query reads the whole
// log, and later ones only its new records. Invariant: only records up to the image's offset count,
// because later ones may be uncommitted. Owner: Replication or DeletedTopics, on one shard.
#pragma once

#include <memory>
#include <string>

#include <cairn/metadata/past_changes.hpp>
#include <cairn/storage/environment.hpp>

namespace cairn::storage {

class MetadataHistory {
 public:
  using Image = std::shared_ptr<const metadata::Image>;

  /// `directory` is that of __cluster_metadata-0.
  MetadataHistory(Environment& environment, std::string directory)
      : environment_(environment), directory_(std::move(directory)) {}

  /// False unless the topic's RemoveTopicRecord can be read.
  runtime::Task<bool> was_deleted(Image image, TopicId topic);
  /// The partition's elections after `epoch`. Fails if the log cannot be read now.
  runtime::Task<Result<log::Elections>> elections_since(Image image, TopicId topic,
                                                        PartitionIndex index, Epoch epoch);

 private:
  struct Position {
    Offset next{0};
    Offset segment = no_offset;
    std::uint64_t byte = 0;
  };

  runtime::Task<Result<>> read_up_to(Offset end);
  runtime::Task<Result<>> read_segment(Offset base, Offset end);

  Environment& environment_;
  std::string directory_;
  runtime::Turn reading_;
  Position read_;
  metadata::PastChanges changes_;
};

}  // namespace cairn::storage
