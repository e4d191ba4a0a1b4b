// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include <cairn/base/text.hpp>
#include <cairn/http/message.hpp>

namespace cairn::http {
namespace {

Result<std::string> form_decoded(std::string_view encoded) {
  std::string spaced(encoded);
  std::ranges::replace(spaced, '+', ' ');
  std::string decoded = text::percent_decoded(spaced);
  // Each valid escape shortens the text by two bytes.
  if (std::cmp_not_equal(spaced.size() - decoded.size(), 2 * std::ranges::count(spaced, '%')))
    return invalid("the query has a % that is not followed by two hexadecimal digits");
  return decoded;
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
    TRY(std::string name, form_decoded(pair.substr(0, equals)));
    TRY(std::string value, form_decoded(pair.substr(std::min(equals + 1, pair.size()))));
    parameters.emplace_back(std::move(name), std::move(value));
  }
  return parameters;
}

}  // namespace cairn::http
