// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/pack.hpp>
#include <cairn/backup/point.hpp>
#include <cairn/base/display.hpp>

#include "encoding.hpp"

namespace cairn::backup {
namespace {

constexpr std::string_view point_magic = "CAIRNPNT";
constexpr std::int64_t latest_time = std::int64_t{1} << 53;

bool is_time(std::int64_t time) { return time >= 0 && time < latest_time; }

bool is_sound(const PointHeader& header) {
  return header.base >= 1 && header.base <= header.number &&
         header.number - header.base < longest_chain && header.kind <= PointKind::exact &&
         header.last_exact.point <= header.number && header.last_whole.point <= header.number &&
         is_time(header.time) && is_time(header.last_exact.time) && is_time(header.last_whole.time);
}

bool is_sound(const ChangedRows<TopicPartition, Copy>& copies) {
  return std::ranges::all_of(copies, [](const auto& row) {
    const std::optional<Copy>& copy = row.second;
    return !copy || (copy->start >= Offset(0) && copy->start <= copy->end && is_time(copy->begun));
  });
}

}  // namespace

const char* to_string(PointKind kind) {
  if (kind == PointKind::exact) return "exact";
  return kind == PointKind::inexact ? "inexact" : "partial";
}

std::string time_text(std::int64_t time) { return utc_text(time + 999); }

std::string history_name(std::string cluster_id) {
  const auto is_unsafe = [](unsigned char c) { return std::isalnum(c) == 0 && c != '-'; };
  std::ranges::replace_if(cluster_id, is_unsafe, '_');
  return cluster_id.empty() || cluster_id == "clusters" ? cluster_id + "_" : cluster_id;
}

Bytes encode_point(const PointHeader& header, const Changes& changes) {
  Encoder body(Format::two);
  body.write(header, changes);
  return seal(point_magic, {Format::two, body.bytes()});
}

Result<StoredPoint> decode_point(BytesView bytes) {
  TRY(const Frame frame, unseal(point_magic, bytes));
  StoredPoint point{.checksum = crc32c(frame.body), .bytes = bytes.size(), .format = frame.format};
  Decoder decoder(frame);
  decoder.read(point.header, point.changes);
  if (!decoder.is_complete() || !is_sound(point.header) || !is_sound(point.changes.copies) ||
      !is_sound(point.changes.renewals))
    return malformed();
  return point;
}

Result<> Point::advance(const StoredPoint& next) {
  if (next.header.is_base()) {
    *this = {.base_bytes = next.bytes, .base_time = next.header.time};
  } else if (next.header.number == header.number + 1 && next.header.base == header.base &&
             next.header.previous_checksum == checksum) {
    bytes_since_base += next.bytes;
  } else {
    return fail(ErrorCode::corrupt_message, "it does not follow the previous point");
  }
  header = next.header;
  checksum = next.checksum;
  apply_changes(next.changes, state);
  return {};
}

bool Point::ends_chain(std::int64_t next_time) const {
  constexpr std::int64_t longest_chain_ms = 3'600'000;
  return header.number + 1 - header.base >= longest_chain || bytes_since_base >= 2 * base_bytes ||
         std::abs(next_time - base_time) >= longest_chain_ms;
}

void Point::skip_damaged(std::uint64_t newest, std::uint64_t next_free_pack) {
  header.number = newest;
  has_skipped = true;
  base_bytes = 0;
  if (next_free_pack <= header.next_pack) return;
  state.sessions[header.next_pack] = skipped_session;
  header.next_pack = next_free_pack;
}

/// A session is one run of a writer, so points that agree on a pack agree on all earlier ones.
bool Point::shares_packs_with(const Point& later) const {
  const std::uint64_t last_pack = header.next_pack - 1;
  return last_pack < later.header.next_pack &&
         session_at(state.sessions, last_pack) == session_at(later.state.sessions, last_pack);
}

}  // namespace cairn::backup
