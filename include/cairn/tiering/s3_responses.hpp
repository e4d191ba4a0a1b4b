// SPDX-License-Identifier: Apache-2.0
// What S3 and the services that issue its credentials respond, and what each failure means for the
// operator. The parsers accept any bytes. No message repeats a response's text, because S3 echoes
// parts of the request, which may be secret. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/security/aws_signature.hpp>

namespace cairn::tiering {

struct S3Failure {
  int status = 0;
  std::string code = {};    // such as NoSuchBucket; empty if the body has none
  std::string region = {};  // of the bucket, if the response names it
  std::optional<WallTime> server_time = {};
  bool concerns_kms = false;  // the key of SSE-KMS is denied or unusable

  bool is_transient() const;
  /// New credentials may help.
  bool concerns_credentials() const;
};
/// Nothing if the request succeeded. A POST can fail with status 200.
std::optional<S3Failure> s3_failure(int status, BytesView xml);
/// "Tue, 29 Dec 2026 12:00:00 GMT".
std::optional<WallTime> parse_http_date(std::string_view text);

/// The default endpoint of "s3" or "sts". Its domain depends on the region's AWS partition.
std::string aws_endpoint(std::string_view service, std::string_view region);
/// The IAM action that authorizes a request, such as s3:GetObject.
std::string_view s3_permission(const security::AwsRequest& request);

struct S3Request {
  std::string_view method, bucket, region;
  std::string_view credential_source;  // such as "the environment"
  WallTime time;
  std::string_view permission;  // see s3_permission()
};
/// The cause and the remedy. It is the same for each repetition of a failure.
std::string explain(const S3Failure& failure, const S3Request& request,
                    std::string_view url_setting = config::remote_url_key);

/// One response to ListObjectsV2.
struct S3Listing {
  std::map<std::string, std::uint64_t> sizes = {};  // by key
  std::string next_token = {};                      // empty on the last page
  std::map<std::string, WallTime> times = {};       // the epoch where the response has none
};
/// Keeps the objects directly in `folder`. Nothing if the response is incomplete or no listing,
/// because an empty result would mean that the objects do not exist.
std::optional<S3Listing> parse_listing(BytesView xml, std::string_view folder);

/// The state of a folder at a past time, from the pages of ListObjectVersions.
class S3Versions {
 public:
  struct Version {
    std::string id;
    WallTime time;
    std::optional<std::uint64_t> size;  // nothing for a delete marker
  };

  S3Versions(std::string folder, WallTime time) : folder_(std::move(folder)), time_(time) {}

  /// Sets the markers of the next request in `query`. False if the page is not valid.
  bool add_page(BytesView xml, std::map<std::string, std::string>& query);
  bool is_complete() const { return is_complete_; }
  /// By key.
  const std::map<std::string, Version>& newest() const { return newest_; }

 private:
  std::string folder_;
  WallTime time_;
  std::map<std::string, Version> newest_;
  bool is_complete_ = false;
};

/// The UploadId elements of CreateMultipartUpload, or of ListMultipartUploads for exactly `key`.
std::vector<std::string> upload_ids(BytesView xml, std::string_view key);
/// The body of CompleteMultipartUpload.
std::string completion_xml(const std::vector<std::string>& etags);

/// Of AssumeRoleWithWebIdentity.
Result<security::AwsCredentials> parse_sts_credentials(BytesView xml);
/// Of the container endpoint and of the instance metadata service.
Result<security::AwsCredentials> parse_json_credentials(BytesView json);
/// A profile of ~/.aws/credentials or ~/.aws/config. Nothing if the file lacks it or its keys.
Result<std::optional<security::AwsCredentials>> parse_profile(BytesView file,
                                                              std::string_view profile);
/// Whether the text can be sent in an HTTP header.
bool is_header_value(std::string_view text);

}  // namespace cairn::tiering
