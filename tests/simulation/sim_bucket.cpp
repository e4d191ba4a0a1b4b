// SPDX-License-Identifier: Apache-2.0
#include "sim_bucket.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <cairn/base/log.hpp>
#include <cairn/base/text.hpp>
#include <cairn/http/message.hpp>

namespace cairn::simulation {
namespace {

using runtime::HttpReply;

constexpr std::string_view store_origin = "http://store:9000", bucket_path = "/bucket";
constexpr std::string_view store_key_id = "simulated", store_secret = "secret";

enum class StoreFault : std::uint8_t {
  dropped_request,
  lost_response,
  stall,
  server_error,
  flipped_bit,
  short_body,
  outage,
  none
};

HttpReply s3_error(int status, std::string_view code) {
  return {.status = status, .body = to_bytes(fmt::format("<Error><Code>{}</Code></Error>", code))};
}

std::unexpected<Error> broken_transfer() {
  return fail(ErrorCode::network_exception, "the connection broke");
}

/// Keys and queries of the simulator have no character that only one of the two encodes.
security::AwsRequest parse_request(const runtime::HttpCall& call) {
  const std::string_view target = std::string_view(call.url).substr(store_origin.size());
  const std::size_t mark = std::min(target.find('?'), target.size());
  security::AwsRequest request{
      .method = call.method, .path = std::string(target.substr(0, mark)), .headers = call.headers};
  const auto query = http::parse_query(target.substr(std::min(mark + 1, target.size())));
  for (const auto& [name, value] : query.value()) request.query[name] = value;
  return request;
}

WallTime signing_time(std::string_view date) {
  using namespace std::chrono;
  const auto part = [date](std::size_t at, std::size_t size) {
    return text::number<unsigned>(date.substr(at, size)).value_or(0);
  };
  const sys_days midnight =
      year(static_cast<int>(part(0, 4))) / month(part(4, 2)) / day(part(6, 2));
  return midnight + hours(part(9, 2)) + minutes(part(11, 2)) + seconds(part(13, 2));
}

bool is_authentic(security::AwsRequest request, BytesView body) {
  const std::string signature = request.headers["authorization"];
  request.headers.erase("authorization");
  security::sign_for_s3(request, {std::string(store_key_id), {std::string(store_secret)}},
                        "us-east-1", signing_time(request.headers["x-amz-date"]));
  return request.headers["authorization"] == signature &&
         request.headers["x-amz-content-sha256"] == security::sha256_hex(body) &&
         (body.empty() || request.headers["content-md5"] == security::md5_base64(body));
}

}  // namespace

class SimBucket::Client final : public runtime::HttpClient {
 public:
  Client(SimBucket& bucket, runtime::Clock& clock) : bucket_(bucket), clock_(clock) {}

  runtime::Task<Result<HttpReply>> send(const runtime::HttpCall& call) override {
    return bucket_.transfer(clock_, call);
  }

 private:
  SimBucket& bucket_;
  runtime::Clock& clock_;
};

std::map<std::string, std::string> SimBucket::settings() {
  return {
      {"cairn.remote.storage.url", fmt::format("s3:/{}?endpoint={}", bucket_path, store_origin)},
      {"cairn.remote.storage.access.key.id", std::string(store_key_id)},
      {"cairn.remote.storage.secret.access.key", std::string(store_secret)}};
}

std::unique_ptr<runtime::HttpClient> SimBucket::client(runtime::Clock& clock) {
  return std::make_unique<Client>(*this, clock);
}

void SimBucket::set_fault_rate(double rate) {
  fault_rate_ = rate;
  if (rate == 0) outage_end_ = {};
}

runtime::Task<Result<HttpReply>> SimBucket::transfer(runtime::Clock& clock,
                                                     const runtime::HttpCall& call) {
  using enum StoreFault;
  using std::chrono::milliseconds;
  Random& random = world_.random();
  const StoreFault fault = random.chance(fault_rate_)
                               ? static_cast<StoreFault>(random.below(std::to_underlying(none)))
                               : none;
  if (fault == outage && random.chance(0.2))
    outage_end_ = world_.now() + milliseconds(random.between(500, 6'000));
  ++requests_;
  writes_ += call.method != "GET" && call.method != "HEAD" ? 1 : 0;
  Duration latency = milliseconds(random.between(1, 20)) + conditions_.delay;
  if (call.method == "DELETE") latency += conditions_.deletion_delay;
  const bool is_disturbed =
      fault != none || world_.now() < outage_end_ || conditions_.delay > Duration::zero();
  const auto note_delay = [&](Duration delay) {
    if (is_disturbed && call.method != "DELETE")
      slow_until_ = std::max(slow_until_, world_.now() + delay);
  };
  note_delay(latency);
  const bool has_arrived = co_await clock.sleep_for(latency);
  if (!has_arrived || fault == dropped_request || world_.now() < outage_end_)
    co_return broken_transfer();
  if (fault == server_error) {
    const bool is_completion = call.method == "POST" && call.url.contains("uploadId=");
    co_return s3_error(is_completion ? 200 : 503, "SlowDown");
  }
  HttpReply reply = respond(call);
  logging::log(logging::Level::trace, "bucket: {} {}: {}", call.method,
               std::string_view(call.url).substr(store_origin.size()), reply.status);
  const milliseconds delay(fault == stall ? random.between(500, 16'000) : random.between(1, 20));
  note_delay(delay);
  const bool has_returned = co_await clock.sleep_for(delay);
  if (!has_returned || fault == lost_response || delay >= call.stall_timeout)
    co_return broken_transfer();
  // XML is left intact, because only the transport protects it.
  const bool is_object = call.method == "GET" && !call.url.contains('?') && reply.status / 100 == 2;
  if (!is_object || reply.body.empty()) co_return reply;
  if (fault == flipped_bit)
    reply.body[random.below(reply.body.size())] ^= static_cast<std::byte>(1U << random.below(8));
  if (fault == short_body) reply.body.resize(random.below(reply.body.size()));
  co_return reply;
}

HttpReply SimBucket::respond(const runtime::HttpCall& call) {
  const security::AwsRequest request = parse_request(call);
  if (!is_authentic(request, call.body)) {
    ++invalid_requests_;
    return s3_error(403, "SignatureDoesNotMatch");
  }
  const std::string key =
      request.path.substr(std::min(bucket_path.size() + 1, request.path.size()));
  if (request.method == "PUT" || request.method == "POST") conditions_.hidden.erase(key);
  if (request.query.contains("list-type")) return list(request);
  if (!request.query.empty()) return respond_for_multipart(request, key, call.body);
  if (request.method == "GET") return download(request, key);
  if (request.headers.contains("if-none-match")) {
    if (objects_.contains(key)) return s3_error(412, "PreconditionFailed");
    created_[key] = world_.now();
  }
  if (request.method == "PUT") objects_[key] = to_bytes(call.body);
  if (request.method == "DELETE") objects_.erase(key);
  if (on_change_) on_change_(key);
  return {.status = request.method == "PUT" ? 200 : 204};
}

HttpReply SimBucket::respond_for_multipart(const security::AwsRequest& request,
                                           const std::string& key, BytesView body) {
  if (request.method == "GET") {
    std::string listed;
    for (const auto& [id, upload] : uploads_) {
      if (!upload.key.starts_with(request.query.at("prefix"))) continue;
      listed +=
          fmt::format("<Upload><Key>{}</Key><UploadId>{}</UploadId></Upload>", upload.key, id);
    }
    return {.status = 200, .body = to_bytes(fmt::format("<List>{}</List>", listed))};
  }
  if (request.query.contains("uploads")) {
    const std::string id = fmt::to_string(++started_uploads_);
    uploads_[id] = {key};
    return {.status = 200, .body = to_bytes(fmt::format("<New><UploadId>{}</UploadId></New>", id))};
  }
  const auto found = uploads_.find(request.query.at("uploadId"));
  if (found == uploads_.end()) return s3_error(404, "NoSuchUpload");
  if (request.method == "PUT") {
    found->second.parts[std::stoi(request.query.at("partNumber"))] = to_bytes(body);
    return {.status = 200, .headers = {{"etag", "\"part\""}}};
  }
  if (request.method == "POST") {
    Bytes& whole = objects_[key] = Bytes();
    for (const auto& [number, part] : found->second.parts) append(whole, part);
  }
  uploads_.erase(found);
  return {.status = 200, .body = to_bytes("<Done/>")};
}

/// ListObjectsV2. A continuation token is the last key that its page covers.
HttpReply SimBucket::list(const security::AwsRequest& request) const {
  if (conditions_.denies_listing) return s3_error(403, "AccessDenied");
  const auto parameter = [&request](const std::string& name) {
    const auto found = request.query.find(name);
    return found == request.query.end() ? std::string() : found->second;
  };
  const std::string prefix = parameter("prefix"), delimiter = parameter("delimiter");
  const std::size_t page_size = conditions_.page_size;
  std::size_t room =
      std::min(text::number<std::size_t>(parameter("max-keys")).value_or(page_size), page_size);
  std::string last = std::max(parameter("continuation-token"), parameter("start-after"));
  std::string entries, common;
  auto object = objects_.upper_bound(last);
  for (; object != objects_.end(); ++object) {
    const std::string& key = object->first;
    if (!key.starts_with(prefix) || conditions_.hidden.contains(key)) continue;
    const bool is_covered = !common.empty() && key.starts_with(common);
    if (!is_covered && room-- == 0) break;
    last = key;
    if (is_covered) continue;
    const std::size_t end = delimiter.empty() ? key.npos : key.find(delimiter, prefix.size());
    if (end == key.npos) {
      entries += fmt::format("<Contents><Key>{}</Key><Size>{}</Size>{}</Contents>", key,
                             object->second.size(), last_modified(key));
    } else {
      common = key.substr(0, end + delimiter.size());
      entries += fmt::format("<CommonPrefixes><Prefix>{}</Prefix></CommonPrefixes>", common);
    }
  }
  const bool is_truncated = object != objects_.end();
  if (is_truncated)
    entries += fmt::format("<NextContinuationToken>{}</NextContinuationToken>", last);
  return {.status = 200,
          .body = to_bytes(
              fmt::format("<ListBucketResult><Prefix>{}</Prefix><IsTruncated>{}</IsTruncated>{}"
                          "</ListBucketResult>",
                          prefix, is_truncated, entries))};
}

std::string SimBucket::last_modified(const std::string& key) const {
  const auto created = created_.find(key);
  if (created == created_.end()) return "";
  using namespace std::chrono;
  const auto time = sys_days(2027y / 1 / 1) + floor<seconds>(created->second.time_since_epoch());
  return fmt::format("<LastModified>{:%FT%T}Z</LastModified>",
                     fmt::gmtime(system_clock::to_time_t(time)));
}

HttpReply SimBucket::download(const security::AwsRequest& request, const std::string& key) {
  const auto found = objects_.find(key);
  if (found == objects_.end() || conditions_.hidden.contains(key))
    return conditions_.denies_listing ? s3_error(403, "AccessDenied") : s3_error(404, "NoSuchKey");
  const Bytes& object = found->second;
  const auto range = request.headers.find("range");
  if (range == request.headers.end()) return {.status = 200, .body = object};
  const auto ends = text::split(std::string_view(range->second).substr(sizeof "bytes"), '-');
  const std::size_t first = text::number<std::size_t>(ends[0]).value_or(0);
  if (first >= object.size()) return s3_error(416, "InvalidRange");
  const std::size_t last =
      std::min(text::number<std::size_t>(ends[1]).value_or(0), object.size() - 1);
  downloads_ += last > first ? 1 : 0;
  return {.status = 206,
          .headers = {{"content-range", fmt::format("bytes {}-{}/{}", first, last, object.size())}},
          .body = to_bytes(BytesView(object).subspan(first, last - first + 1))};
}

}  // namespace cairn::simulation
