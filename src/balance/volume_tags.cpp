// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/balance/volume_tags.hpp>
#include <cairn/base/text.hpp>

namespace cairn::balance {
namespace {

/// Each holds a decimal number.
constexpr std::uint32_t volume_tag = 10'000, freeing_tag = 10'001;

template <class Number>
Number number_in_tag(const DescribedDirectory& directory, std::uint32_t tag) {
  for (const protocol::UnknownTag& one : directory.unknown_tags) {
    if (one.tag == tag) return text::number<Number>(as_text(one.data)).value_or(0);
  }
  return 0;
}

}  // namespace

protocol::DescribeLogDirsRequest request_with_volumes() {
  protocol::DescribeLogDirsRequest request{.topics = std::nullopt};
  request.unknown_tags.push_back({volume_tag, {}});
  return request;
}

bool wants_volumes(const protocol::DescribeLogDirsRequest& request) {
  return std::ranges::count(request.unknown_tags, volume_tag, &protocol::UnknownTag::tag) > 0;
}

void set_volume(DescribedDirectory& directory, std::uint64_t volume) {
  directory.unknown_tags.push_back({volume_tag, to_bytes(fmt::to_string(volume))});
}

void set_freeing_bytes(DescribedDirectory& directory, std::int64_t bytes) {
  directory.unknown_tags.push_back({freeing_tag, to_bytes(fmt::to_string(bytes))});
}

std::uint64_t volume_of(const DescribedDirectory& directory) {
  return number_in_tag<std::uint64_t>(directory, volume_tag);
}

std::int64_t freeing_bytes_of(const DescribedDirectory& directory) {
  return std::max<std::int64_t>(number_in_tag<std::int64_t>(directory, freeing_tag), 0);
}

}  // namespace cairn::balance
