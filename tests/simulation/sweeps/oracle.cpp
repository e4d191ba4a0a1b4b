// SPDX-License-Identifier: Apache-2.0
#include "oracle.hpp"

#include <algorithm>
#include <span>

#include <fmt/format.h>

namespace cairn::sweeps {
namespace {

template <class Record>
std::string describe(const Record& record) {
  return fmt::format("{} offset {} ({}={})", record.partition, record.offset, record.key,
                     record.value.substr(0, record.value.find('.')));
}

bool is_same(const SentRecord& sent, const ServedRecord& served) {
  return sent.partition == served.partition && sent.key == served.key && sent.value == served.value;
}

Advance log_start_of(const Ledger& ledger, const TopicPartition& partition) {
  const auto found = ledger.log_starts.find(partition);
  return found == ledger.log_starts.end() ? Advance() : found->second;
}

bool contains(const OffsetSets& sets, const TopicPartition& partition, Offset offset) {
  const auto found = sets.find(partition);
  return found != sets.end() && found->second.contains(offset);
}

/// The lowest offset of the partition that has no intact copy; no_offset if all have one.
Offset first_destroyed(const Excuses& excuses, const TopicPartition& partition) {
  const auto found = excuses.destroyed.find(partition);
  const bool is_intact = found == excuses.destroyed.end() || found->second.empty();
  return is_intact ? no_offset : *found->second.begin();
}

/// Whether the partition has lost a batch, and the node has said so or cannot know it.
bool has_admitted_loss(const Excuses& excuses, const TopicPartition& partition) {
  const Offset first = first_destroyed(excuses, partition);
  if (first == no_offset) return false;
  const auto unknown = excuses.unknown_from.find(partition);
  return excuses.reported.contains(partition) ||
         (unknown != excuses.unknown_from.end() && first >= unknown->second);
}

/// Each transaction has one record per partition, which its marker follows. Without the marker, the
/// producer's next one decides the transaction.
bool has_lost_its_marker(const ServedRecord& served, const Excuses& excuses) {
  return contains(excuses.destroyed, served.partition, served.offset + 1) &&
         has_admitted_loss(excuses, served.partition);
}

/// Empty if the record may be served.
std::string why_wrong(const Ledger& ledger, const ServedRecord& served, const Excuses& excuses) {
  const auto sent = std::ranges::find_if(
      ledger.records, [&served](const SentRecord& one) { return is_same(one, served); });
  if (sent == ledger.records.end()) return "was never sent";
  if (sent->offset != no_offset && sent->offset != served.offset) {
    return fmt::format("was acknowledged at offset {}", sent->offset);
  }
  if (sent->visibility == Visibility::hidden && served.state == Isolated::committed &&
      !has_lost_its_marker(served, excuses)) {
    return "is served as committed, but its transaction was not";
  }
  const bool is_deleted = served.offset < log_start_of(ledger, served.partition).acknowledged;
  return is_deleted && !excuses.may_lower_log_start ? "was deleted" : "";
}

/// Whether retention or compaction may have removed the record. Only the compacted topic repeats
/// keys.
bool is_obsolete(const Ledger& ledger, std::size_t index) {
  const SentRecord& record = ledger.records[index];
  const Offset start = log_start_of(ledger, record.partition).requested;
  if (start != no_offset && record.offset < start) return true;
  return std::ranges::any_of(
      std::span(ledger.records).subspan(index + 1), [&record](const SentRecord& later) {
        return later.partition == record.partition && later.key == record.key &&
               later.visibility != Visibility::hidden;
      });
}

/// Empty if the absence is excused. Recovery truncates a log at its first lost batch, and saves the
/// later ones in a file.
std::string why_owed(const SentRecord& record, const Excuses& excuses) {
  if (!contains(excuses.destroyed, record.partition, record.offset)) {
    const Offset first = first_destroyed(excuses, record.partition);
    const bool follows_loss = first != no_offset && first < record.offset;
    if (!contains(excuses.saved, record.partition, record.offset)) return "is missing";
    if (!follows_loss) return "is only in a saved file, although no earlier batch was destroyed";
  }
  return has_admitted_loss(excuses, record.partition) ? "" : "is lost, and no error reports it";
}

/// A transaction stays open if its marker is destroyed, or its coordinator has forgotten it.
bool may_have_open_transaction(const TopicPartition& partition, const Excuses& excuses) {
  return has_admitted_loss(excuses, partition) || has_admitted_loss(excuses, transaction_states);
}

std::string why_missing(const Ledger& ledger, std::size_t index, const Readout& readout,
                        const Excuses& excuses) {
  const SentRecord& record = ledger.records[index];
  if (!record.is_acknowledged || record.visibility != Visibility::visible) return "";
  if (is_obsolete(ledger, index)) return "";
  const auto served = std::ranges::find_if(
      readout.records, [&record](const ServedRecord& one) { return is_same(record, one); });
  if (served == readout.records.end()) {
    return index < excuses.records ? why_owed(record, excuses) : "is missing";
  }
  if (served->state == Isolated::committed) return "";
  if (served->state == Isolated::aborted) {
    const bool is_excused = index < excuses.records && has_lost_its_marker(*served, excuses);
    return is_excused ? "" : "was committed, but is served as aborted";
  }
  return may_have_open_transaction(record.partition, excuses)
             ? ""
             : "stays above the last stable offset";
}

void judge_group_offset(Advance owed, Offset served, const Excuses& excuses, Verdict& verdict) {
  const std::string text =
      fmt::format("the group's offset is {}, but {} was acknowledged", served, owed.acknowledged);
  if (served > owed.requested) verdict.wrong.push_back(text);
  if (served < owed.acknowledged && !has_admitted_loss(excuses, group_offsets)) {
    verdict.missing.push_back(text);
  }
}

}  // namespace

Verdict judge(const Ledger& ledger, const Readout& readout, const Excuses& excuses) {
  Verdict verdict;
  std::set<std::tuple<TopicPartition, std::string, std::string>> seen;
  for (const ServedRecord& served : readout.records) {
    const bool is_first = seen.emplace(served.partition, served.key, served.value).second;
    const std::string why = is_first ? why_wrong(ledger, served, excuses) : "is a duplicate";
    if (!why.empty()) verdict.wrong.push_back(fmt::format("{} {}", describe(served), why));
  }
  for (const auto& [partition, error] : readout.errors) {
    verdict.missing.push_back(fmt::format("{} cannot be read: {}", partition, to_string(error)));
  }
  for (std::size_t i = 0; i < ledger.records.size(); ++i) {
    const std::string why = why_missing(ledger, i, readout, excuses);
    if (why.empty()) continue;
    verdict.missing.push_back(fmt::format("{} {}", describe(ledger.records[i]), why));
  }
  judge_group_offset(ledger.group_offset, readout.group_offset, excuses, verdict);
  return verdict;
}

}  // namespace cairn::sweeps
