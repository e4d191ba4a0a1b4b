// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/replication/removal_bound.hpp>

namespace cairn::replication {
namespace {

constexpr std::uint32_t removal_bound_tag = 10'000;

}  // namespace

void set_removal_bound(protocol::FetchResponse::PartitionData& partition, Offset bound) {
  Bytes data(sizeof(std::int64_t));
  store_big_endian(data.data(), bound.value());
  partition.unknown_tags.push_back({removal_bound_tag, std::move(data)});
}

std::optional<Offset> removal_bound_of(const protocol::FetchResponse::PartitionData& partition) {
  const auto tags = partition.unknown_tags.view();
  const auto found = std::ranges::find(tags, removal_bound_tag, &protocol::UnknownTag::tag);
  if (found == tags.end() || found->data.size() != sizeof(std::int64_t)) return std::nullopt;
  const Offset bound(load_big_endian<std::int64_t>(found->data.data()));
  return bound < Offset(0) ? std::nullopt : std::optional(bound);
}

}  // namespace cairn::replication
