// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/base/display.hpp>
#include <cairn/base/required.hpp>
#include <cairn/diagnosis/open_transaction.hpp>

namespace cairn::diagnosis {

using Fate = OpenTransaction::Fate;

std::string describe_open(const OpenTransaction& open) {
  const std::string written = utc_text(open.producer.last_write);
  const std::string who = open.owner ? fmt::format("producer {} of transactional id '{}'",
                                                   open.producer.id, open.owner->id)
                                     : fmt::format("producer {}", open.producer.id);
  switch (open.fate) {
    case Fate::awaited:
      return fmt::format("{} has a transaction open since {}", who,
                         utc_text(required(open.owner).started));
    case Fate::overdue:
      return fmt::format(
          "{} has a transaction open since {}, longer than its timeout of {} s", who,
          utc_text(required(open.owner).started),
          std::chrono::duration_cast<std::chrono::seconds>(required(open.owner).timeout).count());
    case Fate::hanging:
      if (open.outcome == machine::Outcome::commit) {
        return fmt::format(
            "{} committed a transaction whose commit marker is missing from this partition (last "
            "write at {})",
            who, written);
      }
      return fmt::format("{} left a transaction open that no coordinator tracks (last write at {})",
                         who, written);
    case Fate::unknown:
      break;
  }
  return fmt::format("{} has an open transaction (last write at {})", who, written);
}

std::string command_to_end(const OpenTransaction& open) {
  if (open.owner && open.fate != Fate::hanging) {
    return fmt::format("cairn transaction abort {}", shell_word(open.owner->id));
  }
  return fmt::format("cairn transaction abort --topic {} --partition {} --start-offset {}",
                     open.partition.topic, open.partition.partition, open.producer.open_since);
}

}  // namespace cairn::diagnosis
