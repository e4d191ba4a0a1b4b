// SPDX-License-Identifier: Apache-2.0
// Headers and records of a journal whose checksums match, but which this version must not apply.
#include <gtest/gtest.h>

#include <cairn/base/crc32c.hpp>
#include <cairn/log/journal_format.hpp>

namespace cairn::log::journal_format_test {

constexpr std::size_t magic_at = 0, version_at = 8, block_at = 12, extent_at = 16, crc_at = 36;

Bytes header_with(std::size_t at, std::uint32_t value) {
  Bytes slot(journal_header_slot);
  encode_journal_header({.block_bytes = 512, .extent_bytes = 4096, .salt = 7}, slot);
  store_big_endian(slot.data() + at, value);
  store_big_endian(slot.data() + crc_at, crc32c(BytesView(slot).first(crc_at)));
  return slot;
}

TEST(JournalHeader, of_another_version_is_not_taken_for_corrupt) {
  for (const std::uint32_t version : {2U, 3U, 4U}) {
    EXPECT_TRUE(decode_journal_header(header_with(version_at, version)));
  }
  for (const std::uint32_t version : {1U, 5U}) {
    EXPECT_EQ(code_of(decode_journal_header(header_with(version_at, version))),
              ErrorCode::unsupported_version);
  }
}

TEST(JournalHeader, is_corrupt_if_a_scan_could_not_use_its_sizes) {
  for (const Bytes& slot :
       {header_with(magic_at, 0), header_with(block_at, 0), header_with(extent_at, 511),
        header_with(extent_at, UINT32_MAX), to_bytes(as_bytes("CAIRNJNL"))}) {
    EXPECT_EQ(code_of(decode_journal_header(slot)), ErrorCode::corrupt_message);
  }
}

TEST(JournalRecord, is_rejected_whole_if_its_entry_is_cut) {
  JournalEntry entry;
  entry.topic = "orders";
  entry.size = 10;
  Bytes whole(journal_record_header + entry.header_size() + entry.size);
  encode_journal_entry(entry,
                       MutableBytes(whole).subspan(journal_record_header, entry.header_size()));
  for (std::size_t size = journal_record_header + 1; size <= whole.size(); ++size) {
    Bytes record = to_bytes(BytesView(whole).first(size));
    seal_journal_record(record, 7, 1, 0);
    EXPECT_EQ(decode_journal_record(record, 7).has_value(), size == whole.size()) << size;
  }
  EXPECT_FALSE(decode_journal_record(BytesView(whole).first(journal_record_header - 1), 0));
}

}  // namespace cairn::log::journal_format_test
