// SPDX-License-Identifier: Apache-2.0
// Finds the existing name that a mistyped one was meant to be, for hints about topics and
// groups. The work for one candidate is bounded. Pure. Owner: the caller.
#pragma once

#include <string>
#include <string_view>

namespace cairn {

/// Names that differ only in their digits, such as orders-v1 and orders-v2, are not similar: people
/// number names on purpose.
class SimilarName {
 public:
  explicit SimilarName(std::string_view typed);

  void consider(std::string_view existing);
  /// Empty if none was similar.
  const std::string& best() const { return best_; }

 private:
  std::string typed_, letters_, best_;
  std::size_t edits_;  // a better candidate needs fewer
};

}  // namespace cairn
