// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/log/backlog.hpp>

namespace cairn::log {

Backlog Backlog::decode(std::string_view text) {
  const std::size_t space = std::min(text.find(' '), text.size());
  const std::int64_t end = text::parse_integer(text.substr(0, space)).value_or(-1);
  const std::int64_t bytes = text::parse_integer(text::trim(text.substr(space))).value_or(-1);
  Backlog backlog;
  backlog.open();
  if (end < 0 || bytes < 0) return backlog;
  backlog.change(Offset(end), bytes);
  backlog.is_saved = true;
  return backlog;
}

std::string Backlog::encode() const { return fmt::format("{} {}\n", end_, tombstone_bytes_); }

void Backlog::change(Offset end, std::int64_t tombstone_bytes) {
  is_saved = is_saved && end == end_ && tombstone_bytes == tombstone_bytes_;
  end_ = end;
  tombstone_bytes_ = tombstone_bytes;
}

}  // namespace cairn::log
