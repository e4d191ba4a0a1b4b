// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/crc32c.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/missing_segments.hpp>

namespace cairn::log {
namespace {

constexpr std::size_t list_crc_size = 4;
constexpr std::size_t list_header_size = list_crc_size + 8;
constexpr std::size_t list_entry_size = 16;

}  // namespace

Bytes encode_segment_list(const SegmentList& list) {
  Bytes file(list_header_size + list.sizes.size() * list_entry_size);
  store_big_endian(file.data() + list_crc_size, list.clean_point.value());
  std::byte* at = file.data() + list_header_size;
  for (const auto& [base, size] : list.sizes) {
    store_big_endian(at, base.value());
    store_big_endian(at + 8, size);
    at += list_entry_size;
  }
  store_big_endian(file.data(), crc32c(BytesView(file).subspan(list_crc_size)));
  return file;
}

std::optional<SegmentList> decode_segment_list(BytesView file) {
  if (file.size() % list_entry_size != list_header_size ||
      load_big_endian<std::uint32_t>(file.data()) != crc32c(file.subspan(list_crc_size))) {
    return std::nullopt;
  }
  SegmentList list;
  list.clean_point = Offset(load_big_endian<std::int64_t>(file.data() + list_crc_size));
  for (std::size_t at = list_header_size; at < file.size(); at += list_entry_size) {
    list.sizes.emplace(Offset(load_big_endian<std::int64_t>(file.data() + at)),
                       load_big_endian<std::uint64_t>(file.data() + at + 8));
  }
  return list;
}

bool is_current(const SegmentList& recorded, const SegmentList& found) {
  if (MUTANT("SEG5")) return true;
  if (found.clean_point > recorded.clean_point) return false;
  // A cleaner that was killed has not saved its clean point. It shows by a merge, or by more
  // changed segments than one fault explains.
  int changed = 0;
  for (const auto& [base, size] : found.sizes) {
    const auto listed = recorded.sizes.find(base);
    if (size == 0 || listed == recorded.sizes.end() || listed->second == size) continue;
    const auto successor = std::next(listed);
    const bool is_merged =
        successor != recorded.sizes.end() && !found.sizes.contains(successor->first);
    if (is_merged || ++changed > 1) return false;
  }
  return true;
}

bool lists_more(const SegmentList& recorded, const SegmentList& found, Offset base, Offset next) {
  return std::any_of(recorded.sizes.lower_bound(base), recorded.sizes.lower_bound(next),
                     [&](const auto& listed) {
                       const auto now = found.sizes.find(listed.first);
                       return listed.second != (now == found.sizes.end() ? 0 : now->second);
                     });
}

std::optional<Offset> missing_start(const StartEvidence& found) {
  if (found.checkpointed >= found.first_base) return std::nullopt;
  const bool has_orphan = found.orphan && *found.orphan < found.first_base;
  if (has_orphan && (found.clean_shutdown || !found.first_epoch)) return found.orphan;
  if (!found.first_epoch || MUTANT("SEG1")) return std::nullopt;
  const Offset recorded = std::max(found.checkpointed, *found.first_epoch);
  if (recorded >= found.first_base) return std::nullopt;
  if (has_orphan) return std::min(recorded, *found.orphan);
  // A full disk, Kafka and earlier releases save the leader epochs only after the renames.
  auto deleted = found.deleted.lower_bound(recorded);
  if (recorded == found.inner_start && deleted != found.deleted.begin()) --deleted;
  if (deleted != found.deleted.end() && *deleted < found.first_base) return std::nullopt;
  return recorded;
}

}  // namespace cairn::log
