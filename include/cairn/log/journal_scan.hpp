// SPDX-License-Identifier: Apache-2.0
// Finds the records of a journal in which any sector may be corrupt or unreadable, and decides
// which of them a replay applies and whether records may be lost. Invariant: a record is found by
// its own bytes, so one bad sector hides no other record. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <cairn/log/journal_format.hpp>

namespace cairn::log {

/// A record with a valid checksum.
struct FoundRecord {
  std::uint64_t offset = 0;  // in the file
  std::size_t length = 0;
  std::uint64_t salt = 0;
  std::uint64_t sequence = 0;
  std::uint8_t overlap = 0;
  bool has_release = false;
};

struct JournalScan {
  std::optional<JournalHeader> header;  // empty: no copy is valid
  std::uint64_t size = 0;
  std::uint64_t unreadable_bytes = 0;     // of the extents
  std::vector<FoundRecord> records = {};  // by offset

  /// Every record begins at a multiple of this.
  std::size_t block_bytes() const;
  /// No record crosses a multiple of this, counted from the first extent.
  std::size_t piece_bytes() const;
  /// Adds the records of the piece at `offset`. REQUIRES: `offset` rises from call to call.
  void add_piece(std::uint64_t offset, BytesView piece);
};

struct ReplayPlan {
  std::vector<FoundRecord> records;  // by sequence number
  std::string damage;                // empty: nothing shows that a durable record is lost
};

ReplayPlan plan_replay(const JournalScan& scan);

}  // namespace cairn::log
