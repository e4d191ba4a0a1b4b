// SPDX-License-Identifier: Apache-2.0
#include <cairn/protocol/int64_tag.hpp>
#include <cairn/replication/corruption_notice.hpp>

namespace cairn::replication {
namespace {

constexpr std::uint32_t first_corrupt_tag = 10'001;

}  // namespace

void set_first_corrupt(protocol::FetchResponse::PartitionData& partition, Offset offset) {
  protocol::set_int64_tag(partition.unknown_tags, first_corrupt_tag, offset.value());
}

std::optional<Offset> first_corrupt_of(const protocol::FetchResponse::PartitionData& partition) {
  if (!protocol::has_tag(partition.unknown_tags, first_corrupt_tag)) return std::nullopt;
  // An invalid notice still reports corruption, which may then begin anywhere.
  return Offset(protocol::int64_tag_of(partition.unknown_tags, first_corrupt_tag).value_or(0));
}

}  // namespace cairn::replication
