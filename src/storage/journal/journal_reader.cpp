// SPDX-License-Identifier: Apache-2.0
#include "journal_reader.hpp"

#include <algorithm>

#include <cairn/log/recovery.hpp>

namespace cairn::storage {

runtime::Task<Result<log::JournalScan>> JournalReader::scan() {
  log::JournalScan found;
  CO_TRY(found.size, co_await file_.open());
  CO_TRY(found.header, co_await read_header());
  for (std::uint64_t at = log::journal_extents_start; at < found.size; at += found.piece_bytes()) {
    buffer_.resize(std::min<std::uint64_t>(found.piece_bytes(), found.size - at));
    CO_TRY(const std::uint64_t unreadable, co_await file_.read(at, buffer_, found.block_bytes()));
    found.unreadable_bytes += unreadable;
    found.add_piece(at, buffer_);
  }
  co_return found;
}

runtime::Task<Result<log::JournalRecord>> JournalReader::read(log::FoundRecord found,
                                                              std::size_t block) {
  buffer_.resize(found.length);
  CO_TRY(co_await file_.read(found.offset, buffer_, block));
  auto record = log::decode_journal_record(buffer_, found.salt);
  if (record) co_return *std::move(record);
  co_return fail(ErrorCode::kafka_storage_error, "a record of the journal cannot be read again");
}

/// The valid copy that was written last.
runtime::Task<Result<std::optional<log::JournalHeader>>> JournalReader::read_header() {
  Bytes slots(log::journal_extents_start);
  CO_TRY(co_await file_.read(0, slots, log::smallest_sector));
  const auto age = [](const log::JournalHeader& header) {
    return std::pair(header.first_live, header.confirmed);
  };
  std::optional<log::JournalHeader> newest;
  int valid_copies = 0;
  for (const std::size_t slot : {std::size_t{0}, log::journal_header_slot}) {
    const auto copy = log::decode_journal_header(BytesView(slots).subspan(slot));
    if (code_of(copy) == ErrorCode::unsupported_version) co_return std::unexpected(copy.error());
    if (!copy) continue;
    ++valid_copies;
    if (!newest || age(*copy) > age(*newest)) newest = *copy;
  }
  lacks_header_copy_ = valid_copies == 1;
  co_return newest;
}

}  // namespace cairn::storage
