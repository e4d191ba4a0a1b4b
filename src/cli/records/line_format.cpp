// SPDX-License-Identifier: Apache-2.0
#include "line_format.hpp"

namespace cairn::cli {

namespace {

/// What stands before the separator, which leaves the line with it; nothing if there is none.
std::optional<std::string_view> take_part(std::string_view& line, const std::string& separator) {
  const auto at = separator.empty() ? std::string_view::npos : line.find(separator);
  if (at == std::string_view::npos) return std::nullopt;
  const auto part = line.substr(0, at);
  line.remove_prefix(at + separator.size());
  return part;
}

}  // namespace

record::Header read_header(std::string_view text) {
  const auto equals = text.find('=');
  record::Header header{text.substr(0, equals), std::nullopt};
  if (equals != std::string_view::npos) header.value = as_bytes(text.substr(equals + 1));
  return header;
}

bool LineFormat::read(std::string_view line, client::ProducerRecord& record,
                      std::vector<record::Header>& headers) const {
  const auto before = take_part(line, header_separator);
  auto own = before.value_or("");
  while (!own.empty()) {
    const auto comma = own.find(',');
    headers.push_back(read_header(own.substr(0, comma)));
    own = comma == std::string_view::npos ? "" : own.substr(comma + 1);
  }
  const auto key = take_part(line, key_separator);
  if (key) record.key = as_bytes(*key);
  record.value = std::nullopt;
  if (!line.empty() || !empty_is_null) record.value = as_bytes(line);
  return (before || header_separator.empty()) && (key || key_separator.empty());
}

}  // namespace cairn::cli
