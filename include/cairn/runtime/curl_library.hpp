// SPDX-License-Identifier: Apache-2.0
// The functions of libcurl, which is loaded at the first use. Identity providers and remote storage
// need it; other nodes and clients run without it.
#pragma once

#include <curl/curl.h>

#include <cairn/base/result.hpp>

namespace cairn::runtime {

inline constexpr const char* curl_file = "libcurl.so.4";

struct Curl {
  decltype(&curl_global_init) global_init;
  decltype(&curl_easy_init) easy_init;
  decltype(&curl_easy_setopt) easy_setopt;
  decltype(&curl_easy_getinfo) easy_getinfo;
  decltype(&curl_easy_strerror) easy_strerror;
  decltype(&curl_easy_cleanup) easy_cleanup;
  decltype(&curl_multi_init) multi_init;
  decltype(&curl_multi_add_handle) multi_add_handle;
  decltype(&curl_multi_perform) multi_perform;
  decltype(&curl_multi_setopt) multi_setopt;
  decltype(&curl_multi_socket_action) multi_socket_action;
  decltype(&curl_multi_info_read) multi_info_read;
  decltype(&curl_multi_remove_handle) multi_remove_handle;
  decltype(&curl_multi_cleanup) multi_cleanup;
  decltype(&curl_slist_append) slist_append;
  decltype(&curl_slist_free_all) slist_free_all;
};

/// The error names the missing package. The first call takes a few milliseconds.
const Result<Curl>& loaded_curl();
/// REQUIRES: loaded_curl() has succeeded.
inline const Curl& curl() { return *loaded_curl(); }
/// A handle that trusts the machine's CAs, or null. REQUIRES: loaded_curl() has succeeded.
CURL* new_curl_handle();

}  // namespace cairn::runtime
