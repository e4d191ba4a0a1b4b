// SPDX-License-Identifier: Apache-2.0
// The topics that an option of Kafka's tools means: a regular expression of whole names, where a
// comma stands for "or". Pure. Owner: the tool.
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
  /// Else why the text is none.
  static Result<TopicPattern> parse(std::string_view text);

  bool matches(const std::string& topic) const;
  /// As our clients take it.
  const std::string& text() const;

 private:
  std::shared_ptr<const re2::RE2> pattern_;
};

}  // namespace cairn::cli::kafka
