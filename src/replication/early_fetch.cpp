// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/replication/early_fetch.hpp>

namespace cairn::replication {
namespace {

constexpr std::uint32_t durable_offset_tag = 10'000;  // of a partition
constexpr std::uint32_t flush_report_tag = 10'000;    // of the request

}  // namespace

void set_durable_offset(protocol::FetchRequest::FetchPartition& partition, Offset durable) {
  Bytes data(sizeof(std::int64_t));
  store_big_endian(data.data(), durable.value());
  partition.unknown_tags.push_back({durable_offset_tag, std::move(data)});
}

/// A malformed tag proves nothing, so it counts as offset 0.
Offset durable_offset_of(const protocol::FetchRequest::FetchPartition& partition) {
  const auto tags = partition.unknown_tags.view();
  const auto found = std::ranges::find(tags, durable_offset_tag, &protocol::UnknownTag::tag);
  if (found == tags.end()) return no_offset;
  if (found->data.size() != sizeof(std::int64_t)) return Offset(0);
  const auto durable = load_big_endian<std::int64_t>(found->data.data());
  return Offset(std::max<std::int64_t>(std::min(durable, partition.fetch_offset), 0));
}

void mark_as_flush_report(protocol::FetchRequest& request) {
  request.unknown_tags.push_back({flush_report_tag, {}});
}

bool is_flush_report(const protocol::FetchRequest& request) {
  return std::ranges::count(request.unknown_tags, flush_report_tag, &protocol::UnknownTag::tag) > 0;
}

}  // namespace cairn::replication
