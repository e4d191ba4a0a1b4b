// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/edit_distance.hpp>
#include <cairn/base/similar_name.hpp>
#include <cairn/base/text.hpp>

namespace cairn {
namespace {

constexpr std::size_t most_edits = 2, longest_compared = 255;

std::string without_digits(std::string_view name) {
  std::string letters(name);
  std::erase_if(letters, [](char c) { return c >= '0' && c <= '9'; });
  return letters;
}

}  // namespace

SimilarName::SimilarName(std::string_view typed)
    : typed_(text::lower(typed)),
      letters_(without_digits(typed)),
      edits_(std::min(most_edits, typed.size() / 3) + 1) {}

void SimilarName::consider(std::string_view existing) {
  const std::size_t longer = std::max(existing.size(), typed_.size());
  if (longer > longest_compared || longer - std::min(existing.size(), typed_.size()) >= edits_)
    return;
  const std::size_t edits = edit_distance(typed_, text::lower(existing));
  if (edits >= edits_ || without_digits(existing) == letters_) return;
  edits_ = edits;
  best_ = existing;
}

}  // namespace cairn
