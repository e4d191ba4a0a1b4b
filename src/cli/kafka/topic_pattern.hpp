// SPDX-License-Identifier: Apache-2.0
// A topic filter of Kafka's tools: a regular expression that must match the whole name, in which a
// comma means "or". Pure. Owner: the tool.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <cairn/base/result.hpp>

namespace re2 {
class RE2;
}

namespace cairn::cli::kafka {

class TopicPattern {
 public:
  /// Fails if the text is not a valid regular expression.
  static Result<TopicPattern> parse(std::string_view text);

  bool matches(const std::string& topic) const;
  /// The pattern in RE2 syntax, as the consumer expects it.
  const std::string& text() const;

 private:
  std::shared_ptr<const re2::RE2> pattern_;
};

}  // namespace cairn::cli::kafka
