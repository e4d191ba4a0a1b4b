// SPDX-License-Identifier: Apache-2.0
// Signature Version 4, which authenticates requests to S3. libcurl's own signing is not used,
// because it encodes and sorts some queries differently from S3. Pure: the time is an argument.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/bytes.hpp>
#include <cairn/base/time.hpp>
#include <cairn/security/secret.hpp>

namespace cairn::security {

struct AwsCredentials {
  std::string access_key_id;
  Secret secret_access_key;
  Secret session_token = {};
  std::optional<WallTime> expiry = {};
};

struct AwsRequest {
  std::string method;
  std::string path;                               // not encoded
  std::map<std::string, std::string> query = {};  // not encoded
  /// Names in lower case. It includes host and x-amz-content-sha256. All are signed.
  std::map<std::string, std::string> headers = {};

  /// The encoded path and query, for the URL.
  std::string target() const;
};

/// Adds the headers x-amz-date, x-amz-security-token and authorization.
void sign_for_s3(AwsRequest& request, const AwsCredentials& credentials, std::string_view region,
                 WallTime now);

/// The values of the headers x-amz-content-sha256 and content-md5. The latter is empty if OpenSSL
/// has no MD5.
std::string sha256_hex(BytesView content);
std::string md5_base64(BytesView content);

}  // namespace cairn::security
