// SPDX-License-Identifier: Apache-2.0
#include <cairn/protocol/int64_tag.hpp>
#include <cairn/replication/removal_bound.hpp>

namespace cairn::replication {
namespace {

constexpr std::uint32_t removal_bound_tag = 10'000;

}  // namespace

void set_removal_bound(protocol::FetchResponse::PartitionData& partition, Offset bound) {
  protocol::set_int64_tag(partition.unknown_tags, removal_bound_tag, bound.value());
}

std::optional<Offset> removal_bound_of(const protocol::FetchResponse::PartitionData& partition) {
  const auto bound = protocol::int64_tag_of(partition.unknown_tags, removal_bound_tag);
  if (!bound || *bound < 0) return std::nullopt;
  return Offset(*bound);
}

}  // namespace cairn::replication
