// SPDX-License-Identifier: Apache-2.0
// The background work of a group machine: deadlines, offset retention and deleted topics.
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/group/group_machine.hpp>

namespace cairn::group {

std::optional<Instant> GroupMachine::next_deadline() const {
  std::optional<Instant> earliest = deadlines_.earliest();
  for (const auto next : {classic_.next_deadline(), consumer_.next_deadline(),
                          share_.next_deadline(), streams_.next_deadline()}) {
    if (next && (!earliest || *next < *earliest)) earliest = next;
  }
  return earliest;
}

Decision GroupMachine::expire(Now now) {
  Decision out;
  if (const auto own = deadlines_.take_due(now.instant)) {
    expire_own(out, *own, now);
  } else if (const auto due = classic_.take_due(now)) {
    if (ClassicGroup* group = find_classic(due->group)) classic_.expire(out, *due, *group, now);
  } else if (const auto of_consumer = consumer_.take_due(now)) {
    out.records = consumer_.expire(*of_consumer, find(of_consumer->group), now);
  } else if (const auto of_share = share_.take_due(now)) {
    out.records = share_.expire(*of_share, find(of_share->group), now);
  } else if (const auto of_streams = streams_.take_due(now)) {
    out.records = streams_.expire(*of_streams, find(of_streams->group), now);
  }
  return out;
}

void GroupMachine::expire_own(Decision& out, const DeadlineKey& due, Now now) {
  if (due.kind == DeadlineKind::retention) return sweep_offsets(out, now);
  if (due.kind == DeadlineKind::deleted_topics) return remove_deleted_topics(out, now);
  ClassicGroup* const group = find_classic(due.group);
  const auto stored = durable_.find(due.group);
  if (group == nullptr || stored == durable_.end() || !stored->second.metadata) return;
  if (required(stored->second.metadata).leader) return classic_.loaded(out, due.group, *group, now);
  classic_.adopt(out, due.group, *group, now);
}

/// One step of the sweep: visits groups in order, until the batch is full or all are visited.
void GroupMachine::sweep_offsets(Decision& out, Now now) {
  const WallTime time = MUTANT("CLK6") ? now.wall : now.expiry();
  auto next = sweep_cursor_ ? groups_.lower_bound(*sweep_cursor_) : groups_.begin();
  sweep_cursor_.reset();
  for (; next != groups_.end(); ++next) {
    const auto& [id, group] = *next;
    if (offsets_.pending().any_of(id)) continue;                // its transactions must end first
    if (const auto* share = std::get_if<ShareGroup>(&group)) {  // it never expires
      share_.remove_deleted_topics(id, *share, out.records);
      continue;
    }
    const bool nothing_left =
        offsets_.remove_expired(out.records, id, group, time, config_.offsets_retention);
    if (out.records.size() >= OffsetTable::most_removed_at_once) {
      sweep_cursor_ = id;  // it may have more
      break;
    }
    const ClassicGroup* const classic = std::get_if<ClassicGroup>(&group);
    if (nothing_left && classic && classic->is_empty() && classic->pending_joins.empty()) {
      remove_newer_types(out, id);
      out.records.push_back(group_metadata_tombstone(id));
    } else if (nothing_left && !classic && is_empty(group)) {
      remove_newer_types(out, id);
    }
  }
  const Duration pause = sweep_cursor_ ? Duration(0) : config_.offsets_retention_check_interval;
  deadlines_.arm({"", DeadlineKind::retention, ""}, now.instant + pause);
}

void GroupMachine::topics_deleted(const std::vector<std::pair<std::string, TopicId>>& topics,
                                  Now now) {
  if (topics.empty()) return;
  for (const auto& [name, id] : topics) deleted_topics_[name] = id;
  deadlines_.arm({"", DeadlineKind::deleted_topics, ""}, now.instant);
}

void GroupMachine::remove_deleted_topics(Decision& out, Now now) {
  offsets_.remove_topics(out.records, deleted_topics_);
  // The sweep ends only when a pass finds nothing, because the log may reject these tombstones.
  if (out.records.empty()) return deleted_topics_.clear();
  deadlines_.arm({"", DeadlineKind::deleted_topics, ""}, now.instant);
}

}  // namespace cairn::group
