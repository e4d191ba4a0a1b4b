// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/journal_scan.hpp>
#include <cairn/log/recovery.hpp>

namespace cairn::log {
namespace {

/// The extents of every release have this size, or on a small disk a half or a quarter of it.
constexpr std::size_t usual_extent_bytes = std::size_t{4} << 20;

/// Record data can imitate a record, but not at the start of the first extent, and only inside a
/// record that is corrupt or partly overwritten.
std::optional<std::uint64_t> infer_salt(const std::vector<FoundRecord>& records) {
  if (records.empty()) return std::nullopt;
  if (records.front().offset == journal_extents_start || MUTANT("J22")) return records.front().salt;
  std::map<std::uint64_t, std::size_t> counts;
  for (const FoundRecord& record : records) {
    if (2 * ++counts[record.salt] > records.size()) return record.salt;
  }
  return std::nullopt;
}

/// An extent is reused from its start, and only after its release. A record that lies after a newer
/// one of its extent was therefore released, and so were all older records.
std::uint64_t infer_first_live(const std::vector<FoundRecord>& records) {
  std::uint64_t first_live = 0;
  std::map<std::uint64_t, std::uint64_t> newest_by_extent;
  for (const FoundRecord& record : records) {
    std::uint64_t& newest =
        newest_by_extent[(record.offset - journal_extents_start) / usual_extent_bytes];
    if (record.sequence < newest) first_live = std::max(first_live, record.sequence + 1);
    newest = std::max(newest, record.sequence);
  }
  return MUTANT("J21") ? 0 : first_live;
}

/// An interrupted trim leaves some records twice.
std::vector<FoundRecord> in_order_from(std::uint64_t first_live, std::vector<FoundRecord> records) {
  std::erase_if(records, [&](const FoundRecord& record) { return record.sequence < first_live; });
  std::ranges::sort(records, {},
                    [](const FoundRecord& one) { return std::pair(one.sequence, one.offset); });
  const auto repeated = std::ranges::unique(records, {}, &FoundRecord::sequence);
  records.erase(repeated.begin(), repeated.end());
  return records;
}

ReplayPlan plan_without_header(std::vector<FoundRecord> records) {
  const std::optional<std::uint64_t> salt = infer_salt(records);
  std::erase_if(records, [&](const FoundRecord& record) { return record.salt != salt; });
  const std::uint64_t first_live = infer_first_live(records);
  return {.records = in_order_from(first_live, std::move(records)),
          .damage = "both copies of its header are corrupt"};
}

std::string describe_damage(const JournalScan& scan, const JournalHeader& header,
                            const std::vector<FoundRecord>& live) {
  if (scan.unreadable_bytes > 0 && !MUTANT("J19")) {
    return fmt::format("{} bytes cannot be read", scan.unreadable_bytes);
  }
  JournalContinuity continuity(header.first_live, MUTANT("J20") ? 0 : header.confirmed);
  for (const FoundRecord& record : live) {
    continuity.add({.sequence = record.sequence, .overlap = record.overlap, .appends = {}});
    // An extent is written whole before its first record, so no crash shortens it.
    const std::uint64_t within = (record.offset - journal_extents_start) % header.extent_bytes;
    if (record.offset - within + header.extent_bytes > scan.size) return "the file was truncated";
  }
  const auto gap = continuity.corrupt();
  return gap ? fmt::format("records {} to {} are corrupt", gap->first, gap->last) : "";
}

}  // namespace

std::size_t JournalScan::block_bytes() const {
  return header ? header->block_bytes : smallest_sector;
}

std::size_t JournalScan::piece_bytes() const {
  if (!header) return usual_extent_bytes;
  return header->extent_bytes * std::max<std::size_t>(1, usual_extent_bytes / header->extent_bytes);
}

void JournalScan::add_piece(std::uint64_t offset, BytesView piece) {
  ASSERT(records.empty() || records.back().offset < offset, "pieces are added in their order");
  const std::size_t block = block_bytes();
  const auto is_release = [](const JournalRecord::Append& one) { return one.entry.is_release(); };
  for (std::size_t at = 0; at + journal_record_header <= piece.size();) {
    const BytesView rest = piece.subspan(at);
    const std::uint64_t salt =
        header ? header->salt : peek_journal_salt(rest.first<journal_record_header>());
    const auto record = decode_journal_record(rest, salt);
    if (!record) {
      const bool hides_extent = MUTANT("J18") && header && at % header->extent_bytes == 0;
      at += hides_extent ? header->extent_bytes : block;
      continue;
    }
    records.push_back({.offset = offset + at,
                       .length = record->length,
                       .salt = salt,
                       .sequence = record->sequence,
                       .overlap = record->overlap,
                       .has_release = std::ranges::any_of(record->appends, is_release)});
    at += (record->length + block - 1) / block * block;
  }
}

ReplayPlan plan_replay(const JournalScan& scan) {
  if (!scan.header) return plan_without_header(scan.records);
  if (MUTANT("J5")) return {.records = in_order_from(0, scan.records), .damage = {}};
  std::vector<FoundRecord> live = in_order_from(scan.header->first_live, scan.records);
  std::string damage = describe_damage(scan, *scan.header, live);
  return {.records = std::move(live), .damage = std::move(damage)};
}

}  // namespace cairn::log
