// SPDX-License-Identifier: Apache-2.0
// The table of losses, and how the commands print its rows.
#include <algorithm>
#include <span>

#include <fmt/format.h>

#include <cairn/backup/point.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::backup {
namespace {

/// Each kind has its own bound, so that frequent deletions do not displace a lost disk.
std::size_t most_rows_of(LossKind kind) { return kind == LossKind::diverged ? 1000 : 100; }

bool is_current(const State& state, const TopicPartition& partition, CopyId id) {
  const auto copy = state.copies.find(partition);
  return copy != state.copies.end() && copy->second.id == id;
}

void trim_losses_of(LossKind kind, State& state) {
  Rows<CopyId, Loss>& losses = state.losses;
  std::vector<std::pair<std::int64_t, CopyId>> by_age;
  for (const auto& [id, one] : losses) {
    if (one.kind == kind && !is_current(state, one.partition, id))
      by_age.emplace_back(one.time, id);
  }
  if (by_age.size() <= most_rows_of(kind)) return;
  const auto first_kept = by_age.end() - static_cast<std::ptrdiff_t>(most_rows_of(kind));
  std::ranges::nth_element(by_age, first_kept);
  Loss& next = losses.at(first_kept->second);
  for (const auto& [time, id] : std::span(by_age.begin(), first_kept)) {
    if (!MUTANT("CPY6")) next.earlier_losses += losses.at(id).earlier_losses + 1;
    losses.erase(id);
  }
}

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

void trim_losses(State& state) {
  trim_losses_of(LossKind::not_copied, state);
  trim_losses_of(LossKind::diverged, state);
}

}  // namespace cairn::backup
