// SPDX-License-Identifier: Apache-2.0
#include "missing_segments.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>

#include "log/lost_segment.hpp"
#include "log/saved_start.hpp"
#include "log/segment_ends.hpp"
#include "recovery_checks.hpp"

namespace cairn::storage {

using log::FileKind;

runtime::Task<Result<>> MissingSegments::find(const log::EpochCache& saved,
                                              const std::set<Offset>& retired) {
  if (names_.contains(transaction_index_sums_name)) {
    CO_TRY(aborts_, co_await read_transaction_index_sums(environment_.disk, files_));
  }
  CO_TRY(co_await place(saved, retired));
  assign_transaction_index_sums(files_, aborts_);
  co_return Result<>();
}

runtime::Task<Result<>> MissingSegments::place(const log::EpochCache& saved,
                                               const std::set<Offset>& retired) {
  const std::set<Offset> orphans = report_orphans(retired);
  if (files_.segments().empty()) co_return Result<>();
  if (request_.partition.topic == log::metadata_topic_name) co_return Result<>();
  const bool is_compacted = is_or_was_compacted(request_);
  if (is_compacted) {
    CO_TRY(co_await read_list());
    const LogFiles::Segments segments = files_.segments();
    // Above this offset, a power loss explains a gap, and the scan truncates the log there.
    const Offset flushed =
        request_.clean_shutdown || request_.options->cleaning.compact
            ? segments.back()->base_offset
            : std::max(request_.recovery_point, request_.clean_point.value_or(no_offset));
    for (std::size_t i = 1; i < segments.size() && segments[i]->base_offset <= flushed; ++i) {
      CO_TRY(co_await find_after(segments[i - 1], segments[i]->base_offset));
    }
  }
  CO_TRY(co_await find_inner(orphans));
  Offset inner_start = no_offset;
  if (!retired.empty()) {
    CO_TRY(inner_start, co_await read_saved_start(environment_.disk, files_));
  }
  const std::optional<Offset> first = log::missing_start(
      {.first_base = files_.first_base(),
       .checkpointed = request_.log_start,
       .first_epoch = saved.earliest().transform([](const auto& one) { return one.start_offset; }),
       .orphan = orphans.empty() ? std::nullopt : std::optional(*orphans.begin()),
       .deleted = retired,
       .clean_shutdown = request_.clean_shutdown,
       .inner_start = inner_start});
  // The local start of a tiered log does not become the partition's log start offset.
  if (first && !request_.options->tiering.is_enabled && !MUTANT("X5")) {
    CO_TRY(co_await add_placeholder(*first));
  }
  CO_TRY(co_await record_ranges());
  if (!is_compacted) co_return Result<>();
  log::SegmentList found = closed_segments(files_, request_.clean_point);
  if (found.sizes == list_.sizes && (found.sizes.empty() || is_list_current_)) co_return Result<>();
  co_return co_await write_segment_list(environment_.disk, files_, std::move(found));
}

/// Logs the index files without a segment, and returns their base offsets. A crash leaves such
/// files only at the log's end and beside .deleted segments.
std::set<Offset> MissingSegments::report_orphans(const std::set<Offset>& retired) const {
  Offset known = std::max(request_.recovery_point, request_.high_watermark);
  if (!files_.segments().empty()) known = std::max(known, files_.active().base_offset);
  std::set<Offset> missing;
  for (const std::string& name : names_) {
    const auto file = log::parse_file_name(name);
    if (!file || file->state != log::FileState::live || file->kind == FileKind::producer_snapshot ||
        names_.contains(log::file_name(file->offset, FileKind::segment))) {
      continue;
    }
    const Offset base = file->offset;
    if ((request_.clean_shutdown || base < known) && !retired.contains(base)) missing.insert(base);
  }
  for (const Offset base : missing) {
    logging::error("a segment is missing: file={} offset={}",
                   files_.path(log::file_name(base, FileKind::segment)), base);
  }
  return missing;
}

/// Finds the lost segments between two others. Those with aborts matter most, because without them
/// the aborted records of earlier segments would pass for committed.
runtime::Task<Result<>> MissingSegments::find_inner(std::set<Offset> suspects) {
  if (is_or_was_compacted(request_)) {
    std::erase_if(suspects, [this](Offset base) { return !had_aborts(base); });
  } else {
    for (const auto& [base, sum] : aborts_) suspects.insert(base);
  }
  for (const Offset base : suspects) {
    const std::size_t index = files_.index_of(base);
    const std::shared_ptr<Segment> before = files_.segments()[index];
    if (before->base_offset >= base || before == files_.segments().back()) continue;
    // The scan finds a gap above the recovery point, and truncates a replica there.
    const Offset next = files_.segments()[index + 1]->base_offset;
    const bool is_scanned = !request_.clean_shutdown && next > request_.recovery_point;
    if (request_.only_copy ? !had_aborts(base) : is_scanned) continue;
    const auto from = co_await before->last_indexed_position(files_.directory());
    CO_TRY(const SegmentEnd end,
           co_await find_segment_end(environment_, files_.directory(), *before, from.value_or(0)));
    before->close_file();
    if (end.position == before->size && end.next <= base) {
      CO_TRY(co_await add_placeholder(base));
    }
  }
  co_return Result<>();
}

bool MissingSegments::had_aborts(Offset base) const {
  return aborts_.contains(base) ||
         names_.contains(log::file_name(base, FileKind::transaction_index));
}

runtime::Task<Result<>> MissingSegments::read_list() {
  CO_TRY(const Bytes content, co_await read_if_present(std::string(log::segment_list_name)));
  list_ = log::decode_segment_list(content).value_or(log::SegmentList());
  is_list_current_ =
      log::is_current(list_, closed_segments(files_, request_.clean_point)) && !MUTANT("SEG4");
  co_return Result<>();
}

/// Looks for lost records between the batches of `segment` and `next`, its successor's base offset.
/// The cleaner replaces a segment together with its indexes, so it leaves no entry for them.
runtime::Task<Result<>> MissingSegments::find_after(std::shared_ptr<Segment> segment, Offset next) {
  const Offset base = segment->base_offset;
  if (names_.contains(missing_marker_name(base)) && segment->size == 0) co_return Result<>();
  CO_TRY(const std::set<Offset> lost, co_await lost_bases_between(base, next));
  const bool has_changed = list_.sizes.contains(base) && segment->size != listed_size(base);
  if (lost.empty() && segment->size > 0 && segment->size == listed_size(base)) co_return Result<>();
  // A power loss can take the list. Only the last batches are read then, to keep the start short.
  Result<std::uint64_t> from = 0;
  if (lost.empty() && !has_changed)
    from = co_await segment->last_indexed_position(files_.directory());
  CO_TRY(SegmentEnd end,
         co_await find_segment_end(environment_, files_.directory(), *segment, from.value_or(0)));
  if (end.position != segment->size && from.value_or(0) > 0) {  // the index may be another file's
    CO_TRY(end, co_await find_segment_end(environment_, files_.directory(), *segment, 0));
  }
  segment->close_file();
  if (end.position != segment->size) {
    segment->damage.needs_check = true;  // its repair covers all offsets up to its successor
    co_return Result<>();
  }
  if (end.next >= next) co_return Result<>();
  CO_TRY(const Offset indexed, co_await last_indexed_offset(base));
  if (indexed >= end.next || (has_changed && is_list_current_) || lacks_roll(base, next))
    co_return co_await add_placeholder(end.next);
  const auto first = lost.lower_bound(end.next);
  if (first == lost.end()) co_return Result<>();
  co_return co_await add_placeholder(*first);
}

/// Whether only the journal's replay has put the segment `next` behind the one at `base`, as in a
/// directory that is an older copy. A roll would have listed the one, and left files of the other.
bool MissingSegments::lacks_roll(Offset base, Offset next) const {
  return !request_.clean_shutdown && !list_.sizes.contains(base) &&
         next < std::max(request_.recovery_point, request_.high_watermark) &&
         !names_.contains(log::file_name(next, FileKind::producer_snapshot)) &&
         !names_.contains(log::file_name(next, FileKind::offset_index)) &&
         !names_.contains(missing_marker_name(next));
}

/// The segments between two existing ones that had records, by the list or by their indexes.
runtime::Task<Result<std::set<Offset>>> MissingSegments::lost_bases_between(Offset base,
                                                                            Offset next) {
  std::set<Offset> lost;
  for (auto at = list_.sizes.upper_bound(base); at != list_.sizes.end() && at->first < next; ++at) {
    if (is_list_current_ && at->second > 0) lost.insert(at->first);
  }
  const auto end = names_.lower_bound(log::file_name(next, FileKind::offset_index));
  auto name = names_.lower_bound(log::file_name(base + 1, FileKind::offset_index));
  for (; name != end; ++name) {
    const auto file = log::parse_file_name(*name);
    if (!file || file->kind == FileKind::producer_snapshot) continue;
    CO_TRY(const Offset indexed, co_await last_indexed_offset(file->offset));
    if (indexed != no_offset) lost.insert(file->offset);
  }
  co_return lost;
}

/// The highest offset in the valid indexes of a segment, or no_offset.
runtime::Task<Result<Offset>> MissingSegments::last_indexed_offset(Offset base) {
  Offset last = no_offset;
  if (MUTANT("SEG3")) co_return last;
  CO_TRY(Bytes file, co_await read_if_present(log::file_name(base, FileKind::time_index)));
  const auto times = log::TimeIndex::decode(base, file);
  if (times && times->entries() > 0) last = times->last().offset;
  CO_TRY(file, co_await read_if_present(log::file_name(base, FileKind::offset_index)));
  const auto offsets = log::OffsetIndex::decode(base, file);
  if (const auto entry = offsets ? offsets->last() : std::nullopt) {
    last = std::max(last, entry->offset);
  }
  co_return last;
}

runtime::Task<Result<Bytes>> MissingSegments::read_if_present(std::string name) {
  if (!names_.contains(name)) co_return Bytes();
  co_return co_await runtime::read_file(environment_.disk, files_.path(name));
}

/// An only copy cannot be repaired, so its loss is only reported, unless the lost aborts apply to
/// earlier segments.
runtime::Task<Result<>> MissingSegments::add_placeholder(Offset base) {
  if (request_.only_copy) {
    logging::error("a segment that held offset {} is missing or truncated: directory={}", base,
                   files_.directory());
    CO_TRY(co_await mark_loss(environment_.disk, request_, files_));
    if (base <= files_.first_base() || !had_aborts(base)) co_return Result<>();
  }
  CO_TRY(co_await write_placeholder(environment_.disk, files_, base));
  names_.insert(missing_marker_name(base));
  if (files_.segments()[files_.index_of(base)]->base_offset != base) {
    files_.add(placeholder_segment(files_, base));
  }
  co_return Result<>();
}

/// Also removes the markers whose segment was restored, deleted or rebuilt.
runtime::Task<Result<>> MissingSegments::record_ranges() {
  const LogFiles::Segments& segments = files_.segments();
  for (auto name = names_.begin(); name != names_.end();) {
    const std::optional<Offset> base = parse_missing_marker(*name);
    const std::size_t index = files_.index_of(base.value_or(no_offset));
    Segment& segment = *segments[index];
    if (base &&
        (segment.base_offset != *base || segment.size > 0 || segments.size() == index + 1)) {
      CO_TRY(co_await environment_.disk.remove(files_.path(*name)));
      name = names_.erase(name);
      continue;
    }
    ++name;
    if (!base) continue;
    segment.damage.is_placeholder = true;
    segment.has_transaction_index =
        names_.contains(log::file_name(*base, FileKind::transaction_index));
    if (request_.only_copy) continue;
    const Offset next = segments[index + 1]->base_offset;
    logging::error("offsets {} to {} are missing: file={}", *base, next - 1,
                   segment.path(files_.directory(), FileKind::segment));
    files_.damage().add(lost_range(*base, next));
  }
  co_return Result<>();
}

std::uint64_t MissingSegments::listed_size(Offset base) const {
  const auto listed = list_.sizes.find(base);
  return listed == list_.sizes.end() ? 0 : listed->second;
}

}  // namespace cairn::storage
