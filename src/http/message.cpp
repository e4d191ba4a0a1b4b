// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/text.hpp>
#include <cairn/http/message.hpp>

namespace cairn::http {
namespace {

Result<std::string> percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      out += text[at] == '+' ? ' ' : text[at];
      continue;
    }
    const std::string_view digits = text.substr(at + 1, 2);
    const auto byte = text::number<unsigned char>(digits, 16);
    if (!byte || digits.size() != 2)
      return invalid("the query has a % that is not followed by two hexadecimal digits");
    out += static_cast<char>(*byte);
    at += 2;
  }
  return out;
}

}  // namespace

std::string_view Request::header(std::string_view name) const {
  const auto found = std::ranges::find(headers, name, &Fields::value_type::first);
  return found == headers.end() ? std::string_view() : found->second;
}

Result<Fields> parse_query(std::string_view query) {
  Fields parameters;
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    if (pair.empty()) continue;
    const std::size_t equals = std::min(pair.find('='), pair.size());
    TRY(std::string name, percent_decoded(pair.substr(0, equals)));
    TRY(std::string value, percent_decoded(pair.substr(std::min(equals + 1, pair.size()))));
    parameters.emplace_back(std::move(name), std::move(value));
  }
  return parameters;
}

}  // namespace cairn::http
