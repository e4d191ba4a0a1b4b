// SPDX-License-Identifier: Apache-2.0
#include "text_file.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text_encoding.hpp>

namespace cairn::cli {

runtime::Task<Result<std::string>> read_text_file(Session& session, std::string path) {
  const auto bytes = co_await runtime::read_file(session.disk, path);
  if (!bytes) {
    co_return invalid(fmt::format("cannot read {}: {}", path, bytes.error().why));
  }
  auto text = decode_text(as_text(*bytes));
  if (!text) co_return invalid(fmt::format("cannot read {}: {}", path, text.error().message()));
  const std::size_t at = find_not_utf8(*text);
  if (at == std::string::npos) co_return *std::move(text);
  const auto line =
      std::count(text->begin(), text->begin() + static_cast<std::ptrdiff_t>(at), '\n');
  co_return invalid(fmt::format("{}:{}: byte 0x{:02x} is not valid UTF-8: save the file as UTF-8",
                                path, line + 1, static_cast<std::uint8_t>((*text)[at])));
}

}  // namespace cairn::cli
