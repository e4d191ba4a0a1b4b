// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/machine/prefixed.hpp>
#include <cairn/protocol/records/share/share_snapshot_key.hpp>
#include <cairn/protocol/records/share/share_snapshot_value.hpp>
#include <cairn/protocol/records/share/share_update_value.hpp>
#include <cairn/share/state_machine.hpp>

namespace cairn::share {
namespace {

using protocol::ShareSnapshotValue;
using protocol::ShareUpdateValue;
using StoredKey = protocol::ShareSnapshotKey;  // the key of an update has the same fields

/// Half of the default max.message.bytes, which limits a batch.
constexpr std::size_t most_sweep_bytes = 512 << 10;

Bytes encode_key(std::int16_t type, const ShareKey& key) {
  return machine::prefixed(
      type, StoredKey{.group_id = key.group, .topic_id = key.topic, .partition = key.partition}, 0);
}

template <class Value>
machine::Record state_record(const ShareKey& key, const ShareState& state, Value value) {
  value.leader_epoch = state.leader_epoch.value();
  value.start_offset = state.start.value();
  value.delivery_complete_count = state.complete_count;
  to_batch_rows(state.batches, value.state_batches);
  return {encode_key(Value::type, key), machine::prefixed(0, value, 0)};
}

machine::Record snapshot_record(const ShareKey& key, const ShareState& state, std::int32_t epoch,
                                std::int64_t created, std::int64_t written) {
  return state_record(key, state,
                      ShareSnapshotValue{.snapshot_epoch = epoch,
                                         .state_epoch = state.state_epoch,
                                         .create_timestamp = created,
                                         .write_timestamp = written});
}

machine::Record state_tombstone(const ShareKey& key) {
  return {encode_key(ShareSnapshotValue::type, key), std::nullopt};
}

template <class Value>
ShareState state_in(const Value& value) {
  return {.leader_epoch = Epoch(value.leader_epoch),
          .start = Offset(value.start_offset),
          .complete_count = value.delivery_complete_count,
          .batches = from_batch_rows(value.state_batches)};
}

void apply_change(ShareState& state, const ShareState& change) {
  if (change.start != no_offset) state.start = change.start;
  if (change.leader_epoch != no_epoch) state.leader_epoch = change.leader_epoch;
  state.complete_count = change.complete_count;
  state.batches.insert(state.batches.end(), change.batches.begin(), change.batches.end());
  state.batches = merge_batches(state.batches, state.start);
}

}  // namespace

Result<> ShareStateMachine::apply(BytesView key, std::optional<BytesView> value,
                                  machine::Place at) {
  end_ = at.offset + 1;
  const auto type = machine::take_prefix(key);
  if (type != ShareSnapshotValue::type && type != ShareUpdateValue::type) {
    logging::warn("skipped a share state record of an unknown type offset={}", at.offset);
    return {};
  }
  TRY(auto id, protocol::decode<StoredKey>(key, 0));
  ShareKey share{std::move(id.group_id), id.topic_id, id.partition};
  if (!value) {
    states_.erase(share);
  } else if (type == ShareSnapshotValue::type) {
    TRY(const auto snapshot, machine::decode_value<ShareSnapshotValue>(*value));
    Stored& stored = states_[std::move(share)];
    stored = {.state = state_in(snapshot),
              .snapshot_epoch = snapshot.snapshot_epoch,
              .created = snapshot.create_timestamp,
              .written = snapshot.write_timestamp,
              .snapshot_at = at.offset};
    stored.state.state_epoch = snapshot.state_epoch;
  } else if (const auto found = states_.find(share); found != states_.end()) {
    // An update whose snapshot was pruned is followed by a newer snapshot or by a tombstone.
    TRY(const auto change, machine::decode_value<ShareUpdateValue>(*value));
    apply_change(found->second.state, state_in(change));
    ++found->second.updates;
  }
  return {};
}

// ---- requests ----

Result<> ShareStateMachine::check(const StateRequest& request, const Stored* stored) const {
  using enum StateOperation;
  const StateOperation operation = request.operation;
  const bool has_leader_epoch = operation == read || operation == write;
  const bool has_state_epoch = operation == initialize || operation == write;
  const ShareState& given = request.state;
  if (request.key.partition < 0) {
    return fail(ErrorCode::invalid_request, "The partition number is negative.");
  }
  if ((has_leader_epoch && given.leader_epoch < Epoch(0)) ||
      (has_state_epoch && given.state_epoch < 0)) {
    return fail(ErrorCode::invalid_request, "The leader epoch or the state epoch is negative.");
  }
  if (has_leader_epoch && stored == nullptr) {
    return fail(ErrorCode::invalid_request,
                "The share partition is not initialized. Join the share group first.");
  }
  if (has_leader_epoch && given.leader_epoch < stored->state.leader_epoch &&
      !(operation == write && MUTANT("Q5"))) {
    return fail(ErrorCode::fenced_leader_epoch, "The partition has a newer leader.");
  }
  if (has_state_epoch && stored != nullptr && given.state_epoch < stored->state.state_epoch) {
    return fail(ErrorCode::fenced_state_epoch, "The share partition was initialized again.");
  }
  if (exists_(request.key)) return {};
  return fail(ErrorCode::unknown_topic_or_partition, "The topic or partition does not exist.");
}

ShareStateMachine::Decision ShareStateMachine::decide(machine::RequestId id,
                                                      const StateRequest& request,
                                                      machine::Now now) const {
  using enum StateOperation;
  Decision out;
  const auto found = states_.find(request.key);
  const Stored* const stored = found != states_.end() ? &found->second : nullptr;
  if (const auto valid = check(request, stored); !valid) {
    out.answer(id, std::unexpected(valid.error()));
    return out;
  }
  const std::int64_t timestamp = to_timestamp(now.wall);
  const ShareState& given = request.state;
  ShareState reply;
  if (request.operation == initialize) {
    ASSERT(stored == nullptr || given.state_epoch >= stored->state.state_epoch,
           "the state epoch never falls");
    // A request that was delayed must not discard the progress made since its retry.
    const bool is_repeated = stored != nullptr && given.start == no_offset &&
                             given.state_epoch == stored->state.state_epoch;
    const ShareState fresh{.state_epoch = given.state_epoch,
                           .start = given.start,
                           .complete_count = given.start == no_offset ? -1 : 0};
    out.records.push_back(snapshot_record(request.key, is_repeated ? stored->state : fresh,
                                          stored ? stored->snapshot_epoch + 1 : 0, timestamp,
                                          timestamp));
  } else if (request.operation == read) {
    // The write also proves that this coordinator is the current one, so the state is not stale.
    reply = stored->state;
    update(out, request.key, *stored,
           {.leader_epoch = given.leader_epoch, .complete_count = reply.complete_count}, timestamp);
  } else if (request.operation == write) {
    ShareState change = given;
    change.leader_epoch = stored->state.leader_epoch;
    update(out, request.key, *stored, std::move(change), timestamp);
  } else if (stored != nullptr && request.operation == remove) {
    out.records.push_back(state_tombstone(request.key));
  } else if (stored != nullptr) {
    const ShareState& state = stored->state;
    reply = {state.state_epoch, state.leader_epoch, state.start, state.complete_count};
  }
  out.answer(id, std::move(reply), machine::When::once_committed);
  return out;
}

void ShareStateMachine::update(Decision& out, const ShareKey& key, const Stored& stored,
                               ShareState change, std::int64_t timestamp) const {
  ASSERT(change.leader_epoch >= stored.state.leader_epoch,
         "an update never lowers the leader epoch");
  change.start = std::max(change.start, stored.state.start);
  if (stored.updates < config_.updates_per_snapshot) {
    change.batches = merge_batches(change.batches, change.start);
    out.records.push_back(
        state_record(key, change, ShareUpdateValue{.snapshot_epoch = stored.snapshot_epoch}));
    return;
  }
  ShareState whole = stored.state;
  apply_change(whole, change);
  out.records.push_back(
      snapshot_record(key, whole, stored.snapshot_epoch + 1, timestamp, timestamp));
}

// ---- snapshots and pruning ----

ShareStateMachine::Decision ShareStateMachine::loaded(machine::Now now) {
  next_sweep_ = now.instant + config_.cold_snapshot_interval;
  next_prune_ = now.instant;  // the coordinator may move more often than the interval passes
  return {};
}

ShareStateMachine::Decision ShareStateMachine::expire(machine::Now now) {
  Decision out;
  if (next_sweep_ <= now.instant) {
    sweep(out, now);
  } else if (next_prune_ <= now.instant) {
    next_prune_ = now.instant + config_.prune_interval;
    Offset oldest = end_;
    for (const auto& [key, stored] : states_) oldest = std::min(oldest, stored.snapshot_at);
    if (oldest > pruned_below_) pruning_ = Pruning{oldest, end_ - 1};
  }
  return out;
}

/// Deletes the state of deleted topics, and renews old snapshots unless the whole log is idle.
void ShareStateMachine::sweep(Decision& out, machine::Now now) {
  const std::int64_t timestamp = to_timestamp(now.wall);
  const bool is_idle = idle_end_ == end_;
  std::size_t bytes = 0;
  for (const auto& [key, stored] : states_) {
    if (bytes > most_sweep_bytes) return;  // the deadline is still due
    const auto age = std::chrono::milliseconds(timestamp - stored.written);
    if (!exists_(key)) {
      out.records.push_back(state_tombstone(key));
    } else if ((!is_idle || stored.updates > 0) && age >= config_.cold_snapshot_interval) {
      out.records.push_back(
          snapshot_record(key, stored.state, stored.snapshot_epoch + 1, stored.created, timestamp));
    } else {
      continue;
    }
    const machine::Record& record = out.records.back();
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
  }
  idle_end_ = end_ + std::ssize(out.records);
  next_sweep_ = now.instant + config_.cold_snapshot_interval;
}

ShareStateMachine::Decision ShareStateMachine::refused(const Decision&, ErrorCode,
                                                       machine::Now now) {
  next_sweep_ = std::max(next_sweep_, now.instant + std::chrono::seconds(10));
  return {};
}

std::optional<Offset> ShareStateMachine::committed(Offset end, machine::Now) {
  if (!pruning_ || pruning_->once_committed >= end) return std::nullopt;
  ASSERT(pruned_below_ < pruning_->below && pruning_->below <= end,
         "pruning advances, and only over committed records");
  pruned_below_ = required(std::exchange(pruning_, std::nullopt)).below;
  return pruned_below_;
}

}  // namespace cairn::share
