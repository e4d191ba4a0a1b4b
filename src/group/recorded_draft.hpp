// SPDX-License-Identifier: Apache-2.0
// One decision about a consumer, share or streams group in progress: the records to write, and a
// copy of the group with those records applied. Each step therefore sees the steps before it, and a
// request that fails changes nothing. Owned by the function that decides.
#pragma once

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/group/rebalance_reason.hpp>
#include <cairn/group/recorded_group.hpp>

#include "heartbeat_rules.hpp"

namespace cairn::group {

template <class G>
class RecordedDraft {
 public:
  RecordedDraft(std::string id, G group, Now now)
      : id_(std::move(id)), group_(std::move(group)), now_(now) {}

  const std::string& id() const { return id_; }
  const G& group() const { return group_; }
  Now now() const { return now_; }
  std::vector<machine::Record> take_records() { return std::move(records_); }
  /// The response waits for all earlier records too, because it may repeat what they say.
  Decision finish(RequestId id, Reply response) {
    Decision out;
    out.records = take_records();
    out.answer(id, std::move(response), When::once_committed);
    return out;
  }

  template <class Value>
  void write(Value value, const std::string& member = "") {
    if constexpr (std::same_as<Value, typename G::Target> ||
                  std::same_as<Value, typename G::Assignment>) {
      ASSERT(group_.members().contains(member), "only a member has a target or an assignment");
    }
    add(Stored<Value>{member, std::move(value)});
  }
  /// For records that are not applied to the copy.
  void write_other(machine::Record record) { records_.push_back(std::move(record)); }
  template <class Value>
  void erase(const std::string& key = "") {
    add(Stored<Value>{key, {}});
  }

  /// REQUIRES: called before the member is removed.
  RebalanceTrigger trigger_of(std::string_view member) const {
    return RebalanceTrigger::of(member, group_.members().find(member));
  }
  void remove_member(const std::string& member) {
    erase<typename G::Assignment>(member);
    erase<typename G::Target>(member);
    erase<typename G::Profile>(member);
  }
  /// A static member passes its target and its assignment to its successor.
  void replace_member(const std::string& old_id, const std::string& new_id) {
    const G before = group_;
    typename G::Assignment assignment = before.assignment(old_id);
    assignment.epoch = assignment.previous_epoch = joining_epoch;
    remove_member(old_id);
    write(*before.members().find(old_id), new_id);
    write(before.target(old_id), new_id);
    write(std::move(assignment), new_id);
  }

  /// Writes `metadata` with the next epoch. The other arguments are for the log and the history.
  void raise_epoch(typename G::Metadata metadata, RebalanceTrigger trigger, RebalanceReason reason,
                   History* history) {
    metadata.epoch = group_.epoch() + 1;
    write(std::move(metadata));
    // The next member of an empty group does not wait for the assignment interval (KAFKA-20442).
    if (group_.is_empty()) write(typename G::TargetEpoch{.assignment_epoch = group_.epoch()});
    logging::info("group {} is rebalancing epoch={} members={} member={} reason={}", id_,
                  group_.epoch(), group_.members().size(), trigger.member, reason.text);
    record_rebalance(history, id_, group_.members().size(), std::move(trigger), std::move(reason),
                     now_.wall);
  }
  /// Zero once `interval` has passed since the targets were computed.
  Milliseconds until_assignment(Milliseconds interval) const {
    const Milliseconds elapsed(to_timestamp(now_.wall) -
                               group_.target_epoch().assignment_timestamp);
    // A negative time means that the previous coordinator's clock is ahead of this one's.
    if (elapsed < Milliseconds(0) || elapsed >= interval) return Milliseconds(0);
    return interval - elapsed;
  }
  bool is_assignment_due(Milliseconds interval) const {
    return group_.needs_targets() && until_assignment(interval).count() == 0;
  }
  /// `targets` are in the order of the members. A `timestamp` of 0 allows the next ones at once.
  void set_targets(std::vector<typename G::Target> targets, std::int64_t timestamp) {
    ASSERT(targets.size() == group_.members().size(), "the assignor returns a target per member");
    ASSERT(group_.needs_targets(), "the target epoch only rises");
    const G before = group_;
    std::size_t bytes = 0;
    auto next = targets.begin();
    for (const auto& [member, unused] : before.members()) {
      auto& target = *next++;
      if (before.has_target(member) && before.target(member) == target) continue;
      // The target epoch stays, so the next computation writes the remaining targets.
      if (bytes > most_target_bytes_at_once) return;
      write(std::move(target), member);
      bytes += bytes_in_batch(records_.back());
    }
    write(typename G::TargetEpoch{.assignment_epoch = group_.epoch(),
                                  .assignment_timestamp = timestamp});
  }

 private:
  void add(typename G::Entry entry) {
    records_.push_back(G::encode(id_, entry));
    group_.apply(std::move(entry));
  }

  std::string id_;
  G group_;
  Now now_;
  std::vector<machine::Record> records_;
};

/// A decision that only responds with the error.
inline Decision rejection(RequestId id, const Error& error) {
  Decision out;
  out.answer(id, error);
  return out;
}

}  // namespace cairn::group
