// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/journal_format.hpp>

namespace cairn::log {
namespace {

constexpr std::string_view journal_magic = "CAIRNJNL";
constexpr std::uint32_t journal_version = 4, oldest_journal_version = 2;
constexpr std::size_t checked_header_bytes = 36, confirmed_header_bytes = 48;
constexpr std::size_t fixed_entry_bytes = 49;
constexpr int sequence_bits = 56;
constexpr std::uint32_t largest_extent = std::uint32_t{1} << 28;

template <class T>
void put_field(std::byte*& at, T value) {
  store_big_endian(at, value);
  at += sizeof value;
}

template <class T>
T take_field(const std::byte*& at) {
  at += sizeof(T);
  return load_big_endian<T>(at - sizeof(T));
}

/// Whether the first `size` bytes are followed by their checksum.
bool has_checksum(BytesView bytes, std::size_t size) {
  return bytes.size() >= size + 4 &&
         crc32c(bytes.first(size)) == load_big_endian<std::uint32_t>(bytes.data() + size);
}

std::optional<JournalRecord::Append> take_append(BytesView& rest) {
  if (rest.size() < fixed_entry_bytes) return std::nullopt;
  const std::byte* at = rest.data();
  JournalEntry entry;
  entry.topic_id.high = take_field<std::uint64_t>(at);
  entry.topic_id.low = take_field<std::uint64_t>(at);
  entry.partition = PartitionIndex(take_field<std::int32_t>(at));
  entry.segment = Offset(take_field<std::int64_t>(at));
  entry.position = take_field<std::uint64_t>(at);
  entry.previous.size = take_field<std::uint32_t>(at);
  entry.previous.crc = take_field<std::uint32_t>(at);
  entry.size = take_field<std::uint32_t>(at);
  const std::size_t name_size = take_field<std::uint8_t>(at);
  rest = rest.subspan(fixed_entry_bytes);
  if (rest.size() < name_size + entry.size) return std::nullopt;
  entry.topic = as_text(rest.first(name_size));
  const BytesView batches = rest.subspan(name_size, entry.size);
  rest = rest.subspan(name_size + entry.size);
  return JournalRecord::Append{entry, batches};
}

}  // namespace

void encode_journal_header(const JournalHeader& header, MutableBytes slot) {
  std::byte* at = std::ranges::copy(as_bytes(journal_magic), slot.data()).out;
  put_field(at, journal_version);
  put_field(at, header.block_bytes);
  put_field(at, header.extent_bytes);
  put_field(at, header.salt);
  put_field(at, header.first_live);
  put_field(at, crc32c(slot.first(checked_header_bytes)));
  put_field(at, header.confirmed);
  put_field(at, crc32c(slot.first(confirmed_header_bytes)));
}

Result<JournalHeader> decode_journal_header(BytesView slot) {
  if (!has_checksum(slot, checked_header_bytes) || !as_text(slot).starts_with(journal_magic)) {
    return fail(ErrorCode::corrupt_message, "the journal's header is corrupt");
  }
  const std::byte* at = slot.data() + journal_magic.size();
  const auto version = take_field<std::uint32_t>(at);
  if (version < oldest_journal_version || version > journal_version) {
    return fail(
        ErrorCode::unsupported_version,
        "a newer version of Cairn wrote this journal; start that version and shut it down cleanly");
  }
  JournalHeader header;
  header.block_bytes = take_field<std::uint32_t>(at);
  header.extent_bytes = take_field<std::uint32_t>(at);
  header.salt = take_field<std::uint64_t>(at);
  header.first_live = take_field<std::uint64_t>(at);
  if (has_checksum(slot, confirmed_header_bytes)) {
    header.confirmed = load_big_endian<std::uint64_t>(slot.data() + checked_header_bytes + 4);
  }
  if (header.block_bytes < journal_record_header || header.extent_bytes < header.block_bytes ||
      header.extent_bytes > largest_extent) {
    return fail(ErrorCode::corrupt_message, "the journal's header has invalid sizes");
  }
  return header;
}

std::size_t JournalEntry::header_size() const { return fixed_entry_bytes + topic.size(); }

void JournalReleases::add(std::uint64_t number, const JournalEntry& release) {
  auto& known = releases_[{release.topic_id, release.partition, std::string(release.topic)}];
  ASSERT(known.empty() || known.back().number < number, "releases are added in their order");
  while (!known.empty() && known.back().before_segment <= release.segment) known.pop_back();
  known.push_back({number, release.segment});
}

bool JournalReleases::covers(std::uint64_t number, const JournalEntry& entry) const {
  const auto found = releases_.find(std::tuple(entry.topic_id, entry.partition, entry.topic));
  if (found == releases_.end()) return false;
  const auto later = std::ranges::upper_bound(found->second, number, {}, &Release::number);
  return later != found->second.end() && entry.segment < later->before_segment;
}

void encode_journal_entry(const JournalEntry& entry, MutableBytes into) {
  ASSERT(into.size() == entry.header_size(), "an entry's header fills its space");
  ASSERT(entry.topic.size() <= UINT8_MAX, "the length of a topic's name fits one byte");
  std::byte* at = into.data();
  put_field(at, entry.topic_id.high);
  put_field(at, entry.topic_id.low);
  put_field(at, entry.partition.value());
  put_field(at, entry.segment.value());
  put_field(at, entry.position);
  put_field(at, entry.previous.size);
  put_field(at, entry.previous.crc);
  put_field(at, entry.size);
  put_field(at, static_cast<std::uint8_t>(entry.topic.size()));
  std::ranges::copy(as_bytes(entry.topic), at);
}

void seal_journal_record(MutableBytes record, std::uint64_t salt, std::uint64_t sequence,
                         std::uint8_t overlap) {
  ASSERT(record.size() >= journal_record_header && record.size() <= largest_extent,
         "a record has a header, and fits an extent");
  ASSERT(sequence >> sequence_bits == 0, "the sequence number leaves room for the overlap");
  std::byte* at = record.data() + 4;
  put_field(at, static_cast<std::uint32_t>(record.size()));
  put_field(at, salt);
  put_field(at, std::uint64_t{overlap} << sequence_bits | sequence);
  store_big_endian(record.data(), crc32c(record.subspan(4)));
}

void JournalContinuity::add(const JournalRecord& record) {
  ASSERT(record.sequence >= next_, "live records are added once, in their order");
  if (record.sequence > next_ && !first_gap_) first_gap_ = {next_, record.sequence - 1};
  const std::uint64_t in_flight = MUTANT("J17") ? 1 : record.overlap + 1U;
  durable_ = std::max(durable_, record.sequence - std::min(record.sequence, in_flight));
  next_ = record.sequence + 1;
}

std::optional<JournalContinuity::Gap> JournalContinuity::corrupt() const {
  const Gap gap = first_gap_.value_or(Gap{next_, durable_});
  if (gap.first > durable_) return std::nullopt;
  return Gap{gap.first, std::min(gap.last, durable_)};
}

std::uint64_t peek_journal_salt(std::span<const std::byte, journal_record_header> header) {
  return load_big_endian<std::uint64_t>(header.data() + 8);
}

std::optional<JournalRecord> decode_journal_record(BytesView bytes, std::uint64_t salt) {
  if (bytes.size() < journal_record_header) return std::nullopt;
  if (peek_journal_salt(bytes.first<journal_record_header>()) != salt) return std::nullopt;
  const std::byte* at = bytes.data();
  const auto crc = take_field<std::uint32_t>(at);
  const std::size_t length = take_field<std::uint32_t>(at);
  if (length < journal_record_header || length > bytes.size()) return std::nullopt;
  if (crc32c(bytes.subspan(4, length - 4)) != crc && !MUTANT("J1")) return std::nullopt;
  const auto number = load_big_endian<std::uint64_t>(bytes.data() + 16);
  JournalRecord record{.sequence = number % (std::uint64_t{1} << sequence_bits),
                       .overlap = std::to_integer<std::uint8_t>(bytes[16]),
                       .length = length,
                       .appends = {}};
  for (BytesView rest = bytes.first(length).subspan(journal_record_header); !rest.empty();) {
    const auto append = take_append(rest);
    if (!append) return std::nullopt;
    record.appends.push_back(*append);
  }
  return record;
}

}  // namespace cairn::log
