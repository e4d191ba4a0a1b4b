// SPDX-License-Identifier: Apache-2.0
#include "http_transfer.hpp"

#include <fmt/format.h>

#include <cairn/config/server_config.hpp>
#include <cairn/runtime/curl_library.hpp>

namespace cairn::transport {
namespace {

using runtime::curl;
using runtime::curl_file;
using runtime::loaded_curl;

constexpr std::size_t max_provider_response_bytes = 1 << 20;
constexpr long most_redirects = 5;

std::size_t take_body(char* bytes, std::size_t, std::size_t size, void* to) {
  std::string& body = *static_cast<std::string*>(to);
  if (body.size() + size > max_provider_response_bytes) return 0;
  body.append(bytes, size);
  return size;
}

}  // namespace

Result<> HttpTransfer::load_library() {
  if (loaded_curl()) return {};
  return std::unexpected(loaded_curl().error());
}

template <class Value>
void HttpTransfer::set(CURLoption option, Value value) {
  const CURLcode code = curl().easy_setopt(easy_, option, value);
  if (refused_ == CURLE_OK) refused_ = code;
}

void HttpTransfer::set_pem(CURLoption option, const std::string& pem) {
  curl_blob blob{const_cast<char*>(pem.data()), pem.size(), CURL_BLOB_COPY};
  if (!pem.empty()) set(option, &blob);
}

HttpTransfer::HttpTransfer(const security::ProviderEndpoint& endpoint,
                           const security::ExportedTls& tls,
                           const std::optional<security::TokenRequest>& request)
    : multi_(curl().multi_init()), easy_(runtime::new_curl_handle()) {
  set(CURLOPT_URL, endpoint.url.text.c_str());
  set(CURLOPT_USERAGENT, "cairn");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_ERRORBUFFER, error_.data());
  set(CURLOPT_WRITEFUNCTION, take_body);
  set(CURLOPT_WRITEDATA, &body_);
  set(CURLOPT_FOLLOWLOCATION, 1L);
  set(CURLOPT_MAXREDIRS, most_redirects);
  set(CURLOPT_POSTREDIR, long{CURL_REDIR_POST_301 | CURL_REDIR_POST_302});
  const bool is_https = endpoint.url.scheme == security::Url::Scheme::https;
  set(CURLOPT_REDIR_PROTOCOLS_STR, is_https ? "https" : "http,https");
  if (config::is_loopback(endpoint.url.host)) set(CURLOPT_PROXY, "");  // as in Java
  // A name lookup that hangs must not block the shard when the transfer is aborted.
  curl().easy_setopt(easy_, CURLOPT_QUICK_EXIT, 1L);
  protect(tls, endpoint.tls.checks_host);
  headers_ = curl().slist_append(headers_, "Accept: application/json");
  if (request) {  // the library keeps this header from other hosts that a redirect names
    headers_ =
        curl().slist_append(headers_, ("Authorization: " + request->authorization.value).c_str());
    set(CURLOPT_COPYPOSTFIELDS, request->form.c_str());
  }
  set(CURLOPT_HTTPHEADER, headers_);
  curl().multi_add_handle(multi_, easy_);
}

void HttpTransfer::protect(const security::ExportedTls& tls, bool checks_host) {
  const long least = tls.allows_tls_1_2 ? CURL_SSLVERSION_TLSv1_2 : CURL_SSLVERSION_TLSv1_3;
  const long most = tls.allows_tls_1_3 ? CURL_SSLVERSION_MAX_TLSv1_3 : CURL_SSLVERSION_MAX_TLSv1_2;
  set(CURLOPT_SSLVERSION, least | most);
  if (!tls.suites_1_2.empty()) set(CURLOPT_SSL_CIPHER_LIST, tls.suites_1_2.c_str());
  if (!tls.suites_1_3.empty()) set(CURLOPT_TLS13_CIPHERS, tls.suites_1_3.c_str());
  if (!checks_host) set(CURLOPT_SSL_VERIFYHOST, 0L);
  set_pem(CURLOPT_SSLCERT_BLOB, tls.certificates);
  set_pem(CURLOPT_SSLKEY_BLOB, tls.key.value);
  set_pem(CURLOPT_CAINFO_BLOB, tls.trusted);
  if (tls.trusted.empty()) return;
  set(CURLOPT_CAINFO,
      static_cast<const char*>(nullptr));  // a trust store replaces the system's CAs
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
}

HttpTransfer::~HttpTransfer() {
  curl().multi_remove_handle(multi_, easy_);
  curl().easy_cleanup(easy_);
  curl().multi_cleanup(multi_);
  curl().slist_free_all(headers_);
}

std::optional<Result<ProviderAnswer>> HttpTransfer::poll() {
  if (refused_ != CURLE_OK) {
    return invalid(fmt::format("{} does not support a setting ({}); 7.85 or later is needed",
                               curl_file, curl().easy_strerror(refused_)));
  }
  int running = 0, queued = 0;
  curl().multi_perform(multi_, &running);
  const CURLMsg* ended = curl().multi_info_read(multi_, &queued);
  if (ended == nullptr) return std::nullopt;
  const CURLcode code = ended->data.result;
  if (code == CURLE_WRITE_ERROR) return invalid("the response is larger than 1 MiB");
  // The detailed text of this failure has the elapsed time in it, and would be logged at each
  // retry.
  if (code == CURLE_COULDNT_CONNECT) return invalid("the connection failed");
  if (code != CURLE_OK) {
    return invalid(error_[0] != '\0' ? error_.c_str() : curl().easy_strerror(code));
  }
  long status = 0;
  curl().easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
  return ProviderAnswer{static_cast<unsigned>(status), std::move(body_)};
}

}  // namespace cairn::transport
