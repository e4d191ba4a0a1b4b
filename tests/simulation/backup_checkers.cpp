// SPDX-License-Identifier: Apache-2.0
#include "backup_checkers.hpp"

#include <fmt/format.h>

#include <cairn/backup/coverage.hpp>
#include <cairn/backup/plain_log.hpp>
#include <cairn/record/record.hpp>

#include "transaction_workload.hpp"

namespace cairn::simulation {
namespace {

struct StoredExtent {
  std::uint64_t pack;
  const backup::Extent* extent;
  BytesView batches;
};
using ExtentsByCopy = std::map<backup::CopyId, std::vector<StoredExtent>>;

ExtentsByCopy stored_extents(const backup::Point& point, const StoredPacks& packs) {
  std::vector<backup::ListedPack> listed;
  for (const auto& [name, pack] : packs) listed.push_back(pack->listed);
  ExtentsByCopy all;
  const auto used = backup::packs_of(listed, point.state.sessions, point.header.next_pack);
  for (const auto& [number, one] : used) {
    const StoredPack& pack = *packs.at(one.name.text());
    for (const backup::Extent& extent : pack.extents) {
      all[extent.copy].push_back(
          {number, &extent, BytesView(pack.content).subspan(extent.position, extent.bytes)});
    }
  }
  return all;
}

backup::CopyCoverage coverage_of(const backup::Copy& copy,
                                 const std::vector<StoredExtent>& extents) {
  backup::CopyCoverage coverage;
  for (const StoredExtent& one : extents) {
    if (backup::overlaps(copy, *one.extent)) coverage.add(one.pack, *one.extent);
  }
  return coverage;
}

Result<FinalLog> restored_log(const backup::Copy& copy, const std::vector<StoredExtent>& extents) {
  const backup::CopyCoverage coverage = coverage_of(copy, extents);
  if (coverage.first_hole(copy)) return fail(ErrorCode::corrupt_message, "the packs have a hole");
  backup::PlainLog log(copy, coverage.aborted, Offset(0));
  for (const StoredExtent& one : extents) {
    if (!backup::overlaps(copy, *one.extent)) continue;
    TRY(log.add(*one.extent, one.batches));
  }
  TRY(log.finish(0));
  FinalLog values;
  const auto add = [&](const record::RecordView& one) {
    if (one.offset >= copy.start) values[one.offset] = as_text(one.value.value_or(BytesView()));
  };
  for (const backup::PlainLog::Chunk& chunk : log.chunks()) {
    for (record::BatchIterator batches(chunk.batches); const auto batch = batches.next();) {
      if (batch->is_control()) continue;
      TRY(record::for_each_record(*batch, {}, add));
    }
  }
  return values;
}

std::string why_not_committed(const RestoredState& state, const TransactionHistory& history,
                              std::set<std::string>& values) {
  for (const auto& [partition, committed] : history.committed) {
    const auto restored = state.logs.find(partition);
    if (restored == state.logs.end()) return fmt::format("it lacks {}", partition);
    for (const auto& [offset, value] : restored->second) {
      const auto original = committed.find(offset);
      if (original == committed.end() || original->second != value)
        return fmt::format("{} at {} of {} was never committed there", value, offset, partition);
      values.insert(value);
    }
  }
  return "";
}

std::string why_torn(const RestoredState& state, const TransactionHistory& history,
                     const std::set<std::string>& values) {
  std::map<TopicPartition, Offset> expected;
  std::map<int, std::string> first_absent;  // by owner
  for (const TransactionAttempt& attempt : history.attempts) {
    if (attempt.writes.empty()) continue;
    const std::string& name = attempt.writes.front().value;
    const auto count = std::ranges::count_if(
        attempt.writes, [&](const TransactionalWrite& one) { return values.contains(one.value); });
    if (count == 0 && attempt.fate == Fate::committed)
      first_absent.try_emplace(attempt.owner, name);
    if (count == 0) continue;
    if (count != std::ssize(attempt.writes))
      return fmt::format("the transaction of {} is torn", name);
    if (first_absent.contains(attempt.owner))
      return fmt::format("it has {}, but not the earlier {}", name, first_absent[attempt.owner]);
    for (const TransactionalRead& read : attempt.reads) {
      if (!values.contains(read.value))
        return fmt::format("it has the output {}, but not its input {}", name, read.value);
    }
    for (const auto& [partition, offset] : attempt.group_offsets)
      expected[partition] = std::max(expected[partition], offset);
  }
  const auto group = state.offsets.find(copying_group);
  const bool agrees = group == state.offsets.end() ? expected.empty() : group->second == expected;
  return agrees ? "" : "the copiers' offsets are not those of its transactions";
}

std::string why_plain_records_lack(const RestoredState& state, const PlainLedger& ledger) {
  for (const auto& [partition, acknowledged] : ledger) {
    if (!state.logs.contains(partition)) continue;  // it was created later
    const FinalLog& restored = state.logs.at(partition);
    const auto [start, end] = state.bounds.at(partition);
    for (const auto& [offset, value] : acknowledged) {
      const auto found = restored.find(offset);
      if (offset < start || offset >= end || (found != restored.end() && found->second == value))
        continue;
      const auto replaces = [&](const auto& later) { return later.second[0] == value[0]; };
      if (found != restored.end() || partition != compacted_table ||
          std::none_of(restored.upper_bound(offset), restored.end(), replaces))
        return fmt::format("it lacks {} at {} of {}", value, offset, partition);
    }
  }
  const auto group = state.offsets.find(plain_group);
  if (group == state.offsets.end()) return "";
  const Offset position = group->second.at(trimmed_input);
  const auto bounds = state.bounds.find(trimmed_input);
  if (bounds != state.bounds.end() && position >= bounds->second.first &&
      position <= bounds->second.second)
    return "";
  return fmt::format("the plain group's offset {} lies outside the log", position);
}

}  // namespace

bool has_all_records(const backup::Point& point, const StoredPacks& packs) {
  ExtentsByCopy extents = stored_extents(point, packs);
  return std::ranges::none_of(point.state.copies, [&](const auto& row) {
    const auto& [partition, copy] = row;
    return partition.topic != backup::offsets_topic &&
           coverage_of(copy, extents[copy.id]).first_hole(copy).has_value();
  });
}

Result<RestoredState> restored_state(const backup::Point& point, const StoredPacks& packs) {
  RestoredState state;
  ExtentsByCopy extents = stored_extents(point, packs);
  for (const auto& [partition, copy] : point.state.copies) {
    if (partition.topic == backup::offsets_topic) continue;
    TRY(state.logs[partition], restored_log(copy, extents[copy.id]));
    state.bounds[partition] = {copy.start, copy.end};
  }
  for (const auto& [key, offset] : point.state.offsets) {
    if (key.transaction == no_producer) state.offsets[key.group][key.partition] = offset.offset;
  }
  return state;
}

std::string why_impossible(const RestoredState& state, const TransactionHistory& history,
                           const PlainLedger& ledger) {
  std::set<std::string> values;
  std::string why = why_not_committed(state, history, values);
  if (why.empty()) why = why_torn(state, history, values);
  return why.empty() ? why_plain_records_lack(state, ledger) : why;
}

}  // namespace cairn::simulation
