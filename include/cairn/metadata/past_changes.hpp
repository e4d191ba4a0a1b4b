// SPDX-License-Identifier: Apache-2.0
// What a run of metadata records shows and an image does not: which topics were deleted, and which
// elections were unclean. Invariant: what precedes the run, or a gap in it, is unknown. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include <cairn/log/elections.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/metadata/record.hpp>

namespace cairn::metadata {

class PastChanges {
 public:
  void add(const Record& record);
  /// Records are missing between the previous one and the next.
  void note_gap() { partitions_.clear(); }

  bool was_deleted(const TopicId& topic) const { return deleted_.contains(topic); }
  /// The elections after `epoch`. REQUIRES: the last record added is the image's last.
  log::Elections elections_since(const Image& image, const TopicId& topic, PartitionIndex index,
                                 Epoch epoch) const;

 private:
  struct Changes {
    std::int32_t epochs = 0;                   // that began within the run
    std::optional<std::int32_t> last_unclean;  // the value of `epochs` then
    std::vector<std::int32_t> isr, adding;     // empty unless a record has set them

    bool drops_all_in_sync(const protocol::PartitionChangeRecord& change) const;
  };

  void add_change(const protocol::PartitionChangeRecord& change);

  std::map<TopicId, std::map<PartitionIndex, Changes>> partitions_;
  std::set<TopicId> deleted_;
};

}  // namespace cairn::metadata
