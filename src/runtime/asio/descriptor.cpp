// SPDX-License-Identifier: Apache-2.0
#include "descriptor.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <cairn/base/log.hpp>

namespace cairn::runtime::asio {

Descriptor required(int number, const char* call) {
  if (number >= 0) return Descriptor(number);
  const int error = errno;
  logging::error("a thread cannot get its event loop: {}: {}{}", call, std::strerror(error),
                 error == EMFILE ? "; raise the limit (ulimit -n)" : "");
  std::_Exit(1);
}

}  // namespace cairn::runtime::asio
