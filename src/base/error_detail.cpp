// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/error_detail.hpp>

namespace cairn {

/// A zero byte in text from a peer would cut the message short, so it becomes a question mark.
const char* ErrorDetail::copy_of(std::string_view text) {
  char* const copy = new char[text.size() + 1]();
  std::ranges::replace_copy(text, copy, '\0', '?');
  return copy;
}

}  // namespace cairn
