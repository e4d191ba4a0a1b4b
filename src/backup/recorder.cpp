// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/recorder.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/record/control.hpp>

#include "group_offsets.hpp"
#include "taken_batches.hpp"

namespace cairn::backup {
namespace {

constexpr std::size_t most_deleted_topics = 1000;
constexpr std::int64_t longest_clock_jump_ms = 86'400'000;

void note_batch(const record::BatchView& batch, Copy& copy, Extent& extent) {
  if (batch.is_control()) {
    const auto marker = record::parse_marker_batch(batch);
    const auto open = copy.open_transactions.find(batch.producer_id());
    if (!marker || open == copy.open_transactions.end()) return;
    if (marker->type == record::ControlType::abort)
      extent.aborted.push_back({open->first, open->second, batch.base_offset()});
    copy.open_transactions.erase(open);
    return;
  }
  if (batch.record_count() == 0) return;
  if (batch.is_transactional())
    copy.open_transactions.try_emplace(batch.producer_id(), batch.base_offset());
  if (batch.max_timestamp() >= 0 && (extent.oldest < 0 || batch.max_timestamp() < extent.oldest))
    extent.oldest = batch.max_timestamp();
}

/// Whether the partition was added to a topic that `before` has. It then began at offset 0, unlike
/// a new topic, which may have been restored.
bool is_added(const State& before, const State& now, const TopicPartition& partition) {
  const auto earlier = before.topics.find(partition.topic),
             topic = now.topics.find(partition.topic);
  return earlier != before.topics.end() && topic != now.topics.end() &&
         earlier->second.id == topic->second.id &&
         partition.partition.value() >= earlier->second.partitions;
}

/// Whether only a loss explains a gap, as far as the copy shows.
bool expects_no_gaps(const State& state, const TopicPartition& partition, const Copy& copy) {
  const auto topic = state.topics.find(partition.topic);
  return topic != state.topics.end() && is_compacted(topic->second) == false && !copy.was_compacted;
}

Settings retention_settings(const Topic& topic) {
  Settings values;
  for (const char* key : retention_keys) {
    if (const auto value = topic.effective.find(key); value != topic.effective.end())
      values.insert(*value);
  }
  return values;
}

template <class Value>
void erase_partitions(std::map<TopicPartition, Value>& rows, std::string_view topic) {
  auto row = rows.lower_bound({std::string(topic), PartitionIndex(0)});
  while (row != rows.end() && row->first.topic == topic) row = rows.erase(row);
}

}  // namespace

Recorder::Recorder(Point last, std::uint64_t session)
    : last_(std::move(last)),
      state_(last_.state),
      session_(session),
      next_copy_(last_.header.next_copy),
      next_pack_(last_.header.next_pack),
      offsets_topic_id_(last_.header.offsets_topic_id) {}

const Copy* Recorder::copy(const TopicPartition& partition) const {
  if (const auto watch = watches_.find(partition); watch != watches_.end())
    return &watch->second.first;
  const auto found = state_.copies.find(partition);
  return found == state_.copies.end() ? nullptr : &found->second;
}

Copy* Recorder::find(const TopicPartition& partition) { return const_cast<Copy*>(copy(partition)); }

bool Recorder::may_be_compacted(const std::string& topic) const {
  const auto row = state_.topics.find(topic);
  return row == state_.topics.end() || is_compacted(row->second).value_or(true);
}

// ---- which copies there are ----

bool Recorder::is_of_rebuilt_cluster(const ClusterView& view,
                                     const std::set<std::string>& hidden) const {
  const auto is_gone = [&](std::string_view name, TopicId id) {
    const auto viewed = view.topics.find(name);
    return viewed == view.topics.end() ? !hidden.contains(std::string(name))
                                       : viewed->second.id != id;
  };
  const bool has_same_groups = offsets_topic_id_.is_zero()
                                   ? has_heartbeat_ || MUTANT("CPY7")
                                   : !is_gone(offsets_topic, offsets_topic_id_);
  return view.is_complete() && !state_.topics.empty() && !has_same_groups &&
         std::ranges::all_of(state_.topics,
                             [&](const auto& row) { return is_gone(row.first, row.second.id); });
}

void Recorder::follow(const ClusterView& view, const std::set<std::string>& hidden) {
  std::vector<std::string> gone;
  for (const auto& [name, topic] : state_.topics) {
    const auto viewed = view.topics.find(name);
    const bool is_absent = viewed == view.topics.end();
    if (is_absent ? view.is_complete() && !hidden.contains(name) : viewed->second.id != topic.id)
      gone.push_back(name);
  }
  for (const std::string& name : gone) drop_topic(name);
  for (const auto& [name, viewed] : view.topics) {
    if (name == transactions_topic) {
      if (std::exchange(transactions_topic_id_, viewed.id) != viewed.id) watches_.clear();
    } else if (name == offsets_topic) {
      if (std::exchange(offsets_topic_id_, viewed.id) != viewed.id) {
        erase_partitions(state_.copies, offsets_topic);
        state_.offsets.clear();
      }
    } else {
      Topic& topic = state_.topics[name];
      topic.id = viewed.id;
      topic.partitions = std::max(topic.partitions, static_cast<int>(viewed.leaders.size()));
      topic.replication_factor = viewed.replication_factor;
      state_.deleted_topics.erase({name, viewed.id});
    }
  }
}

void Recorder::drop_topic(const std::string& name) {
  const TopicId id = state_.topics.at(name).id;
  const auto stored = last_.state.topics.find(name);
  if (stored != last_.state.topics.end() && stored->second.id == id)
    state_.deleted_topics[{name, id}] = last_stored();
  if (state_.deleted_topics.size() > most_deleted_topics) {
    state_.deleted_topics.erase(std::ranges::min_element(
        state_.deleted_topics, {}, [](const auto& row) { return row.second.point; }));
  }
  state_.topics.erase(name);
  erase_partitions(state_.copies, name);
  erase_partitions(state_.renewals, name);
  erase_partitions(attempts_, name);
  // The topic's last point lacks the records that were lost before, so their rows stay.
  std::erase_if(state_.losses, [&](const auto& row) {
    return row.second.partition.topic == name && row.second.kind == LossKind::not_copied;
  });
}

void Recorder::note_retention(WallTime now) {
  for (auto& [name, topic] : state_.topics) {
    const auto row = last_.state.topics.find(name);
    if (row == last_.state.topics.end() || row->second.id != topic.id) continue;
    const Topic& stored = row->second;
    if (stored.effective == topic.effective) continue;
    Settings before = retention_settings(stored);
    if (before == retention_settings(topic)) continue;
    topic.earlier_retention =
        stored.has_recent_change(to_timestamp(now)) ? stored.earlier_retention : std::move(before);
    topic.retention_changed = to_timestamp(now);
  }
}

LastSeen Recorder::last_stored() const {
  const PointHeader& header = last_.header;
  return last_.has_skipped ? header.last_whole : LastSeen{header.number, header.time};
}

void Recorder::copy_anew(const TopicPartition& partition) {
  outdated_.insert(partition);
  if (!MUTANT("CPY3")) state_.renewals.erase(partition);
}

void Recorder::note_starts(const Offsets& starts, WallTime now) {
  for (const auto& [partition, start] : starts) {
    Copy* const known = find(partition);
    const bool is_outdated = outdated_.erase(partition) > 0;
    const bool has_diverged = diverged_.erase(partition) > 0;
    if (known == nullptr) {
      if (start > Offset(0) && is_added(last_.state, state_, partition))
        state_.losses[next_copy_++] = {partition, Offset(0), start, to_timestamp(now)};
      begin_copy(partition, start, now);
      continue;
    }
    const bool is_overtaken = start > known->end;
    if (is_overtaken && known->has_caught_up && state_.topics.contains(partition.topic))
      state_.losses[known->id] = {partition, known->end, start, to_timestamp(now)};
    // A fetch below the log start is also out of range.
    if (has_diverged && start < known->end) note_divergence(partition, *known, now);
    // An empty copy has no batch by which to recognize its log.
    const bool may_be_another_log = known->start == known->end && start < known->start;
    if (is_outdated || is_overtaken || may_be_another_log) {
      begin_copy(partition, start, now);
      continue;
    }
    known->start = std::max(known->start, start);
    const auto renewed = state_.renewals.find(partition);
    if (renewed == state_.renewals.end()) continue;
    renewed->second.start = std::max(renewed->second.start, known->start);
    if (renewed->second.start > renewed->second.end) begin_renewal(partition, now);
  }
}

/// Records a loss if the last point has something of the log that the copy followed.
void Recorder::note_divergence(const TopicPartition& partition, const Copy& copy, WallTime now) {
  const State& stored = last_.state;
  const auto before = stored.copies.find(partition);
  if (before == stored.copies.end() || before->second.start == before->second.end) return;
  if (partition.topic == offsets_topic) {
    const auto row = stored.offsets.lower_bound({partition.partition});
    if (row == stored.offsets.end() || row->first.source != partition.partition) return;
  } else {
    const auto then = stored.topics.find(partition.topic);
    const auto topic = state_.topics.find(partition.topic);
    if (then == stored.topics.end() || topic == state_.topics.end()) return;
    if (then->second.id != topic->second.id) return;
  }
  if (MUTANT("CPY5")) return;
  state_.losses[copy.id] = {.partition = partition,
                            .from = copy.start,
                            .to = copy.end,
                            .time = to_timestamp(now),
                            .kind = LossKind::diverged,
                            .last_point = last_stored(),
                            .last_exact = last_.header.last_exact};
}

/// A copy that was replaced on request was never compared with the log, which may be shorter.
void Recorder::check_predecessor(const TopicPartition& partition, Offset target, WallTime now) {
  const auto stored = last_.state.copies.find(partition);
  if (stored == last_.state.copies.end() || stored->second.end <= target) return;
  if (stored->second.id != copy(partition)->id && !state_.losses.contains(stored->second.id))
    note_divergence(partition, stored->second, now);
}

void Recorder::begin_copy(const TopicPartition& partition, Offset start, WallTime now) {
  Copy fresh{.start = start, .end = start, .begun = to_timestamp(now), .bytes = 0};
  if (partition.topic == transactions_topic) {
    watches_[partition] = {std::move(fresh), {}};
    return;
  }
  if (partition.topic == offsets_topic) forget_offsets(partition.partition, state_.offsets);
  fresh.id = next_copy_++;
  if (partition.topic != offsets_topic) first_copies_.insert(fresh.id);
  state_.copies[partition] = std::move(fresh);
  state_.renewals.erase(partition);
  attempts_.erase(partition);
}

// ---- records ----

Result<CopyStep> Recorder::take(const TopicPartition& partition, const Fetched& fetched,
                                Offset target, WallTime now) {
  Copy* const copy = find(partition);
  ASSERT(copy != nullptr, "only a copied partition is fetched");
  const auto outdated = [&] {
    copy_anew(partition);
    return CopyStep::outdated;
  };
  const auto diverged = [&] {
    if (copy->start < copy->end) diverged_.insert(partition);
    return outdated();
  };
  if (fetched.diverges || fetched.error == ErrorCode::offset_out_of_range) return diverged();
  if (fetched.error != ErrorCode::none) return fail(fetched.error, "the fetch was rejected");
  if (fetched.repeats_last_batch) {
    const auto first = record::BatchIterator(fetched.records).next();
    if (!first || first->base_offset() >= copy->end) return CopyStep::waiting;
    if (!is_last_of(*first, *copy)) return diverged();
  }
  if (first_copies_.contains(copy->id)) check_predecessor(partition, target, now);
  TRY(const TakenBatches taken, take_below(fetched, *copy, target));
  if (taken.has_gap && copy->start < copy->end) {
    // Compaction has passed the copy. Between two points, delete.retention.ms may have had any
    // value. In a topic that is not compacted, the source has lost records instead.
    if (copy->has_caught_up && !first_copies_.contains(copy->id)) {
      const bool is_loss = expects_no_gaps(state_, partition, *copy);
      return is_loss && !MUTANT("CPY9") ? diverged() : outdated();
    }
    const std::int64_t needed = needed_retention(partition.topic, *copy, now);
    if (needed != 0 && !state_.topics.contains(partition.topic)) return outdated();
    copy->needed_retention = std::max(copy->needed_retention, needed);
    state_.renewals.erase(partition);  // only a later pass can confirm this one
  }
  const bool advances = taken.to > copy->end;
  TRY(extend(partition, *copy, taken, now));
  if (copy->end < target && (target != log_end || copy->end < fetched.high_watermark))
    return advances ? CopyStep::advanced : CopyStep::waiting;
  // Below exact_from, further gaps are expected, and must not discard a long copy.
  if (!copy->has_caught_up && copy->end >= copy->exact_from) {
    copy->has_caught_up = true;
    copy->first_bytes = copy->bytes.value_or(0);
  }
  return CopyStep::done;
}

/// For a copy that meets a gap. A tombstone outlives the values that it deletes by
/// delete.retention.ms, so the result is 0 if the copy read its first record within that time.
std::int64_t Recorder::needed_retention(const std::string& topic, const Copy& copy,
                                        WallTime now) const {
  if (!may_be_compacted(topic)) return 0;  // the gaps of a restored log
  static const Topic unknown;
  const auto row = state_.topics.find(topic);
  const Topic& known = row == state_.topics.end() ? unknown : row->second;
  const std::int64_t took = std::abs(to_timestamp(now) - copy.begun);
  if (took < tombstone_retention(known) || MUTANT("CPY2")) return 0;
  return retention_for(took);
}

Result<> Recorder::extend(const TopicPartition& partition, Copy& copy, const TakenBatches& taken,
                          WallTime now) {
  if (taken.to == copy.end) return {};
  ASSERT(taken.to > copy.end, "a copy only grows");
  if (copy.start == copy.end) {  // it may have waited long for its turn
    copy.begun = to_timestamp(now);
    copy.bytes = 0;
    copy.absent_offsets = copy.end.value();
    copy.needed_retention = 0;
  }
  const std::int64_t offsets = taken.to.value() - copy.end.value();
  TRY(absorb(partition, copy, taken.batches, taken.to, now));
  copy.end = taken.to;
  copy.epoch = taken.last ? taken.last->leader_epoch() : no_epoch;  // one may begin in a gap
  copy.last_checksum = taken.last && !taken.converted ? taken.last->crc() : 0;
  copy.absent_offsets += offsets - taken.records;
  if (copy.bytes) *copy.bytes += taken.batches.size();
  if (taken.has_gap) copy.exact_from = std::max(copy.exact_from, taken.high_watermark);
  return {};
}

Result<> Recorder::absorb(const TopicPartition& partition, Copy& copy, BytesView batches, Offset to,
                          WallTime now) {
  Extent extent{.copy = copy.id, .from = copy.end, .to = to};
  const auto watch = watches_.find(partition);
  const bool has_offsets = partition.topic == offsets_topic;
  Offset next = copy.end;
  // The offsets that the source has lost may have had the marker of an open transaction. A renewal
  // is exempt, because only compaction causes one.
  const auto skip_to = [&](Offset offset) {
    if (offset > next && !copy.open_transactions.empty() && &copy == find(partition) &&
        expects_no_gaps(state_, partition, copy))
      state_.losses[copy.id] = {partition, next, offset, to_timestamp(now)};
  };
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    skip_to(batch->base_offset());
    next = batch->next_offset();
    if (watch != watches_.end()) {
      watch->second.second.read(*batch);
    } else if (!has_offsets) {
      note_batch(*batch, copy, extent);
    } else {
      TRY(replay_offsets(partition.partition, *batch, state_.offsets));
      copy.end = batch->next_offset();  // a marker must not be replayed after later commits
    }
  }
  skip_to(to);
  if (watch != watches_.end() || has_offsets) return {};
  if (copy.next_pack == 0) copy.first_pack = next_pack_;
  copy.next_pack = next_pack_ + 1;
  open_pack_.add(std::move(extent), batches);
  return {};
}

bool Recorder::has_no_commit_since(const Offsets& before) const {
  return MUTANT("B1") || std::ranges::all_of(before, [this](const auto& end) {
           const auto watch = watches_.find(end.first);
           // Compaction may have removed a PrepareCommit in favour of a later record.
           return watch != watches_.end() && !outdated_.contains(end.first) &&
                  watch->second.first.exact_from <= end.second &&
                  watch->second.second.is_quiet_since(end.second);
         });
}

std::vector<TopicPartition> Recorder::compacted_past(const Offsets& cut) const {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, end] : cut) {
    const Copy* const known = copy(partition);
    if (known != nullptr && known->exact_from > end && !MUTANT("B9"))
      partitions.push_back(partition);
  }
  return partitions;
}

// ---- packs and points ----

void Recorder::skip_packs_below(std::uint64_t number) {
  ASSERT(open_pack_.is_empty(), "the copies name the open pack by its number");
  if (number > next_pack_) state_.sessions[std::exchange(next_pack_, number)] = session_;
}

std::optional<BuiltPack> Recorder::close_pack(Bytes spare) {
  if (open_pack_.is_empty()) return std::nullopt;
  const PackName name{.number = next_pack_++, .session = session_};
  if (!belongs_to(state_.sessions, name)) state_.sessions[name.number] = session_;
  return open_pack_.finish(name, std::move(spare));
}

bool Recorder::has_changed(const PointHeader& header) const {
  Changes changes = difference(last_.state, state_);
  // The writer's own heartbeats advance __consumer_offsets.
  erase_partitions(changes.copies, offsets_topic);
  const PointHeader& last = last_.header;
  return changes != Changes() || last.number == 0 || header.kind != last.kind ||
         header.selection != last.selection || header.omissions != last.omissions;
}

Bytes Recorder::encode_next(PointHeader header) {
  ASSERT(open_pack_.is_empty(), "a point follows its packs");
  trim_losses(state_);
  const PointHeader& last = last_.header;
  header.number = last.number + 1;
  // A search by time needs rising times. After a longer jump, the earlier clock was the wrong one.
  if (last.time - header.time < longest_clock_jump_ms)
    header.time = std::max(header.time, last.time);
  header.base = last_.ends_chain(header.time) ? header.number : last.base;
  header.previous_checksum = last_.checksum;
  const LastSeen own{header.number, header.time};
  header.last_exact = header.kind == PointKind::exact ? own : last.last_exact;
  header.last_whole = header.kind != PointKind::partial ? own : last.last_whole;
  header.session = session_;
  header.next_copy = next_copy_;
  header.next_pack = next_pack_;
  header.offsets_topic_id = offsets_topic_id_;
  if (header.is_base()) return encode_point(header, difference(State(), state_));
  return encode_point(header, difference(last_.state, state_));
}

void Recorder::note_stored(BytesView point) {
  const Result<StoredPoint> stored = decode_point(point);
  ASSERT(stored && last_.advance(*stored), "a writer can read its own point");
  if (last_.header.kind != PointKind::partial) first_copies_.clear();
}

}  // namespace cairn::backup
