// SPDX-License-Identifier: Apache-2.0
// Which records of a journal with bad sectors are replayed, and when that counts as corruption.
#include <gtest/gtest.h>

#include <cairn/base/crc32c.hpp>
#include <cairn/log/journal_scan.hpp>

namespace cairn::log::journal_scan_test {

constexpr std::uint32_t block = 512, extent = 8 * block;
constexpr std::uint64_t own_salt = 7;
using Numbers = std::vector<std::uint64_t>;

Bytes record_of(std::uint64_t sequence, BytesView batches = {}, std::uint64_t salt = own_salt) {
  JournalEntry entry;
  entry.size = static_cast<std::uint32_t>(batches.size());
  Bytes record(journal_record_header + entry.header_size());
  encode_journal_entry(entry, MutableBytes(record).last(entry.header_size()));
  append(record, batches);
  seal_journal_record(record, salt, sequence, 0);
  return record;
}

/// A record of two blocks, whose second block begins with `inner`.
Bytes record_around(std::uint64_t sequence, BytesView inner) {
  Bytes batches(block - record_of(0).size());
  append(batches, inner);
  return record_of(sequence, batches);
}

/// Two extents.
struct Extents {
  void put(std::size_t number, BytesView content) {
    std::ranges::copy(content, MutableBytes(bytes).subspan(number * block).begin());
  }
  void put_run(std::size_t number, std::uint64_t first, std::uint64_t last) {
    for (; first <= last; ++first) put(number++, record_of(first));
  }
  void zero(std::size_t number) { put(number, Bytes(block)); }
  ReplayPlan plan() const {
    JournalScan scan{.header = header, .size = journal_extents_start + bytes.size()};
    scan.add_piece(journal_extents_start, bytes);
    return plan_replay(scan);
  }
  Numbers replayed() const {
    Numbers numbers;
    for (const FoundRecord& record : plan().records) numbers.push_back(record.sequence);
    return numbers;
  }

  std::optional<JournalHeader> header = JournalHeader{block, extent, own_salt, 1};
  Bytes bytes = Bytes(std::size_t{2} * extent);
};

TEST(JournalScan, finds_the_records_after_any_corrupt_ones) {
  Extents file;
  file.put_run(0, 1, 11);
  for (const std::size_t number : {0U, 1U, 2U, 5U, 8U, 9U}) file.zero(number);
  EXPECT_EQ(file.replayed(), (Numbers{4, 5, 7, 8, 11}));
  EXPECT_EQ(file.plan().damage, "records 1 to 3 are corrupt");
}

TEST(JournalScan, skips_an_earlier_lap_and_takes_a_repeated_record_once) {
  Extents file;
  file.put_run(0, 1, 16);
  file.put_run(0, 17, 18);
  file.put_run(8, 17, 17);
  file.header = JournalHeader{block, extent, own_salt, 17};
  EXPECT_EQ(file.replayed(), (Numbers{17, 18}));
  EXPECT_EQ(file.plan().damage, "");
}

TEST(JournalScan, takes_missing_last_records_for_corrupt_only_if_they_were_confirmed) {
  Extents file;
  file.put_run(0, 1, 2);
  file.header = JournalHeader{block, extent, own_salt, 1, 2};
  EXPECT_EQ(file.plan().damage, "");
  file.header = JournalHeader{block, extent, own_salt, 9, 4};
  EXPECT_EQ(file.plan().damage, "");
  file.header = JournalHeader{block, extent, own_salt, 1, 4};
  EXPECT_EQ(file.plan().damage, "records 3 to 4 are corrupt");
}

TEST(JournalScan, takes_no_record_from_inside_another) {
  Extents file;
  file.put(0, record_around(1, record_of(5)));
  file.put(2, record_around(2, record_of(6, {}, own_salt + 2)));
  file.zero(2);
  EXPECT_EQ(file.replayed(), (Numbers{1}));
}

TEST(JournalScan, without_a_header_skips_an_earlier_lap_J21) {
  Extents file;
  file.header.reset();
  file.put_run(0, 1, 8);
  file.put_run(0, 9, 10);
  EXPECT_EQ(file.replayed(), (Numbers{9, 10}));
  EXPECT_NE(file.plan().damage, "");
}

TEST(JournalScan, without_a_header_ignores_a_record_in_record_data_J22) {
  Extents file;
  file.header.reset();
  file.put(0, record_around(1, record_of(99, {}, own_salt + 2)));
  file.zero(0);
  file.put_run(2, 2, 2);
  EXPECT_EQ(file.replayed(), Numbers()) << "neither salt has a majority";
  file.put_run(3, 3, 3);
  EXPECT_EQ(file.replayed(), (Numbers{2, 3}));
}

TEST(JournalHeaderFormat, reads_every_released_version_as_unconfirmed) {
  Bytes slot(journal_header_slot);
  encode_journal_header({block, extent, own_salt, 3, 8}, slot);
  EXPECT_EQ(decode_journal_header(slot).value().confirmed, 8U);
  std::ranges::fill(MutableBytes(slot).subspan(40), std::byte{0});
  for (const std::uint32_t version : {2U, 3U, 4U}) {
    store_big_endian(slot.data() + 8, version);
    store_big_endian(slot.data() + 36, crc32c(BytesView(slot).first(36)));
    const JournalHeader header = decode_journal_header(slot).value();
    EXPECT_EQ(header.first_live, 3U);
    EXPECT_EQ(header.confirmed, 0U);
  }
}

}  // namespace cairn::log::journal_scan_test
