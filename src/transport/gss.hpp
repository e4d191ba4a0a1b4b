// SPDX-License-Identifier: Apache-2.0
// The functions of MIT's GSS-API library, looked up at run time, and an owner for each kind of its
// objects. The library stays loaded once it is. Used by kerberos.cpp alone.
#pragma once

#include <string>
#include <vector>

#include <gssapi/gssapi_ext.h>

#include <cairn/base/bytes.hpp>
#include <cairn/base/result.hpp>

namespace cairn::transport::gss {

struct Library {
  decltype(&gss_accept_sec_context) accept_sec_context;
  decltype(&gss_acquire_cred_from) acquire_cred_from;
  decltype(&gss_delete_sec_context) delete_sec_context;
  decltype(&gss_display_name) display_name;
  decltype(&gss_display_status) display_status;
  decltype(&gss_import_name) import_name;
  decltype(&gss_init_sec_context) init_sec_context;
  decltype(&gss_release_buffer) release_buffer;
  decltype(&gss_release_cred) release_cred;
  decltype(&gss_release_name) release_name;
  decltype(&gss_unwrap) unwrap;
  decltype(&gss_wrap) wrap;
  gss_OID kerberos, principal_name, service_name;
  std::string default_realm;  // empty: krb5.conf names none
};

/// Loads the library. The error names the missing package.
const Result<Library>& load();
/// REQUIRES, here and for everything below: load() has succeeded.
inline const Library& library() { return *load(); }

/// The name of a replay cache in this process's memory, where Java keeps its own too. The library's
/// default is a file in /var/tmp, which may be read-only. Empty if none is available.
const std::string& replay_cache();

struct Status {
  OM_uint32 major = GSS_S_COMPLETE, minor = 0;

  bool failed() const { return GSS_ERROR(major) != 0; }
  std::string text() const;
};

void release(gss_buffer_desc& buffer);
void release(gss_name_t& name);
void release(gss_cred_id_t& credential);
void release(gss_ctx_id_t& context);

template <class Handle>
struct Owned {
  Owned() = default;
  Owned(const Owned&) = delete;
  Owned& operator=(const Owned&) = delete;
  ~Owned() { release(handle); }

  Handle handle{};
};
using Buffer = Owned<gss_buffer_desc>;
using Name = Owned<gss_name_t>;
using Credential = Owned<gss_cred_id_t>;
using Context = Owned<gss_ctx_id_t>;

/// Wraps bytes as an input buffer for the library, without copying them.
inline gss_buffer_desc input_buffer(BytesView bytes) {
  return {bytes.size(), const_cast<std::byte*>(bytes.data())};
}
inline BytesView view(const Buffer& buffer) {
  return {static_cast<const std::byte*>(buffer.handle.value), buffer.handle.length};
}

Status import(const std::string& text, gss_OID type, Name& into);
/// `principal` may be empty; `store` names keytabs and caches by MIT's keys.
Status acquire(const std::string& principal, gss_cred_usage_t usage,
               std::vector<gss_key_value_element_desc> store, Credential& into);

}  // namespace cairn::transport::gss
