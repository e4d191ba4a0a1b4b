// SPDX-License-Identifier: Apache-2.0
// What the decoders of manifests, events and S3's responses reject, and the rarer valid forms.
#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

#include <cairn/record/builder.hpp>
#include <cairn/record/compression.hpp>
#include <cairn/security/digests.hpp>
#include <cairn/tiering/batches.hpp>
#include <cairn/tiering/policy.hpp>
#include <cairn/tiering/s3_responses.hpp>

namespace cairn::tiering::malformed_input_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Json = nlohmann::json;

const SegmentEvent upload{
    .partition = {{1, 2}, PartitionIndex(0)},
    .topic = "t",
    .segment = {.id = {3, 4}, .start = Offset(5), .next = Offset(9), .size = 25},
    .timestamp = 1};

Json manifest() { return Json::parse(as_text(encode_manifest(upload, {}, Offsets::contiguous))); }

/// The chunks have 10 bytes before compression.
Result<Manifest> compressed(int segment_bytes, std::initializer_list<std::uint8_t> sizes,
                            int chunk_bytes = 10) {
  Bytes plain, packed;
  for (const std::uint8_t one : sizes) plain.push_back(std::byte{one});
  record::compress(record::Codec::zstd, 1, plain, packed);
  Json root = manifest();
  root["compression"] = true;
  root["chunkIndex"] = {{"type", "variable"},
                        {"originalFileSize", segment_bytes},
                        {"originalChunkSize", chunk_bytes},
                        {"transformedChunks", security::to_base64(packed)}};
  return decode_manifest(as_bytes(root.dump()));
}

TEST(MalformedManifest, is_rejected_whichever_field_is_invalid) {
  const std::string metadata = "/remoteLogSegmentMetadata";
  const std::string owner = metadata + "/remoteLogSegmentId/topicIdPartition";
  const std::vector<std::pair<std::string, Json>> changes{
      {"/version", "2"},
      {"/encryption", Json::object()},
      {"/compression", 0},
      {"/compression", true},
      {"/chunkIndex/originalFileSize", -1},
      {"/chunkIndex/originalChunkSize", std::uint64_t{1} << 31},
      {"/segmentIndexes/offset", nullptr},
      {"/segmentIndexes/offset/size", "0"},
      {metadata + "/remoteLogSegmentId/id", "x"},
      {owner + "/topicId", "x"},
      {owner + "/topicPartition/partition", -1},
      {metadata + "/startOffset", nullptr},
      {metadata + "/startOffset", -1},
      {metadata + "/endOffset", 4},
      {metadata + "/endOffset", INT64_MAX},
      {metadata + "/eventTimestampMs", -2},
      {metadata + "/segmentLeaderEpochs", 0},
      {metadata + "/segmentLeaderEpochs/x", 0},
      {metadata + "/segmentLeaderEpochs/-1", 0},
      {metadata + "/segmentLeaderEpochs/1", "0"},
      {metadata + "/segmentLeaderEpochs/1", -1}};
  ASSERT_TRUE(decode_upload_event(as_bytes(manifest().dump())));
  for (const auto& [path, value] : changes) {
    Json root = manifest();
    root[Json::json_pointer(path)] = value;
    EXPECT_FALSE(decode_upload_event(as_bytes(root.dump()))) << path << " " << value.dump();
  }
}

TEST(MalformedManifest, has_no_chunk_sizes_that_contradict_the_segment) {
  EXPECT_THAT(compressed(0, {0, 0, 0, 0}).value().chunk_ends, ElementsAre());
  EXPECT_THAT(compressed(5, {0, 0, 0, 1, 0, 0, 0, 7}).value().chunk_ends, ElementsAre(7));
  EXPECT_THAT(compressed(15, {0, 0, 0, 2, 0, 0, 0, 7, 1, 2, 0, 0, 0, 3}).value().chunk_ends,
              ElementsAre(9, 12));
  EXPECT_FALSE(compressed(5, {0}));
  EXPECT_FALSE(compressed(15, {0, 0, 0, 1, 0, 0, 0, 7}));
  EXPECT_FALSE(compressed(15, {0, 0, 0, 2}));
  EXPECT_FALSE(compressed(15, {0, 0, 0, 2, 0, 0, 0, 7, 0, 0, 0, 0, 3}));
  EXPECT_FALSE(compressed(15, {0, 0, 0, 2, 0, 0, 0, 7, 5, 0, 0, 0, 0, 0, 0, 0, 0, 3}));
  EXPECT_FALSE(compressed(5, {0, 0, 0, 1, 0, 0, 0, 0}));
  EXPECT_FALSE(compressed(5, {0, 0, 0, 1, 255, 0, 0, 0}));
  for (const int chunk_bytes : {0, INT32_MAX})
    EXPECT_FALSE(compressed(5, {0, 0, 0, 1, 0, 0, 0, 7}, chunk_bytes));
}

TEST(MalformedEvent, is_rejected_if_it_is_cut_short_or_describes_no_segment) {
  for (const bool is_update : {false, true}) {
    SegmentEvent event = upload;
    event.is_update = is_update;
    const Bytes value = encode_event(event);
    for (std::size_t size = 0; size < value.size(); ++size)
      EXPECT_EQ(code_of(decode_event(BytesView(value).first(size))), ErrorCode::corrupt_message);
  }
  const std::vector<void (*)(RemoteSegment&)> changes{
      [](RemoteSegment& one) { one.start = Offset(-1); },
      [](RemoteSegment& one) { one.next = one.start; }, [](RemoteSegment& one) { one.size = -1; }};
  for (const auto change : changes) {
    SegmentEvent event = upload;
    change(event.segment);
    EXPECT_EQ(code_of(decode_event(encode_event(event))), ErrorCode::corrupt_message);
  }
}

TEST(MalformedEvent, names_no_other_key_with_custom_metadata_that_is_cut_short) {
  const auto key_with = [](std::string_view custom) {
    RemoteSegment segment = upload.segment;
    segment.set_custom_metadata(to_bytes(custom));
    return object_key("", "t", upload.partition, segment);
  };
  const std::string_view custom = "\1\2\4\4key";
  EXPECT_EQ(key_with(custom), "key");
  EXPECT_EQ(key_with("\1\2\4\5key"), key_with(""));
  for (std::size_t size = 1; size < custom.size(); ++size)
    EXPECT_EQ(key_with(custom.substr(0, size)), key_with(""));
}

Bytes one_record_at(std::int64_t offset) {
  record::BatchBuilder builder({.base_offset = Offset(offset), .leader_epoch = Epoch(0)});
  builder.append(0, std::nullopt, as_bytes("v"));
  return builder.build();
}

TEST(MalformedBatches, are_not_selected_from_an_index_entry_that_names_an_earlier_offset) {
  Bytes log = one_record_at(6);
  append(log, one_record_at(8));
  const SelectionLimits limits{Offset(5), Offset(9), 1'000};
  const auto select = [&](BytesView bytes, std::int64_t indexed) {
    return select_batches(bytes, {0, Offset(5), Offset(indexed)}, upload.segment,
                          {.segment_bytes = log.size()}, limits);
  };
  EXPECT_EQ(select(log, 6).value().size, log.size());
  EXPECT_THAT(select(log, 5).error().message(), HasSubstr("index is wrong"));
  EXPECT_EQ(select(BytesView(log).first(3), 6).value().needed, record::batch_front_size);
  EXPECT_EQ(select(BytesView(log).first(log.size() / 2 + 9), 6).value().size, log.size() / 2);
}

TEST(UploadDelay, ends_when_either_limit_is_reached) {
  struct Case {
    std::int64_t lag_ms, lag_bytes, timestamp;
    bool is_due;
  };
  for (const Case& one : {Case{0, 9, 100, true}, Case{9, 0, 100, true}, Case{-1, -1, 100, true},
                          Case{-1, 9, 0, false}, Case{-1, 5, 100, true}, Case{9, -1, 92, false},
                          Case{9, -1, 91, true}, Case{9, -1, 101, true}}) {
    config::TopicTiering topic;
    topic.copy_lag_ms = one.lag_ms;
    topic.copy_lag_bytes = one.lag_bytes;
    EXPECT_EQ(is_upload_due(topic, one.timestamp, 5, 100), one.is_due)
        << one.lag_ms << " " << one.lag_bytes << " " << one.timestamp;
  }
}

TEST(S3Failures, are_repeated_or_explained_by_their_code) {
  for (const char* code :
       {"RequestTimeout", "BadDigest", "XAmzContentSHA256Mismatch", "IncompleteBody",
        "ConditionalRequestConflict", "KMS.ThrottlingException"})
    EXPECT_TRUE((S3Failure{400, code}.is_transient())) << code;
  const S3Request request{"GET", "b", "here", "the environment", {}, "s3:GetObject"};
  for (const char* code : {"ExpiredToken", "InvalidToken", "TokenRefreshRequired"})
    EXPECT_THAT(explain({400, code}, request), HasSubstr("session token"));
  for (const S3Failure& failure : {S3Failure{301, "PermanentRedirect"}, S3Failure{307, "", "here"},
                                   S3Failure{400, "AuthorizationHeaderMalformed", "<secret>"}})
    EXPECT_THAT(explain(failure, request), HasSubstr("is not in the region here"));
  EXPECT_THAT(explain({403, "", "", from_timestamp(3'600'000)}, request), HasSubstr("clock"));
  for (const char* date :
       {"", "Tue, 29 December 2026 12:00:00 GMT", "Tue, 29 Xyz 2026 12:00:00 GMT"})
    EXPECT_FALSE(parse_http_date(date)) << date;
}

TEST(S3Credentials, are_rejected_unless_they_are_complete_and_fit_into_a_header) {
  for (const char* json : {R"({"SecretAccessKey":"s"})", R"({"AccessKeyId":"a"})",
                           R"({"AccessKeyId":"a\n","SecretAccessKey":"s"})",
                           R"({"AccessKeyId":"a","SecretAccessKey":"s","Token":"\u007f"})"})
    EXPECT_FALSE(parse_json_credentials(as_bytes(json))) << json;
  const BytesView file = as_bytes(
      "[other]\naws_access_key_id=b\n[profile p]\naws_access_key_id=a\naws_secret_access_key=s\n");
  EXPECT_EQ(parse_profile(file, "p").value().value().access_key_id, "a");
  EXPECT_FALSE(parse_profile(file, "absent").value());
}

TEST(S3VersionPages, that_may_be_incomplete_are_rejected) {
  const std::string time = "<LastModified>1970-01-01T00:00:01Z</LastModified>";
  const std::vector<std::string> pages{"<Version><Key>a/b</Key><Size>1</Size></Version>",
                                       "<Version><Key>a/b</Key>" + time + "</Version>",
                                       "<DeleteMarker><Key>c/b</Key>" + time + "</DeleteMarker>",
                                       "<IsTruncated>true</IsTruncated>", "<"};
  for (const std::string& page : pages) {
    std::map<std::string, std::string> query;
    const std::string xml = "<ListVersionsResult>" + page + "</ListVersionsResult>";
    EXPECT_FALSE(S3Versions("a/", from_timestamp(5'000)).add_page(as_bytes(xml), query)) << page;
  }
}

}  // namespace
}  // namespace cairn::tiering::malformed_input_test
