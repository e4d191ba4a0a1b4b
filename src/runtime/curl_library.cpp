// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>

#include <fmt/format.h>
#include <unistd.h>

#include <cairn/runtime/curl_library.hpp>
#include <cairn/runtime/symbols.hpp>

namespace cairn::runtime {
namespace {

Result<Curl> open_curl() {
  void* const handle = ::dlopen(curl_file, RTLD_NOW | RTLD_LOCAL);
  if (handle == nullptr) {
    return invalid(fmt::format("HTTP needs {}; install libcurl4 or libcurl", curl_file));
  }
  Symbols symbols(handle);
  Curl found{};
  symbols.find("curl_global_init", found.global_init);
  symbols.find("curl_easy_init", found.easy_init);
  symbols.find("curl_easy_setopt", found.easy_setopt);
  symbols.find("curl_easy_getinfo", found.easy_getinfo);
  symbols.find("curl_easy_strerror", found.easy_strerror);
  symbols.find("curl_easy_cleanup", found.easy_cleanup);
  symbols.find("curl_multi_init", found.multi_init);
  symbols.find("curl_multi_add_handle", found.multi_add_handle);
  symbols.find("curl_multi_perform", found.multi_perform);
  symbols.find("curl_multi_setopt", found.multi_setopt);
  symbols.find("curl_multi_socket_action", found.multi_socket_action);
  symbols.find("curl_multi_info_read", found.multi_info_read);
  symbols.find("curl_multi_remove_handle", found.multi_remove_handle);
  symbols.find("curl_multi_cleanup", found.multi_cleanup);
  symbols.find("curl_slist_append", found.slist_append);
  symbols.find("curl_slist_free_all", found.slist_free_all);
  if (symbols.missing() == nullptr && found.global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK)
    return found;
  return invalid(fmt::format("{} cannot be initialized", curl_file));
}

}  // namespace

const Result<Curl>& loaded_curl() {
  static const auto loaded = open_curl();
  return loaded;
}

/// The libcurl of the portable archive names a CA file that does not exist.
CURL* new_curl_handle() {
  CURL* const handle = curl().easy_init();
  const char* const chosen = std::getenv("SSL_CERT_FILE");
  char* usual = nullptr;
  if (handle != nullptr && chosen != nullptr &&
      curl().easy_getinfo(handle, CURLINFO_CAINFO, &usual) == CURLE_OK && usual != nullptr &&
      ::access(usual, R_OK) != 0) {
    curl().easy_setopt(handle, CURLOPT_CAINFO, chosen);
  }
  return handle;
}

}  // namespace cairn::runtime
