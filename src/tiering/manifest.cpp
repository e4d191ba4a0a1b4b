// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cairn/base/crc32c.hpp>
#include <cairn/base/json.hpp>
#include <cairn/base/json_fields.hpp>
#include <cairn/base/text.hpp>
#include <cairn/base/varint.hpp>
#include <cairn/record/compression.hpp>
#include <cairn/security/digests.hpp>
#include <cairn/tiering/manifest.hpp>

namespace cairn::tiering {
namespace {

constexpr std::array<const char*, index_kinds> index_names{
    "offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"};
constexpr std::int64_t written_chunk_bytes = 4 << 20;
/// A compressed chunk is held in memory whole.
constexpr std::uint64_t largest_chunk = std::uint64_t{128} << 20;

std::unexpected<Error> bad_manifest(const char* why) {
  return fail(ErrorCode::corrupt_message, why);
}

Result<std::uint64_t> size_field(const nlohmann::json& object, const char* name) {
  const nlohmann::json& value = json_field(object, name);
  if (!value.is_number_unsigned() || value.get<std::uint64_t>() > INT32_MAX)
    return bad_manifest("a size in the manifest is missing or invalid");
  return value.get<std::uint64_t>();
}

/// The plug-in's custom metadata is a list of tagged fields.
std::optional<std::string> custom_string(BytesView fields, std::uint32_t wanted_tag) {
  for (std::uint32_t left = read_unsigned_varint32(fields).value_or(0); left > 0; --left) {
    const auto tag = read_unsigned_varint32(fields), size = read_unsigned_varint32(fields);
    if (!tag || !size || *size > fields.size()) break;
    BytesView value = fields.first(*size);
    fields = fields.subspan(*size);
    if (*tag != wanted_tag) continue;
    const auto length = read_unsigned_varint32(value);
    if (length == value.size() + 1) return std::string(as_text(value));
  }
  return std::nullopt;
}

/// The sizes are a count, a base, a width, all but the last size less the base, and the last size.
Result<std::vector<std::uint64_t>> decode_chunk_ends(std::string_view encoded,
                                                     std::uint64_t count) {
  constexpr std::size_t word = 4, header = 2 * word + 1;
  const std::optional<Bytes> packed = security::from_base64(encoded);
  if (!packed) return bad_manifest("the manifest's chunk sizes are not base64");
  TRY(const Bytes sizes,
      record::decompress(record::Codec::zstd, *packed, {.max_output = std::size_t{8} << 20}));
  if (sizes.size() < word || load_big_endian<std::uint32_t>(sizes.data()) != count)
    return bad_manifest("the manifest has the wrong number of chunks");
  std::vector<std::uint64_t> ends;
  if (count == 0) return ends;
  const bool has_header = count > 1 && sizes.size() >= header;
  const std::size_t width = has_header ? std::to_integer<std::size_t>(sizes[header - 1]) : 0;
  const std::uint64_t expected = count == 1 ? 2 * word : header + (count - 1) * width + word;
  if (sizes.size() != expected || (count > 1 && (width == 0 || width > word)))
    return bad_manifest("the manifest's chunk sizes are malformed");
  for (std::uint64_t i = 0, end = 0; i < count; ++i) {
    const bool is_last = i + 1 == count;
    std::uint64_t size =
        load_big_endian<std::uint32_t>(sizes.data() + (is_last ? sizes.size() - word : word));
    for (std::size_t byte = 0; !is_last && byte < width; ++byte)
      size += std::to_integer<std::uint64_t>(sizes[header + i * width + byte])
              << (8 * (width - 1 - byte));
    if (size == 0 || size > 2 * largest_chunk) return bad_manifest("a chunk's size is invalid");
    ends.push_back(end += size);
  }
  return ends;
}

Result<> decode_chunks(const nlohmann::json& chunks, Manifest& manifest) {
  TRY(manifest.segment_bytes, size_field(chunks, "originalFileSize"));
  TRY(manifest.chunk_bytes, size_field(chunks, "originalChunkSize"));
  if (json_text(chunks, "type") != (manifest.is_compressed ? "variable" : "fixed"))
    return bad_manifest("the manifest's chunk type does not match its compression");
  if (!manifest.is_compressed) return {};
  if (manifest.chunk_bytes == 0 || manifest.chunk_bytes > largest_chunk)
    return bad_manifest("the manifest's chunk size is not between 1 byte and 128 MiB");
  const std::uint64_t count =
      (manifest.segment_bytes + manifest.chunk_bytes - 1) / manifest.chunk_bytes;
  TRY(manifest.chunk_ends, decode_chunk_ends(json_text(chunks, "transformedChunks"), count));
  return {};
}

Result<> decode_indexes(const nlohmann::json& root, Manifest& manifest) {
  const nlohmann::json& own = json_field(json_field(root, "remoteLogSegmentMetadata"), "cairn");
  manifest.is_contiguous = json_field(own, "contiguous") == true;
  for (std::size_t kind = 0; kind < index_kinds; ++kind) {
    Manifest::Index& index = manifest.indexes[kind];
    const nlohmann::json& crc = json_field(json_field(own, "crc32c"), index_names[kind]);
    if (crc.is_number_unsigned()) index.crc = crc.get<std::uint32_t>();
    const nlohmann::json& ranges = json_field(root, "segmentIndexes");
    const nlohmann::json& range = json_field(ranges, index_names[kind]);
    if (range.is_null() && kind + 1 == index_kinds && ranges.contains(index_names[kind])) continue;
    TRY(index.range.position, size_field(range, "position"));
    TRY(index.range.size, size_field(range, "size"));
  }
  return {};
}

/// The plug-in ignores unknown fields only inside this object, so Cairn's own are here.
void write_metadata(Json& json, const SegmentEvent& event, const Indexes& indexes,
                    Offsets offsets) {
  const RemoteSegment& segment = event.segment;
  json.key("remoteLogSegmentId").begin_object().key("topicIdPartition").begin_object();
  json.field("topicId", event.partition.topic.text()).key("topicPartition").begin_object();
  json.field("topic", event.topic).field("partition", event.partition.partition.value());
  json.end_object().end_object().field("id", segment.id.text()).end_object();
  json.field("startOffset", segment.start.value()).field("endOffset", (segment.next - 1).value());
  json.field("maxTimestampMs", segment.max_timestamp).field("brokerId", event.broker.value());
  json.field("eventTimestampMs", event.timestamp).key("segmentLeaderEpochs").begin_object();
  for (const auto& [epoch, start] : segment.epochs())
    json.field(fmt::to_string(epoch.value()), start.value());
  json.end_object().field("txnIdxEmpty", !segment.may_have_aborts);
  json.key("cairn").begin_object().field("contiguous", offsets == Offsets::contiguous);
  json.key("crc32c").begin_object();
  for (std::size_t kind = 0; kind < index_kinds; ++kind)
    json.field(index_names[kind], std::int64_t{crc32c(indexes[kind])});
  json.end_object().end_object();
}

/// Offsets and timestamps stay far enough below the limit of their type for sums.
Result<std::int64_t> number_field(const nlohmann::json& object, const char* name) {
  const std::optional<std::int64_t> number = json_number(json_field(object, name));
  if (!number || *number < -1 || *number > INT64_MAX / 2)
    return bad_manifest("an offset or a time in the manifest is missing or invalid");
  return *number;
}

Result<log::EpochCache> decode_epochs(const nlohmann::json& starts) {
  if (!starts.is_object()) return bad_manifest("the manifest has no leader epochs");
  std::map<Epoch, Offset> sorted;
  for (const auto& one : starts.items()) {
    const auto epoch = text::number<std::int32_t>(one.key());
    const std::optional<std::int64_t> start = json_number(one.value());
    if (!epoch || !start || *epoch < 0 || *start < 0)
      return bad_manifest("a leader epoch in the manifest is invalid");
    sorted[Epoch(*epoch)] = Offset(*start);
  }
  log::EpochCache epochs;
  for (const auto& [epoch, start] : sorted) epochs.assign(epoch, start);
  return epochs;
}

Result<> decode_identity(const nlohmann::json& id, SegmentEvent& event) {
  const nlohmann::json& owner = json_field(id, "topicIdPartition");
  const nlohmann::json& partition = json_field(owner, "topicPartition");
  const std::optional<Uuid> segment = Uuid::parse(json_text(id, "id"));
  const std::optional<Uuid> topic = Uuid::parse(json_text(owner, "topicId"));
  if (!segment || !topic) return bad_manifest("an ID in the manifest is missing or invalid");
  TRY(const std::uint64_t index, size_field(partition, "partition"));
  event.partition = {*topic, PartitionIndex(static_cast<std::int32_t>(index))};
  event.topic = json_text(partition, "topic");
  event.segment.id = *segment;
  return {};
}

}  // namespace

std::string object_key(std::string_view prefix, std::string_view topic,
                       const PartitionKey& partition, const RemoteSegment& segment) {
  constexpr std::uint32_t prefix_tag = 1, key_tag = 2;
  const Bytes custom = segment.custom_metadata().value_or(Bytes());
  const std::string usual = fmt::format("{}{:020}-{}", partition_folder("", topic, partition),
                                        segment.start.value(), segment.id);
  return custom_string(custom, prefix_tag).value_or(std::string(prefix)) +
         custom_string(custom, key_tag).value_or(usual);
}

std::string partition_folder(std::string_view prefix, std::string_view topic,
                             const PartitionKey& partition) {
  return fmt::format("{}{}-{}/{}/", prefix, topic, partition.topic, partition.partition);
}

std::uint64_t Manifest::log_object_bytes() const {
  return chunk_ends.empty() ? segment_bytes : chunk_ends.back();
}

std::uint64_t Manifest::indexes_object_bytes() const {
  std::uint64_t end = 0;
  for (const Index& one : indexes) end = std::max(end, one.range.end());
  return end;
}

Bytes encode_manifest(const SegmentEvent& segment, const Indexes& indexes, Offsets offsets) {
  const std::int64_t size = segment.segment.size;
  Json json;
  json.begin_object().field("version", "1").key("chunkIndex").begin_object().field("type", "fixed");
  json.field("originalChunkSize", written_chunk_bytes).field("originalFileSize", size);
  json.field("transformedChunkSize", written_chunk_bytes);
  json.field("finalTransformedChunkSize", (size - 1) % written_chunk_bytes + 1).end_object();
  json.key("segmentIndexes").begin_object();
  std::int64_t position = 0;
  for (std::size_t kind = 0; kind < index_kinds; ++kind) {
    const std::int64_t bytes = std::ssize(indexes[kind]);
    json.key(index_names[kind]);
    if (bytes == 0 && kind + 1 == index_kinds) {
      json.null();
    } else {
      json.begin_object().field("position", position).field("size", bytes).end_object();
    }
    position += bytes;
  }
  json.end_object().field("compression", false).key("remoteLogSegmentMetadata").begin_object();
  write_metadata(json, segment, indexes, offsets);
  json.end_object().end_object();
  return to_bytes(json.text());
}

Result<Manifest> decode_manifest(BytesView json) {
  const nlohmann::json root = parse_json(as_text(json));
  if (!root.is_object()) return bad_manifest("the manifest is not a JSON object");
  if (json_text(root, "version") != "1")
    return fail(ErrorCode::unsupported_for_message_format, "the manifest's version is not 1");
  if (!json_field(root, "encryption").is_null())
    return fail(ErrorCode::unsupported_for_message_format, "Cairn cannot read encrypted segments");
  const nlohmann::json& compression = json_field(root, "compression");
  if (!compression.is_boolean()) return bad_manifest("the manifest lacks the field compression");
  Manifest manifest{.is_compressed = compression == true};
  TRY(decode_chunks(json_field(root, "chunkIndex"), manifest));
  TRY(decode_indexes(root, manifest));
  return manifest;
}

Result<SegmentEvent> decode_upload_event(BytesView json) {
  TRY(const Manifest manifest, decode_manifest(json));
  const nlohmann::json root = parse_json(as_text(json));
  const nlohmann::json& metadata = json_field(root, "remoteLogSegmentMetadata");
  SegmentEvent event;
  RemoteSegment& segment = event.segment;
  TRY(decode_identity(json_field(metadata, "remoteLogSegmentId"), event));
  TRY(const std::int64_t start, number_field(metadata, "startOffset"));
  TRY(const std::int64_t end, number_field(metadata, "endOffset"));
  if (start < 0 || end < start) return bad_manifest("the manifest's offsets are invalid");
  segment.start = Offset(start);
  segment.next = Offset(end + 1);
  segment.max_timestamp = json_number(json_field(metadata, "maxTimestampMs")).value_or(INT64_MAX);
  TRY(event.timestamp, number_field(metadata, "eventTimestampMs"));
  TRY(const log::EpochCache epochs, decode_epochs(json_field(metadata, "segmentLeaderEpochs")));
  segment.set_epochs(epochs);
  segment.size = static_cast<std::int32_t>(manifest.segment_bytes);
  segment.may_have_aborts = manifest.index(IndexKind::transactions).range.size > 0;
  return event;
}

}  // namespace cairn::tiering
