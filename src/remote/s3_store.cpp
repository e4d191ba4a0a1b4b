// SPDX-License-Identifier: Apache-2.0
// An ObjectStore in an S3 bucket. A large object is uploaded in parts, which bounds the memory and
// what a retry repeats.
#include <algorithm>
#include <set>

#include <cairn/base/mutant.hpp>
#include <cairn/remote/concurrency.hpp>

#include "s3_client.hpp"
#include "stores.hpp"

namespace cairn::remote {
namespace {

/// Of all uploads of the node.
constexpr std::size_t upload_memory = std::size_t{64} << 20;
constexpr std::size_t parts_in_flight = 4;
constexpr std::size_t smallest_s3_part = std::size_t{5} << 20;
constexpr std::size_t page_bytes = std::size_t{8} << 20;  // for 1,000 keys of 1 KiB, escaped

class S3Store final : public ObjectStore {
 public:
  S3Store(const config::S3Location& location, const RemoteSeams& seams)
      : context_(seams.shard.context()),
        client_(location, seams),
        part_bytes_(seams.part_bytes.value_or(location.part_bytes)) {}

  runtime::Task<Result<Bytes>> get(std::string key, std::optional<ObjectRange> range) override {
    S3Call call{.method = "GET", .key = std::move(key), .max_response_bytes = small_object_bytes};
    std::string span;
    if (range) {
      span = fmt::format("{}-{}", range->range.position, range->range.end() - 1);
      call.headers["range"] = "bytes=" + span;
      call.max_response_bytes = range->range.size;
      if (!range->version.empty()) call.query["versionId"] = range->version;
    }
    CO_TRY(runtime::HttpReply reply, co_await client_.send(call));
    if (!range) co_return std::move(reply.body);
    constexpr int partial_content = 206;
    const bool is_that_range =
        reply.status == partial_content
            ? reply.header("content-range") == fmt::format("bytes {}/{}", span, range->object_bytes)
            : range->range.size == range->object_bytes;
    if (!is_that_range || reply.body.size() != range->range.size) co_return wrong_object_size();
    co_return std::move(reply.body);
  }

  runtime::Task<Result<>> put(std::string key, std::uint64_t size, Source source) override {
    Upload upload{.key = std::move(key), .size = size, .source = std::move(source)};
    upload.etags.resize(std::max<std::uint64_t>((size + part_bytes_ - 1) / part_bytes_, 1));
    if (upload.etags.size() > 1) {
      CO_TRY(upload.id, co_await begin_multipart(upload.key));
    }
    std::vector<runtime::Task<>> senders;
    senders.reserve(parts_in_flight);
    for (std::size_t i = 0; i < std::min(parts_in_flight, upload.etags.size()); ++i)
      senders.push_back(send_parts(upload));
    co_await run_together(context_, std::move(senders));
    if (!upload.outcome || upload.id.empty()) co_return upload.outcome;
    co_return co_await complete_multipart(upload);
  }

  runtime::Task<Result<>> remove(std::string key, std::uint64_t size) override {
    if (size > std::min(part_bytes_, smallest_s3_part) && !MUTANT("U10")) {
      CO_TRY(co_await abort_multiparts(key));
    }
    const S3Call call{.method = "DELETE", .key = std::move(key)};
    co_return ignoring_absence(co_await client_.send(call));
  }

  runtime::Task<Result<std::vector<ListedObject>>> list_after(std::string folder,
                                                              std::string key) override {
    S3Call call{.method = "GET",
                .key = "",
                .query = {{"list-type", "2"}, {"prefix", folder}, {"delimiter", "/"}},
                .max_response_bytes = page_bytes};
    if (!key.empty()) call.query["start-after"] = key;
    std::vector<ListedObject> objects;
    std::set<std::string> tokens;
    while (true) {
      const Result<runtime::HttpReply> reply = co_await client_.send(call);
      if (!reply && !runtime::is_not_found(reply.error())) co_return std::unexpected(reply.error());
      const auto page = reply ? tiering::parse_listing(reply->body, folder) : std::nullopt;
      if (!page || !tokens.insert(page->next_token).second) {
        co_return store_failure(
            "the store's response to ListObjectsV2 is not valid; check the store and the endpoint");
      }
      for (const auto& [listed, size] : page->sizes) {
        if (listed > key) objects.push_back({listed, size, page->times.at(listed)});
      }
      if (page->next_token.empty()) co_return objects;
      call.query["continuation-token"] = page->next_token;
    }
  }

  /// create() is one request, which leaves nothing if it is interrupted.
  runtime::Task<Result<>> remove_unfinished(std::string) override { co_return Result<>(); }

  runtime::Task<Result<std::vector<ListedObject>>> list_as_of(std::string folder,
                                                              WallTime time) override {
    S3Call call{.method = "GET",
                .key = "",
                .query = {{"versions", ""}, {"prefix", folder}, {"delimiter", "/"}},
                .max_response_bytes = page_bytes};
    tiering::S3Versions versions(folder, time);
    while (!versions.is_complete()) {
      CO_TRY(const runtime::HttpReply reply, co_await client_.send(call));
      if (!versions.add_page(reply.body, call.query)) {
        co_return store_failure(
            "the store's response to ListObjectVersions is not valid; check that it has "
            "versioning");
      }
    }
    std::vector<ListedObject> objects;
    for (const auto& [key, found] : versions.newest()) {
      if (found.size) objects.push_back({key, *found.size, found.time, found.id});
    }
    co_return objects;
  }

  runtime::Task<Result<>> create(std::string key, BytesView content) override {
    const S3Call call{.method = "PUT",
                      .key = std::move(key),
                      .headers = {{"if-none-match", "*"}},
                      .body = content};
    CO_TRY(co_await client_.send(call));
    co_return Result<>();
  }

  /// Each PUT replaces the object whole.
  runtime::Task<Result<>> put_shared(std::string key, Bytes content, BrokerId,
                                     IfMissing if_missing) override {
    if (if_missing == IfMissing::fail) {
      CO_TRY(const bool is_replaced, co_await replace_if_unchanged(key, content));
      if (is_replaced) co_return Result<>();
      CO_TRY(co_await get(key, std::nullopt));
    }
    co_return co_await put_bytes(std::move(key), std::move(content));
  }

 private:
  struct Upload {
    std::string key;
    std::uint64_t size = 0;
    Source source;
    std::string id = {};  // empty: one PUT takes the whole object
    std::vector<std::string> etags = {};
    std::size_t next_part = 0;
    runtime::Turn source_turn = {};
    Result<> outcome = {};
  };

  static Result<> ignoring_absence(const Result<runtime::HttpReply>& reply) {
    if (reply || runtime::is_not_found(reply.error())) return {};
    return std::unexpected(reply.error());
  }

  /// False if the object has changed or vanished, or if the store does not support If-Match.
  runtime::Task<Result<bool>> replace_if_unchanged(std::string key, BytesView content) {
    S3Call call{.method = "GET", .key = std::move(key)};
    CO_TRY(const runtime::HttpReply present, co_await client_.send(call));
    call.method = "PUT";
    call.body = content;
    if (const std::string_view etag = present.header("etag"); !etag.empty())
      call.headers["if-match"] = etag;
    const Result<runtime::HttpReply> reply = co_await client_.send(call);
    if (reply || reply.error().cause != Cause::unspecified) co_return reply.has_value();
    co_return std::unexpected(reply.error());
  }

  runtime::Task<Result<std::string>> begin_multipart(std::string key) {
    const S3Call call{.method = "POST", .key = key, .query = {{"uploads", ""}}};
    CO_TRY(const runtime::HttpReply reply, co_await client_.send(call));
    const std::vector<std::string> ids = tiering::upload_ids(reply.body, key);
    if (ids.empty()) co_return store_failure("the store does not start multipart uploads");
    co_return ids.front();
  }

  runtime::Task<> send_parts(Upload& upload) {
    const std::size_t bytes = std::min<std::uint64_t>(part_bytes_, upload.size);
    while (upload.outcome && upload.next_part < upload.etags.size()) {
      Result<> sent = was_cancelled();
      if (co_await memory_.take(bytes)) {
        sent = co_await send_next_part(upload);
        memory_.give_back(bytes);
      }
      if (upload.outcome) upload.outcome = sent;
    }
  }

  runtime::Task<Result<>> send_next_part(Upload& upload) {
    std::optional turn(co_await upload.source_turn.begin());
    if (!upload.outcome || upload.next_part == upload.etags.size()) co_return Result<>();
    const std::size_t index = upload.next_part++;
    const Result<Bytes> part = co_await upload.source(
        std::min<std::uint64_t>(part_bytes_, upload.size - index * part_bytes_));
    if (!part) {
      upload.outcome = std::unexpected(part.error());  // before the next sender has its turn
      co_return upload.outcome;
    }
    turn.reset();
    S3Call call{.method = "PUT", .key = upload.key, .body = *part};
    if (!upload.id.empty())
      call.query = {{"partNumber", std::to_string(index + 1)}, {"uploadId", upload.id}};
    CO_TRY(const runtime::HttpReply reply, co_await client_.send(call));
    upload.etags[index] = reply.header("etag");
    co_return Result<>();
  }

  runtime::Task<Result<>> complete_multipart(const Upload& upload) {
    const std::string xml = tiering::completion_xml(upload.etags);
    // A completion may take minutes, in which S3 sends only occasional white space.
    const S3Call call{.method = "POST",
                      .key = upload.key,
                      .query = {{"uploadId", upload.id}},
                      .headers = {{"content-type", "application/xml"}},
                      .body = as_bytes(xml),
                      .stall_timeout = std::chrono::minutes(1),
                      .timeout = std::chrono::minutes(30)};
    CO_TRY(ignoring_absence(co_await client_.send(call)));
    // Some stores forget a completed upload, so that a repeated completion fails.
    if (!MUTANT("U9")) {
      const ObjectRange first_byte{{0, 1}, upload.size};
      CO_TRY(co_await get(upload.key, first_byte));
    }
    // A repeated start has left an upload of its own. A lifecycle rule removes it otherwise.
    (void)co_await abort_multiparts(upload.key);
    co_return Result<>();
  }

  /// A store or a policy that does not allow the listing must not prevent deletions.
  runtime::Task<Result<>> abort_multiparts(std::string key) {
    const S3Call list{.method = "GET", .key = "", .query = {{"uploads", ""}, {"prefix", key}}};
    const Result<runtime::HttpReply> listed = co_await client_.send(list);
    if (!listed && listed.error().cause != Cause::refused) co_return ignoring_absence(listed);
    if (!listed) co_return Result<>();
    const std::vector<std::string> ids = tiering::upload_ids(listed->body, key);
    for (const std::string& id : ids) {
      const S3Call abort{.method = "DELETE", .key = key, .query = {{"uploadId", id}}};
      CO_TRY(ignoring_absence(co_await client_.send(abort)));
    }
    co_return Result<>();
  }

  runtime::Context& context_;
  S3Client client_;
  std::size_t part_bytes_;
  Budget memory_{upload_memory};
};

}  // namespace

std::unique_ptr<ObjectStore> open_s3_store(const config::S3Location& location,
                                           const RemoteSeams& seams) {
  return std::make_unique<S3Store>(location, seams);
}

}  // namespace cairn::remote
