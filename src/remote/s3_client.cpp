// SPDX-License-Identifier: Apache-2.0
#include "s3_client.hpp"

#include <cairn/base/mutant.hpp>

#include "stores.hpp"

namespace cairn::remote {

S3Client::S3Client(const config::S3Location& location, const RemoteSeams& seams)
    : shard_(seams.shard),
      http_(seams.http),
      credentials_(location, seams),
      bucket_(location.bucket),
      setting_names_(seams.setting_names) {
  std::string endpoint = location.endpoint;
  for (const char* name : {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}) {
    if (endpoint.empty()) endpoint = credentials_.variable(name);
  }
  // A wildcard certificate does not cover a bucket name with dots.
  is_path_style_ = location.path_style.value_or(!endpoint.empty() || bucket_.contains('.'));
  if (endpoint.empty()) endpoint = tiering::aws_endpoint("s3", credentials_.region());
  endpoint_ = security::Url::parse(endpoint);
  if (endpoint_ && endpoint_->scheme == security::Url::Scheme::file)
    endpoint_ = std::unexpected("the URL must begin with https:// or http://");
  while (endpoint_ && endpoint_->path.ends_with('/')) endpoint_->path.pop_back();
}

runtime::Task<Result<runtime::HttpReply>> S3Client::send(const S3Call& call) {
  constexpr int attempts = 4;
  if (!endpoint_) co_return store_failure("the endpoint is not valid: " + endpoint_.error());
  const security::AwsRequest request = request_for(call);
  std::chrono::milliseconds longest_pause(200);
  for (int number = 1;; ++number, longest_pause *= 3) {
    Attempt made = co_await attempt(call, request);
    if (!made.may_pass || number == attempts) co_return std::move(made.reply);
    const std::chrono::milliseconds pause(shard_.random().between(0, longest_pause.count()));
    if (!co_await shard_.clock().sleep_for(pause)) co_return was_cancelled();
  }
}

security::AwsRequest S3Client::request_for(const S3Call& call) const {
  security::AwsRequest request{
      .method = call.method, .path = endpoint_->path, .query = call.query, .headers = call.headers};
  if (is_path_style_) request.path += "/" + bucket_;
  if (!is_path_style_ || !call.key.empty()) request.path += "/" + call.key;
  request.headers["host"] =
      is_path_style_ ? endpoint_->authority : fmt::format("{}.{}", bucket_, endpoint_->authority);
  // The HTTP client would add it unsigned, which some versions of Ceph reject.
  if (call.method == "PUT" || call.method == "POST")
    request.headers.try_emplace("content-type", "application/octet-stream");
  std::string md5 = call.body.empty() ? "" : security::md5_base64(call.body);
  const bool is_protected = endpoint_->scheme == security::Url::Scheme::https && !md5.empty();
  request.headers["x-amz-content-sha256"] =
      is_protected ? "UNSIGNED-PAYLOAD" : security::sha256_hex(call.body);
  if (!md5.empty()) request.headers["content-md5"] = std::move(md5);
  return request;
}

runtime::Task<S3Client::Attempt> S3Client::attempt(const S3Call& call,
                                                   security::AwsRequest request) {
  const Result<FoundCredentials> found = co_await credentials_.current();
  if (!found) co_return Attempt{std::unexpected(found.error())};
  const WallTime now = shard_.clock().wall();
  security::sign_for_s3(request, found->credentials, credentials_.region(), now);
  const bool is_https = endpoint_->scheme == security::Url::Scheme::https;
  const std::string origin =
      fmt::format("{}://{}", is_https ? "https" : "http", request.headers["host"]);
  constexpr std::size_t error_bytes = 64 << 10;  // an error may be longer than a short range
  const runtime::HttpCall sent{.method = call.method,
                               .url = origin + request.target(),
                               .headers = request.headers,
                               .body = call.body,
                               .max_response_bytes = std::max(call.max_response_bytes, error_bytes),
                               .stall_timeout = call.stall_timeout,
                               .ca_file = credentials_.ca_file(),
                               .bypasses_proxy = config::is_loopback(endpoint_->host),
                               .timeout = call.timeout};
  Result<runtime::HttpReply> reply = co_await http_.send(sent);
  if (co_await runtime::cancelled()) co_return Attempt{was_cancelled()};
  if (reply) {
    co_return judge(*std::move(reply), {call.method, bucket_, credentials_.region(), found->source,
                                        now, tiering::s3_permission(request)});
  }
  const bool may_pass = reply.error().code == ErrorCode::network_exception;
  const std::string suspects = may_pass
                                   ? "the endpoint, the network and the store"
                                   : fmt::format("the endpoint and {}", setting_names_.ca_file);
  co_return Attempt{store_failure(fmt::format("the request to {} failed: {}; check {}", origin,
                                              reply.error().message(), suspects)),
                    may_pass};
}

S3Client::Attempt S3Client::judge(runtime::HttpReply reply, const tiering::S3Request& request) {
  constexpr int not_found = 404, precondition_failed = 412, range_not_satisfiable = 416;
  const bool may_hide_error = request.method == "POST" && !MUTANT("U9");
  if (reply.status / 100 == 2 && !may_hide_error) return {std::move(reply)};
  std::optional<tiering::S3Failure> failure = tiering::s3_failure(reply.status, reply.body);
  if (!failure) return {std::move(reply)};
  if (failure->status == range_not_satisfiable) return {wrong_object_size()};
  if (failure->status == precondition_failed) return {existing_object()};
  const bool lacks_object = failure->code == "NoSuchKey" || failure->code == "NoSuchUpload" ||
                            (failure->code.empty() && request.method != "PUT");
  if (failure->status == not_found && lacks_object) return {missing_object()};
  if (failure->region.empty()) failure->region = reply.header("x-amz-bucket-region");
  failure->server_time = tiering::parse_http_date(reply.header("date"));
  if (failure->concerns_credentials()) credentials_.distrust();
  Error error = store_failure(tiering::explain(*failure, request, setting_names_.url)).error();
  const bool may_pass = failure->is_transient() || failure->code == "ExpiredToken";
  if (!may_pass && !failure->concerns_credentials()) error.cause = Cause::refused;
  return {std::unexpected(std::move(error)), may_pass};
}

}  // namespace cairn::remote
