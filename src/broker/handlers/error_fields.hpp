// SPDX-License-Identifier: Apache-2.0
// Puts an Error into the `error_code` and `error_message` fields of a response or of a part of one.
// Pure functions.
#pragma once

#include <cairn/base/result.hpp>

namespace cairn::broker {

void set_error(auto& part, const Error& error) {
  part.error_code = error.code;
  if (*error.message() != '\0') part.error_message = error.message();
}

template <class Response>
Response failure(const Error& error) {
  Response response;
  set_error(response, error);
  return response;
}

}  // namespace cairn::broker
