// SPDX-License-Identifier: Apache-2.0
// Sends one request to S3: it signs the request, repeats it after a transient failure, and turns a
// lasting failure into a message with the remedy. Owner: the S3 store.
#pragma once

#include <cairn/security/url.hpp>
#include <cairn/tiering/s3_responses.hpp>

#include "credential_chain.hpp"

namespace cairn::remote {

struct S3Call {
  std::string method, key;  // without a key, the call is for the bucket
  std::map<std::string, std::string> query = {};
  runtime::HttpHeaders headers = {};
  BytesView body = {};
  std::size_t max_response_bytes = std::size_t{1} << 20;
  std::chrono::seconds stall_timeout{15}, timeout{0};  // as in HttpCall
};

class S3Client {
 public:
  S3Client(const config::S3Location& location, const RemoteSeams& seams);

  /// Fails as ObjectStore does. An unknown multipart upload counts as a missing object.
  /// Cause::refused: the store does not allow or support the request.
  runtime::Task<Result<runtime::HttpReply>> send(const S3Call& call);

 private:
  struct Attempt {
    Result<runtime::HttpReply> reply;
    bool may_pass = false;
  };

  security::AwsRequest request_for(const S3Call& call) const;
  runtime::Task<Attempt> attempt(const S3Call& call, security::AwsRequest request);
  Attempt judge(runtime::HttpReply reply, const tiering::S3Request& request);

  runtime::Shard& shard_;
  runtime::HttpClient& http_;
  CredentialChain credentials_;
  std::string bucket_;
  SettingNames setting_names_;
  std::expected<security::Url, std::string> endpoint_;
  bool is_path_style_ = false;
};

}  // namespace cairn::remote
