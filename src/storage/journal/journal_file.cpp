// SPDX-License-Identifier: Apache-2.0
#include "journal_file.hpp"

#include <algorithm>

#include <cairn/base/assert.hpp>

#include "aligned_buffer.hpp"

namespace cairn::storage {

runtime::Task<Result<std::shared_ptr<JournalFile>>> JournalFile::create(Environment& environment,
                                                                        std::string path,
                                                                        log::JournalHeader header) {
  runtime::Disk& disk = environment.disk;
  const std::string unfinished = path + ".tmp";
  CO_TRY(auto opened, co_await disk.open(unfinished, runtime::OpenMode::create));
  {
    JournalFile file(std::move(opened), header);
    CO_TRY(co_await file.write_header());
  }
  CO_TRY(co_await disk.rename(unfinished, path));
  CO_TRY(co_await disk.sync_directory(runtime::parent_directory(path)));
  // An error names the path by which the file was opened.
  CO_TRY(auto renamed, co_await disk.open(std::move(path), runtime::OpenMode::write));
  co_return std::make_shared<JournalFile>(std::move(renamed), header);
}

JournalFile::JournalFile(std::unique_ptr<runtime::File> file, log::JournalHeader header)
    : header_(header) {
  ASSERT(header.salt != 0, "zeros never have the salt of a record");
  ASSERT(header.extent_bytes % header.block_bytes == 0, "an extent consists of whole blocks");
  descriptors_.emplace_back().file = std::move(file);
}

/// In pieces, so that a record waits for one piece at most.
runtime::Task<Result<std::uint64_t>> JournalFile::add_extent() {
  constexpr std::size_t largest_piece = std::size_t{512} << 10;
  AlignedBuffer zeros;
  zeros.extend_with_zeros(std::min<std::size_t>(largest_piece, header_.extent_bytes));
  ASSERT(header_.extent_bytes % zeros.size() == 0, "an extent consists of whole pieces");
  for (std::uint64_t done = 0; done < header_.extent_bytes; done += zeros.size()) {
    CO_TRY(co_await write(size_ + done, zeros.bytes()));
  }
  co_return std::exchange(size_, size_ + header_.extent_bytes);
}

runtime::Task<Result<>> JournalFile::write(std::uint64_t offset, BytesView blocks) {
  ASSERT(offset % header_.block_bytes == 0 && blocks.size() % header_.block_bytes == 0,
         "a torn write touches no block of an earlier one");
  Descriptor& descriptor = next_descriptor();
  const auto turn = co_await descriptor.turn.begin();
  if (!broken_) co_return broken_;
  const Result<> written = co_await descriptor.file->write_durably(offset, blocks);
  if (!written && !runtime::is_no_space(written.error())) broken_ = written;
  co_return written;
}

JournalFile::Descriptor& JournalFile::next_descriptor() {
  const auto is_idle = [](const Descriptor& each) { return !each.turn.is_taken(); };
  const auto idle = std::ranges::find_if(descriptors_, is_idle);
  return idle != descriptors_.end() ? *idle : descriptors_[queued_writes_++ % descriptors_.size()];
}

runtime::Task<> JournalFile::drain() {
  for (std::size_t i = 0, count = descriptors_.size(); i < count; ++i) {
    const auto turn = co_await descriptors_[i].turn.begin();
  }
}

runtime::Task<> JournalFile::add_descriptor(runtime::Disk& disk, std::string path) {
  constexpr int calls_between_attempts = 100;
  if (is_opening_ || --calls_until_attempt_ > 0) co_return;
  is_opening_ = true;
  auto opened = co_await disk.open(std::move(path), runtime::OpenMode::write);
  is_opening_ = false;
  calls_until_attempt_ = opened ? 0 : calls_between_attempts;  // a failure costs only speed
  if (opened) descriptors_.emplace_back().file = *std::move(opened);
}

runtime::Task<Result<>> JournalFile::set_first_live(std::uint64_t record) {
  ASSERT(record >= header_.first_live, "a released record never becomes live again");
  header_.first_live = record;
  co_return co_await write_header();
}

runtime::Task<Result<>> JournalFile::confirm(std::uint64_t record) {
  ASSERT(record >= header_.confirmed, "a confirmed record stays confirmed");
  header_.confirmed = record;
  co_return co_await write_header();
}

/// Writes both copies in turn. A torn write leaves the other copy valid, and a copy that is
/// corrupted later does not bring released records back.
runtime::Task<Result<>> JournalFile::write_header() {
  const auto turn = co_await header_turn_.begin();
  AlignedBuffer slot;
  log::encode_journal_header(header_, slot.extend_with_zeros(log::journal_header_slot));
  CO_TRY(co_await write(0, slot.bytes()));
  co_return co_await write(log::journal_header_slot, slot.bytes());
}

}  // namespace cairn::storage
