// SPDX-License-Identifier: Apache-2.0
// What a broker reads from a store and from __remote_log_metadata. log_files_fuzz.cpp covers the
// indexes, which have the formats of the local ones.
#include <cairn/base/assert.hpp>
#include <cairn/tiering/batches.hpp>
#include <cairn/tiering/catalog.hpp>
#include <cairn/tiering/ownership.hpp>
#include <cairn/tiering/s3_responses.hpp>

#include "checksums.hpp"

namespace cairn::tiering {
namespace {

void scan_segment(BytesView bytes) {
  const RemoteSegment segment{.next = Offset(1'000)};
  const Manifest manifest{.segment_bytes = bytes.size()};
  const auto selection =
      select_batches(bytes, {}, segment, manifest, {Offset(1), Offset(900), 500});
  ASSERT(!selection || selection->skipped + selection->size <= bytes.size(), "within the segment");
  (void)IndexBuilder(segment, 1).add(bytes);
}

void read_event(BytesView bytes) {
  const auto event = decode_event(bytes).value_or(std::nullopt);
  if (!event) return;
  Catalog().apply(*event);
  (void)object_key("", event->topic, event->partition, event->segment);
  ASSERT(decode_event(encode_event(*event)).has_value(), "an event can be written again");
}

void read_everything(BytesView bytes) {
  (void)decode_upload_event(bytes);  // and so decode_manifest()
  (void)decode_owner_mark(bytes);
  read_event(bytes);
  scan_segment(bytes);
  scan_segment(fuzz::with_checksums(bytes));
  if (const auto failure = s3_failure(200, bytes)) (void)explain(*failure, {});
  (void)parse_listing(bytes, "a/");
  std::map<std::string, std::string> query;
  (void)S3Versions("a/", WallTime::max()).add_page(bytes, query);
  (void)upload_ids(bytes, "key");
  (void)parse_http_date(as_text(bytes));
  (void)parse_sts_credentials(bytes);
  (void)parse_json_credentials(bytes);
  (void)parse_profile(bytes, "default");
}

}  // namespace
}  // namespace cairn::tiering

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's entry point
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  cairn::tiering::read_everything({reinterpret_cast<const std::byte*>(data), size});
  return 0;
}
