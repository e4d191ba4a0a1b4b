// SPDX-License-Identifier: Apache-2.0
#include "file_writes.hpp"

#include <cairn/base/log.hpp>
#include <cairn/record/batch.hpp>
#include <cairn/record/legacy.hpp>

namespace cairn::transport {
namespace {

bool has_valid_checksums(BytesView records) {
  while (!records.empty()) {
    const auto batch_size = record::batch_size_from_front(records);
    const auto size = batch_size ? batch_size : record::legacy_size_from_front(records);
    if (!size || *size > records.size()) return false;
    const BytesView one = records.first(*size);
    if (!(batch_size ? record::BatchView::trusted(one).crc_matches()
                     : record::legacy_crc_matches(one))) {
      return false;
    }
    records = records.subspan(*size);
  }
  return true;
}

runtime::Task<Result<>> write_from_disk(runtime::Context& context, runtime::Stream& stream,
                                        const runtime::FileRegion& region, std::size_t from) {
  CO_TRY(const Bytes records, co_await region.read(context));
  if (records.size() != region.size() || !has_valid_checksums(records)) {
    logging::error(
        "closing connection client={}: the records of a fetch response are corrupt on disk; the "
        "next fetch logs the file name",
        to_string(stream.peer()));
    co_return fail(ErrorCode::corrupt_message, "the records are corrupt");
  }
  const BytesView rest[] = {BytesView(records).subspan(from)};
  co_return co_await stream.write(rest);
}

}  // namespace

runtime::Task<Result<>> write_with_files(
    runtime::Context& context, runtime::Stream& stream, std::span<const BytesView> chunks,
    std::span<const protocol::OutgoingFrame::FileChunk> files) {
  std::size_t next = 0;
  for (const auto& [after, bytes] : files) {
    const auto& region = dynamic_cast<const runtime::FileRegion&>(*bytes);
    CO_TRY(const std::size_t sent,
           co_await stream.write_cached(chunks.subspan(next, after - next), region));
    next = after;
    if (sent < region.size()) {
      CO_TRY(co_await write_from_disk(context, stream, region, sent));
    }
  }
  if (next == chunks.size()) co_return Result<>();
  co_return co_await stream.write(chunks.subspan(next));
}

}  // namespace cairn::transport
