// SPDX-License-Identifier: Apache-2.0
#include "topic_pattern.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

namespace cairn::cli::kafka {

Result<TopicPattern> TopicPattern::parse(std::string_view text) {
  std::string meant;
  for (const char c : text) {
    if (c != ' ') meant += c == ',' ? '|' : c;
  }
  constexpr const char* quotes = "\"'";
  meant.erase(0, meant.find_first_not_of(quotes));
  meant.erase(meant.find_last_not_of(quotes) + 1);
  TopicPattern out;
  out.pattern_ = std::make_shared<re2::RE2>(meant, re2::RE2::Quiet);
  if (out.pattern_->ok()) return out;
  return invalid(fmt::format("{} is an invalid regex: {}", text, out.pattern_->error()));
}

bool TopicPattern::matches(const std::string& topic) const {
  return re2::RE2::FullMatch(topic, *pattern_);
}

const std::string& TopicPattern::text() const { return pattern_->pattern(); }

}  // namespace cairn::cli::kafka
