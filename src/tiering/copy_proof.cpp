// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/tiering/copy_proof.hpp>

namespace cairn::tiering {

std::vector<RemoteSegment> CopyProof::next_segments(const Catalog& catalog,
                                                    std::size_t most) const {
  const auto may_exist = [this](const SegmentPart& part) {
    const auto checked = is_found_.find(part.segment.id);
    return checked == is_found_.end() || checked->second;
  };
  std::vector<RemoteSegment> segments;
  for (Offset at = verified_end(catalog); at < query_.to && segments.size() < most;) {
    const std::vector<SegmentPart> copies = catalog.copies_at(at, query_.replica, query_.agreement);
    const auto best = std::ranges::find_if(copies, may_exist);
    if (best == copies.end()) break;
    if (!is_found_.contains(best->segment.id)) segments.push_back(best->segment);
    at = best->next;
  }
  return segments;
}

Offset CopyProof::verified_end(const Catalog& catalog) const {
  const auto exists = [this](const SegmentPart& part) {
    const auto checked = is_found_.find(part.segment.id);
    return MUTANT("U22") || (checked != is_found_.end() && checked->second);
  };
  Offset at = query_.from;
  while (at < query_.to) {
    const std::vector<SegmentPart> copies = catalog.copies_at(at, query_.replica, query_.agreement);
    const auto found = std::ranges::find_if(copies, exists);
    if (found == copies.end()) break;
    ASSERT(found->segment.is_readable() && found->segment.contains(at) && found->next > at,
           "a proof consists of listed segments without a gap");
    at = found->next;
  }
  return at;
}

int lost_copies(const Catalog& catalog, const ReplicaView& replica, Offset offset) {
  return static_cast<int>(std::ranges::count_if(
      catalog.copies_at(offset, replica, Agreement::partial),
      [&catalog](const SegmentPart& part) { return catalog.has_failed(part.segment.id); }));
}

bool has_lost_its_copy(const Catalog& catalog, const ReplicaView& replica, Offset offset) {
  if (offset < catalog.deleted_end() || offset >= catalog.highest_end()) return false;
  const std::vector<SegmentPart> copies = catalog.copies_at(offset, replica, Agreement::partial);
  return copies.empty() || catalog.has_failed(copies.front().segment.id);
}

}  // namespace cairn::tiering
