// SPDX-License-Identifier: Apache-2.0
// The bytes of a write-ahead journal (STORAGE.md, storage format 2). Integers are big-endian.
//
//   file    two copies of the header, 4096 bytes each; then extents of equal size
//   header  "CAIRNJNL", version:4, block size:4, extent size:4, salt:8, first live record:8, CRC:4,
//           last confirmed record:8, CRC:4
//   extent  records, each padded to whole blocks; then zeros, or records of an earlier use
//   record  CRC:4, length:4, salt:8, overlap:1, sequence number:7, entries
//   entry   topic ID:16, partition:4, segment:8, position:8, size and CRC of the batch before:8,
//           size of the batches:4, length of the topic's name:1, the name, the batches
//
// An entry without batches is a release: a replay skips the partition's earlier entries for
// segments below its `segment`. The overlap counts the records directly before this one that were
// not durable when its write began. Versions 2 and 3 of the header are read too: their overlap is
// always 0, and version 2 has no releases. Releases before 0.5.0 ignore the header's last two
// fields, and leave them zero.
// The random salt keeps record data in an old extent from passing for a record. Pure functions.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>

namespace cairn::log {

inline constexpr std::string_view journal_prefix = "cairn-journal-";  // and a number
/// An empty folder that exists while its log directory may hold a journal. Kafka does not start on
/// a folder that is not a partition, and prints its name.
inline constexpr std::string_view journal_marker =
    "cairn_journal_pending.stop_cairnd_cleanly_or_run_cairn_log_repair";
inline constexpr std::size_t journal_header_slot = 4096;
inline constexpr std::size_t journal_extents_start = 2 * journal_header_slot;
inline constexpr std::size_t journal_record_header = 24;
inline constexpr Offset all_segments{INT64_MAX};  // as the segment of a release

struct JournalHeader {
  std::uint32_t block_bytes = 0;
  std::uint32_t extent_bytes = 0;
  std::uint64_t salt = 0;
  std::uint64_t first_live = 0;  // records before it are in flushed segments, and never replayed
  std::uint64_t confirmed = 0;   // it and all earlier records have been durable; 0: unknown
};

/// Fills the front of a zeroed slot.
void encode_journal_header(const JournalHeader& header, MutableBytes slot);
/// Fails with corrupt_message, or with unsupported_version for a later format.
Result<JournalHeader> decode_journal_header(BytesView slot);

/// The batch that ends where an entry begins. It shows that the segment is still the same.
struct BatchAnchor {
  std::uint32_t size = 0;  // 0: there is none, or it is unknown
  std::uint32_t crc = 0;
};

/// Where the batches of one append belong.
struct JournalEntry {
  TopicId topic_id;
  std::string_view topic;
  PartitionIndex partition;
  Offset segment;
  std::uint64_t position = 0;
  BatchAnchor previous = {};
  std::uint32_t size = 0;

  std::size_t header_size() const;
  bool is_release() const { return size == 0; }
};

/// The releases in a journal's live records, which are numbered in the order of their entries.
class JournalReleases {
 public:
  /// REQUIRES: `number` rises from call to call.
  void add(std::uint64_t number, const JournalEntry& release);
  /// Whether a later release covers this entry.
  bool covers(std::uint64_t number, const JournalEntry& entry) const;

 private:
  struct Release {
    std::uint64_t number = 0;
    Offset before_segment;
  };
  using Partition = std::tuple<TopicId, PartitionIndex, std::string>;

  std::map<Partition, std::vector<Release>, std::less<>> releases_;  // `before_segment` falls
};

/// REQUIRES: `into` has header_size() bytes.
void encode_journal_entry(const JournalEntry& entry, MutableBytes into);
/// Writes the header of `record`, whose entries are in place.
void seal_journal_record(MutableBytes record, std::uint64_t salt, std::uint64_t sequence,
                         std::uint8_t overlap);

struct JournalRecord {
  struct Append {
    JournalEntry entry;
    BytesView batches;
  };

  std::uint64_t sequence = 0;
  std::uint8_t overlap = 0;
  std::size_t length = 0;       // without padding
  std::vector<Append> appends;  // views of the decoded bytes
};

/// Tells corruption from the holes that a power loss leaves among writes in flight. A missing
/// record is corrupt if the header or a later record shows that it had been durable.
class JournalContinuity {
 public:
  struct Gap {
    std::uint64_t first = 0, last = 0;

    bool operator==(const Gap&) const = default;
  };

  explicit JournalContinuity(std::uint64_t first_live, std::uint64_t confirmed = 0)
      : next_(first_live), durable_(confirmed) {}

  /// REQUIRES: the sequence number rises from call to call, and is live.
  void add(const JournalRecord& record);
  /// The first records that are missing although they had been durable.
  std::optional<Gap> corrupt() const;

 private:
  std::uint64_t next_;
  std::uint64_t durable_;  // with all earlier records
  std::optional<Gap> first_gap_;
};

/// The salt in a record's header, which is not checked.
std::uint64_t peek_journal_salt(std::span<const std::byte, journal_record_header> header);
/// Empty unless a whole record with a valid checksum is at the front of `bytes`.
std::optional<JournalRecord> decode_journal_record(BytesView bytes, std::uint64_t salt);

}  // namespace cairn::log
