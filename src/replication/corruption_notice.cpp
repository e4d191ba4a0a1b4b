// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/replication/corruption_notice.hpp>

namespace cairn::replication {
namespace {

constexpr std::uint32_t first_corrupt_tag = 10'001;

}  // namespace

void set_first_corrupt(protocol::FetchResponse::PartitionData& partition, Offset offset) {
  Bytes data(sizeof(std::int64_t));
  store_big_endian(data.data(), offset.value());
  partition.unknown_tags.push_back({first_corrupt_tag, std::move(data)});
}

std::optional<Offset> first_corrupt_of(const protocol::FetchResponse::PartitionData& partition) {
  const auto tags = partition.unknown_tags.view();
  const auto found = std::ranges::find(tags, first_corrupt_tag, &protocol::UnknownTag::tag);
  if (found == tags.end()) return std::nullopt;
  if (found->data.size() != sizeof(std::int64_t)) return Offset(0);
  return Offset(load_big_endian<std::int64_t>(found->data.data()));
}

}  // namespace cairn::replication
