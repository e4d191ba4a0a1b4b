// SPDX-License-Identifier: Apache-2.0
#include "openssl.hpp"

#include <openssl/err.h>

namespace cairn::security {

BioPtr reading(BytesView bytes) {
  return BioPtr(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

std::string take_openssl_error(std::string_view otherwise) {
  const unsigned long first = ERR_get_error();
  const char* reason = first == 0 ? nullptr : ERR_reason_error_string(first);
  ERR_clear_error();
  return reason == nullptr ? std::string(otherwise) : std::string(reason);
}

}  // namespace cairn::security
