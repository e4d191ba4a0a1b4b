// SPDX-License-Identifier: Apache-2.0
#include "gss.hpp"

#include <dlfcn.h>
#include <fmt/format.h>
#include <krb5.h>
#include <sys/mman.h>

#include <cairn/runtime/symbols.hpp>

namespace cairn::transport::gss {
namespace {

constexpr const char* library_file = "libgssapi_krb5.so.2";

gss_OID identifier(runtime::Symbols& symbols, const char* name) {
  const gss_OID* variable = nullptr;
  symbols.find(name, variable);
  return variable == nullptr ? nullptr : *variable;
}

/// GSS-API does not expose the default realm, so this calls the underlying krb5 library.
std::string default_realm(runtime::Symbols& symbols) {
  decltype(&krb5_init_context) init_context = nullptr;
  decltype(&krb5_get_default_realm) get_realm = nullptr;
  decltype(&krb5_free_default_realm) free_realm = nullptr;
  decltype(&krb5_free_context) free_context = nullptr;
  symbols.find("krb5_init_context", init_context);
  symbols.find("krb5_get_default_realm", get_realm);
  symbols.find("krb5_free_default_realm", free_realm);
  symbols.find("krb5_free_context", free_context);
  krb5_context context = nullptr;
  if (!init_context || !get_realm || !free_realm || !free_context) return "";
  if (init_context(&context) != 0) return "";
  char* name = nullptr;
  std::string realm;
  if (get_realm(context, &name) == 0) {
    realm = name;
    free_realm(context, name);
  }
  free_context(context);
  return realm;
}

Result<Library> open_library() {
  void* const handle = ::dlopen(library_file, RTLD_NOW | RTLD_LOCAL);
  if (handle == nullptr) {
    return invalid(fmt::format(
        "GSSAPI needs {} of MIT Kerberos; install libgssapi-krb5-2 or krb5-libs", library_file));
  }
  runtime::Symbols symbols(handle);
  Library found{};
  symbols.find("gss_accept_sec_context", found.accept_sec_context);
  symbols.find("gss_acquire_cred_from", found.acquire_cred_from);
  symbols.find("gss_delete_sec_context", found.delete_sec_context);
  symbols.find("gss_display_name", found.display_name);
  symbols.find("gss_display_status", found.display_status);
  symbols.find("gss_import_name", found.import_name);
  symbols.find("gss_init_sec_context", found.init_sec_context);
  symbols.find("gss_release_buffer", found.release_buffer);
  symbols.find("gss_release_cred", found.release_cred);
  symbols.find("gss_release_name", found.release_name);
  symbols.find("gss_unwrap", found.unwrap);
  symbols.find("gss_wrap", found.wrap);
  found.kerberos = identifier(symbols, "gss_mech_krb5");
  found.principal_name = identifier(symbols, "GSS_KRB5_NT_PRINCIPAL_NAME");
  found.service_name = identifier(symbols, "GSS_C_NT_HOSTBASED_SERVICE");
  found.default_realm = default_realm(symbols);
  if (symbols.missing() == nullptr) return found;
  return invalid(fmt::format("{} is too old: it lacks {}", library_file, symbols.missing()));
}

}  // namespace

const Result<Library>& load() {
  static const auto loaded = open_library();
  return loaded;
}

const std::string& replay_cache() {
  static const std::string name = [] {
    const int file = ::memfd_create("kerberos-replay-cache", MFD_CLOEXEC);
    return file < 0 ? std::string() : fmt::format("file2:/proc/self/fd/{}", file);
  }();
  return name;
}

/// Prefers the mechanism's status text, which is more specific than that of GSS-API.
std::string Status::text() const {
  OM_uint32 ignored = 0, more = 0;
  Buffer words;
  library().display_status(&ignored, minor != 0 ? minor : major,
                           minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, GSS_C_NO_OID, &more,
                           &words.handle);
  return std::string(as_text(view(words)));
}

void release(gss_buffer_desc& buffer) {
  OM_uint32 ignored = 0;
  library().release_buffer(&ignored, &buffer);
}
void release(gss_name_t& name) {
  OM_uint32 ignored = 0;
  if (name != GSS_C_NO_NAME) library().release_name(&ignored, &name);
}
void release(gss_cred_id_t& credential) {
  OM_uint32 ignored = 0;
  if (credential != GSS_C_NO_CREDENTIAL) library().release_cred(&ignored, &credential);
}
void release(gss_ctx_id_t& context) {
  OM_uint32 ignored = 0;
  if (context != GSS_C_NO_CONTEXT) library().delete_sec_context(&ignored, &context, nullptr);
}

Status import(const std::string& text, gss_OID type, Name& into) {
  Status status;
  gss_buffer_desc buffer = input_buffer(as_bytes(text));
  status.major = library().import_name(&status.minor, &buffer, type, &into.handle);
  return status;
}

Status acquire(const std::string& principal, gss_cred_usage_t usage,
               std::vector<gss_key_value_element_desc> store, Credential& into) {
  Name name;
  Status status;
  if (!principal.empty()) status = import(principal, library().principal_name, name);
  if (status.failed()) return status;
  const gss_key_value_set_desc where{static_cast<OM_uint32>(store.size()), store.data()};
  gss_OID_set_desc kerberos_alone{1, library().kerberos};
  status.major = library().acquire_cred_from(
      &status.minor, name.handle, GSS_C_INDEFINITE, &kerberos_alone, usage,
      store.empty() ? nullptr : &where, &into.handle, nullptr, nullptr);
  return status;
}

}  // namespace cairn::transport::gss
