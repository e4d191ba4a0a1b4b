// SPDX-License-Identifier: Apache-2.0
#include <cairn/group/streams/group.hpp>

namespace cairn::group {

void StreamsGroup::apply(Entry entry) {
  const bool is_topology = std::holds_alternative<Stored<Topology>>(entry);
  ExclusiveGroup::apply(std::move(entry));
  if (!is_topology) return;
  readers_ = {};
  for (const auto& part : topology().subtopologies) {
    for (const std::string& topic : part.source_topics) readers_.set(topic, part.subtopology_id);
    for (const auto& topic : part.repartition_source_topics) {
      readers_.set(topic.name, part.subtopology_id);
    }
  }
}

std::string_view StreamsGroup::state() const {
  const bool is_ready = has_details() && metadata().validated_topology_epoch == topology().epoch;
  return is_ready || is_empty() ? to_string(ExclusiveGroup::state()) : "NotReady";
}

}  // namespace cairn::group
