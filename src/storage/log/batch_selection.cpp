// SPDX-License-Identifier: Apache-2.0
#include "batch_selection.hpp"

#include <cairn/base/mutant.hpp>
#include <cairn/record/legacy.hpp>

#include "segment_inspection.hpp"

namespace cairn::storage {

namespace {

/// A batch of magic 2, or a message of magic 0 or 1: clients read those too, so they are served as
/// they lie there, as Kafka does.
std::optional<std::size_t> stored_size(BytesView front) {
  const auto size = record::batch_size_from_front(front);
  return size ? size : record::legacy_size_from_front(front);
}

bool is_legacy_message(BytesView stored) {
  return load_big_endian<std::int8_t>(stored.data() + record::layout::magic) != record::magic_v2;
}

Offset offset_at_front(BytesView bytes) {
  return Offset(load_big_endian<std::int64_t>(bytes.data()));
}

}  // namespace

Cut BatchSelection::cut(BytesView bytes, std::uint64_t left, Scrutiny scrutiny) {
  if (MUTANT("D9")) scrutiny = Scrutiny::framing;
  Cut cut;
  std::size_t position = 0;
  std::optional<std::size_t> size;
  for (;; position += *size) {
    const BytesView rest = bytes.subspan(position);
    size = stored_size(rest);
    if (!size || *size > rest.size()) break;
    const auto next = next_offset_of(rest.first(*size), scrutiny);
    if (!next) return cut;
    const Place place =
        scrutiny == Scrutiny::framing ? Place::right : place_of(rest, *size, left - position);
    if (place == Place::unknown) break;
    cut.is_misplaced = place == Place::suspect;
    cut.at_bound = !cut.is_misplaced && offset_at_front(rest) >= limits_.bound;
    if (cut.is_misplaced || cut.at_bound) return cut;
    start_ = {.lowest = *next, .is_exact = true};
    if (*next <= limits_.from) {
      cut.skip = position + *size;
      continue;
    }
    cut.length = position + *size - cut.skip;
    cut.next_offset = *next;
  }
  const std::size_t rest = bytes.size() - position;
  if (cut.length == 0 && rest > 0) {
    cut.needed = rest < record::batch_front_size ? record::batch_header_size : size.value_or(0);
  }
  return cut;
}

/// The offset behind a batch or message; nothing if it is corrupt.
std::optional<Offset> BatchSelection::next_offset_of(BytesView stored, Scrutiny scrutiny) const {
  const Offset base = offset_at_front(stored);
  if (base < start_.lowest || base >= limits_.end) return std::nullopt;
  if (is_legacy_message(stored)) {
    if (!record::legacy_crc_matches(stored)) return std::nullopt;
    return base + 1;  // a message has the offset of the last in it
  }
  const auto batch = record::BatchView::trusted(stored);
  if (batch.last_offset_delta() < 0 || batch.next_offset() > limits_.end) return std::nullopt;
  if (scrutiny == Scrutiny::everything && !batch.crc_matches()) return std::nullopt;
  return batch.next_offset();
}

/// Judges the fields outside the checksum of the batch at the front of `rest`.
BatchSelection::Place BatchSelection::place_of(BytesView rest, std::size_t size,
                                               std::uint64_t left) const {
  if (start_.is_checked || is_legacy_message(rest)) return Place::right;
  const auto batch = record::BatchView::trusted(rest.first(size));
  if (contradicts_epochs(log_, batch.last_offset(), batch.leader_epoch())) return Place::suspect;
  if (start_.is_exact && batch.base_offset() == start_.lowest) return Place::right;
  if (start_.indexed == batch.last_offset()) return Place::right;
  if (start_.is_exact && !log_.files().may_have_gaps()) return Place::suspect;
  if (left < size + lookahead) return Place::right;
  if (rest.size() < size + lookahead) return Place::unknown;
  return offset_at_front(rest.subspan(size)) < batch.next_offset() ? Place::suspect : Place::right;
}

}  // namespace cairn::storage
