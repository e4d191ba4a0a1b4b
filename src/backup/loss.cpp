// SPDX-License-Identifier: Apache-2.0
// The table of losses, and how the commands print its rows.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup/point.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::backup {
namespace {

/// Each kind has its own bound, so that frequent deletions do not displace a lost disk.
std::size_t most_rows_of(LossKind kind) { return kind == LossKind::diverged ? 1000 : 100; }

std::string describe_divergence(const Loss& loss) {
  std::string text = fmt::format(
      "the source lost records of {} below offset {}, as after the loss of a disk or an unclean "
      "election ({}); the last point that has them is --point {}",
      loss.partition, loss.to, utc_text(loss.time), loss.last_point.point);
  if (loss.last_exact.point == loss.last_point.point) return text;
  text += " --inexact";
  if (loss.last_exact.point == 0) return text;
  return fmt::format("{}, and the last exact one before it is {}", text, loss.last_exact.point);
}

}  // namespace

std::string describe(const Loss& loss) {
  std::string text =
      loss.kind == LossKind::diverged
          ? describe_divergence(loss)
          : fmt::format(
                "the source deleted the offsets {} to {} of {} before they were copied ({})",
                loss.from, loss.to - 1, loss.partition, utc_text(loss.time));
  if (loss.earlier_losses == 0) return text;
  return fmt::format("{}; earlier losses of this kind that are no longer listed: {}", text,
                     loss.earlier_losses);
}

void add_loss(CopyId copy, Loss loss, Rows<CopyId, Loss>& losses) {
  const LossKind kind = loss.kind;
  losses[copy] = std::move(loss);
  std::vector<std::pair<std::int64_t, CopyId>> by_age;
  for (const auto& [id, one] : losses) {
    if (one.kind == kind) by_age.emplace_back(one.time, id);
  }
  if (by_age.size() <= most_rows_of(kind)) return;
  std::ranges::partial_sort(by_age, by_age.begin() + 2);
  const CopyId oldest = by_age[0].second, next = by_age[1].second;
  if (!MUTANT("CPY6")) losses.at(next).earlier_losses += losses.at(oldest).earlier_losses + 1;
  losses.erase(oldest);
}

}  // namespace cairn::backup
