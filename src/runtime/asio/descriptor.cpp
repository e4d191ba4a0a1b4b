// SPDX-License-Identifier: Apache-2.0
#include "descriptor.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <cairn/base/log.hpp>

namespace cairn::runtime::asio {

void require(bool succeeded, const char* call) {
  if (succeeded) return;
  const int error = errno;
  logging::error("a thread cannot get its event loop: {}: {}{}", call, std::strerror(error),
                 error == EMFILE ? "; raise the limit (ulimit -n)" : "");
  std::_Exit(1);
}

Descriptor required(int number, const char* call) {
  require(number >= 0, call);
  return Descriptor(number);
}

}  // namespace cairn::runtime::asio
