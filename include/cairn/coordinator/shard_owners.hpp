// SPDX-License-Identifier: Apache-2.0
// Which of a node's data shards owns a partition, a group or a transactional ID, according to one
// image. A resource that is not in the image belongs to the calling shard, which reports the error.
// A value, used on the calling shard.
#pragma once

#include <memory>
#include <string_view>

#include <cairn/base/shard_slot.hpp>
#include <cairn/metadata/image.hpp>

namespace cairn::coordinator {

class ShardOwners {
 public:
  ShardOwners(ShardSlot share, std::shared_ptr<const metadata::Image> image)
      : share_(share), image_(std::move(image)) {}

  int count() const { return share_.shards; }
  /// The calling shard.
  int here() const { return share_.index; }
  bool knows(const TopicId& topic) const { return image_->topic(topic) != nullptr; }
  int of(std::string_view topic, PartitionIndex partition) const;
  int of(const TopicId& topic, PartitionIndex partition) const;
  int of_group(std::string_view group) const;
  int of_transaction(std::string_view transactional_id) const;
  int of_share_state(std::string_view coordinator_key) const;

 private:
  int of_coordinator(std::string_view topic, std::string_view id) const;

  ShardSlot share_;
  std::shared_ptr<const metadata::Image> image_;
};

}  // namespace cairn::coordinator
