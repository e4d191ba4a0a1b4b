// SPDX-License-Identifier: Apache-2.0
// What a restore and `prune` read from a store: points, packs, and the batches in them.
#include <cairn/backup/coverage.hpp>
#include <cairn/backup/heartbeat.hpp>
#include <cairn/backup/plain_log.hpp>
#include <cairn/backup/restore_plan.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/log/import.hpp>

#include "checksums.hpp"

namespace cairn::backup {
namespace {

/// With the right checksum, so that the fuzzer reaches the content.
Bytes sealed(std::string_view magic, Format format, BytesView body) {
  Bytes bytes = to_bytes(magic);
  bytes.push_back(static_cast<std::byte>(format));
  append(bytes, body);
  const std::uint32_t checksum = crc32c(bytes);
  bytes.resize(bytes.size() + sizeof checksum);
  store_big_endian(bytes.data() + bytes.size() - sizeof checksum, checksum);
  return bytes;
}

void read_point(BytesView bytes) {
  const Result<StoredPoint> stored = decode_point(bytes);
  if (!stored) return;
  ASSERT(decode_point(encode_point(stored->header, stored->changes)), "a point is written again");
  Point point;
  if (!point.advance(*stored)) return;
  (void)usable_point({}, point.header);
  (void)plan_restore({}, point, {.brokers = 3});
}

void read_pack(BytesView contents) {
  const auto size = static_cast<std::uint32_t>(contents.size());
  const auto extents = decode_contents({{.contents_bytes = size}, size}, contents);
  CopyCoverage coverage;
  for (const Extent& extent : extents.value_or(std::vector<Extent>())) coverage.add(0, extent);
  if (const auto hole = coverage.first_hole({.end = Offset(100), .next_pack = 1}))
    (void)explain({}, *hole, {}, {});
}

void read_batches(BytesView batches) {
  (void)log::first_to_import(batches, Offset(1));
  const Copy copy{.end = Offset(1'000), .open_transactions = {{ProducerId(1), Offset(5)}}};
  PlainLog plain(copy, {{ProducerId(0), Offset(1), Offset(9)}}, Offset(0));
  if (!plain.add({.to = copy.end}, batches) || !plain.finish(0)) return;
  ASSERT(plain.chunks().back().to == copy.end, "a plain log has all offsets");
}

void read_everything(BytesView bytes) {
  read_point(bytes);
  for (const Format format : {Format::one, Format::two}) {
    read_point(sealed("CAIRNPNT", format, bytes));
    read_pack(sealed("CAIRNPCK", format, bytes));
  }
  read_batches(fuzz::with_checksums(bytes));
  (void)PackName::parse(as_text(bytes));
  (void)ImportMark::parse(as_text(bytes));
  (void)Heartbeat::parse(as_text(bytes));
}

}  // namespace
}  // namespace cairn::backup

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's entry point
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  cairn::backup::read_everything({reinterpret_cast<const std::byte*>(data), size});
  return 0;
}
