// SPDX-License-Identifier: Apache-2.0
#include "line_reader.hpp"

#include <fmt/format.h>

namespace cairn::cli::kafka {

Result<LineReader> LineReader::make(const Properties& properties) {
  LineReader reader;
  const auto text = [&](std::string_view key, std::string& into) {
    const auto found = properties.find(key);
    if (found != properties.end()) into = found->second;
  };
  const auto flag = [&](std::string_view key, bool& into) {
    const auto found = properties.find(key);
    if (found != properties.end()) into = is_true(found->second);
  };
  flag("parse.key", reader.keys_);
  flag("parse.headers", reader.headers_);
  flag("ignore.error", reader.ignores_errors_);
  text("key.separator", reader.key_separator_);
  text("headers.delimiter", reader.headers_delimiter_);
  text("headers.separator", reader.headers_separator_);
  text("headers.key.separator", reader.headers_key_separator_);
  if (properties.contains("null.marker")) text("null.marker", reader.null_marker_.emplace());
  const std::pair<std::string_view, std::string_view> separators[] = {
      {"headers.delimiter", reader.headers_delimiter_},
      {"headers.separator", reader.headers_separator_},
      {"headers.key.separator", reader.headers_key_separator_},
      {"key.separator", reader.key_separator_},
  };
  for (const auto& [name, value] : separators) {
    if (value.empty()) return invalid(fmt::format("{} may not be empty", name));
    if (reader.is_null(value)) {
      return invalid(fmt::format("null.marker and {} may not be equal", name));
    }
  }
  for (int first = 0; first < 3; first++) {
    for (int second = first + 1; second < 3; second++) {
      if (separators[first].second != separators[second].second) continue;
      return invalid(fmt::format("{} and {} may not be equal", separators[first].first,
                                 separators[second].first));
    }
  }
  return reader;
}

record::OptionalBytes LineReader::bytes_of(std::string_view text) const {
  return is_null(text) ? std::nullopt : record::OptionalBytes(as_bytes(text));
}

Result<> LineReader::read(std::string_view line, std::uint64_t number,
                          client::ProducerRecord& record,
                          std::vector<record::Header>& headers) const {
  std::string_view rest = line;
  const auto take = [&](const std::string& separator) -> std::optional<std::string_view> {
    const auto at = rest.find(separator);
    if (at == std::string_view::npos) return std::nullopt;
    const auto part = rest.substr(0, at);
    rest.remove_prefix(at + separator.size());
    return part;
  };
  const auto lacks = [&](const char* what) {
    return invalid(fmt::format("No {} found on line number {}: '{}'", what, number, line));
  };
  if (headers_) {
    const auto part = take(headers_delimiter_);
    if (!part && !ignores_errors_) return lacks("headers delimiter");
    if (part && !is_null(*part)) {
      TRY(read_headers(*part, number, headers));
    }
  }
  if (keys_) {
    const auto part = take(key_separator_);
    if (!part && !ignores_errors_) return lacks("key separator");
    if (part) record.key = bytes_of(*part);
  }
  record.value = bytes_of(rest);
  return {};
}

Result<> LineReader::read_headers(std::string_view text, std::uint64_t number,
                                  std::vector<record::Header>& headers) const {
  while (!text.empty()) {
    const auto end = text.find(headers_separator_);
    const auto pair = text.substr(0, end);
    text = end == std::string_view::npos ? "" : text.substr(end + headers_separator_.size());
    const auto at = pair.find(headers_key_separator_);
    if (at == std::string_view::npos) {
      if (!ignores_errors_) {
        return invalid(fmt::format("No header key separator found in pair '{}' on line number {}",
                                   pair, number));
      }
      headers.push_back({pair, std::nullopt});
      continue;
    }
    const auto key = pair.substr(0, at);
    if (is_null(key)) {
      return invalid(fmt::format(
          "Header keys should not be equal to the null marker '{}' as they can't be null", key));
    }
    headers.push_back({key, bytes_of(pair.substr(at + headers_key_separator_.size()))});
  }
  return {};
}

}  // namespace cairn::cli::kafka
