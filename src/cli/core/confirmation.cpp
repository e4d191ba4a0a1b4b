// SPDX-License-Identifier: Apache-2.0
#include "confirmation.hpp"

#include <fmt/format.h>

#include <cairn/base/text.hpp>

namespace cairn::cli {

runtime::Task<bool> confirm_deletion(Session& session, std::string what) {
  if (!session.input.is_terminal()) co_return true;
  fmt::print(stderr, "This cannot be undone. Delete {}? [y/N] ", what);
  Bytes line(1024);
  const auto read = co_await session.input.read_some(line);
  const std::string reply =
      text::lower(text::trim(as_text(BytesView(line).first(read.value_or(0)))));
  co_return (reply == "y" || reply == "yes");
}

}  // namespace cairn::cli
