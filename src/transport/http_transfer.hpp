// SPDX-License-Identifier: Apache-2.0
// One HTTP request to an identity provider, made by libcurl: with redirects, proxies and interim
// responses. No call blocks, so a shard can poll it. The library is loaded at the first use.
// Owner: the task that waits for the response; destroying it aborts the transfer.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <curl/curl.h>

#include <cairn/base/result.hpp>
#include <cairn/security/tls.hpp>
#include <cairn/transport/provider.hpp>

namespace cairn::transport {

class HttpTransfer {
 public:
  /// The error names the missing package. Loading takes a few milliseconds.
  static Result<> load_library();

  /// GET, or POST with `request`. REQUIRES: the library is loaded.
  HttpTransfer(const security::ProviderEndpoint& endpoint, const security::ExportedTls& tls,
               const std::optional<security::TokenRequest>& request);
  HttpTransfer(const HttpTransfer&) = delete;
  HttpTransfer& operator=(const HttpTransfer&) = delete;
  ~HttpTransfer();

  /// Does what can be done without waiting. Returns nothing until the transfer has ended.
  std::optional<Result<ProviderAnswer>> poll();

 private:
  template <class Value>
  void set(CURLoption option, Value value);
  void set_pem(CURLoption option, const std::string& pem);
  void protect(const security::ExportedTls& tls, bool checks_host);

  CURLM* multi_;
  CURL* easy_;
  curl_slist* headers_ = nullptr;
  CURLcode refused_ = CURLE_OK;  // by the first option that the library did not accept
  std::string body_;
  std::string error_ = std::string(CURL_ERROR_SIZE, '\0');
};

}  // namespace cairn::transport
