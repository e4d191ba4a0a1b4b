// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/recorder.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>
#include <cairn/record/control.hpp>
#include <cairn/record/legacy.hpp>

#include "group_offsets.hpp"

namespace cairn::backup {
namespace {

constexpr std::size_t most_losses = 100, most_deleted_topics = 1000;
constexpr std::int64_t longest_clock_jump_ms = 86'400'000;

/// The batches of a response that begin below the target.
struct Taken {
  BytesView batches = {};
  Offset to = {};
  Epoch epoch = no_epoch;
  std::uint32_t checksum = 0;
  bool has_gap = false;
};

Result<Taken> take_below(BytesView records, const Copy& copy, Offset target) {
  Taken taken{.to = copy.end, .epoch = copy.epoch};
  record::BatchIterator batches(records, record::BatchIterator::Check::crc);
  std::size_t begin = 0, end = 0;
  while (taken.to < target) {
    const auto batch = batches.next();
    if (!batch) break;
    if (batch->next_offset() <= copy.end && begin == end) {
      begin = end = batches.position();
      continue;
    }
    if (batch->last_offset_delta() < 0 || (begin != end && batch->base_offset() < taken.to))
      return fail(ErrorCode::corrupt_message, "the offsets of its batches do not rise");
    taken.has_gap |= batch->base_offset() > taken.to;
    taken.to = std::min(batch->base_offset(), target);
    taken.epoch = no_epoch;  // an epoch may have begun in the gap
    taken.checksum = 0;
    if (batch->base_offset() >= target) break;
    taken.has_gap |= batch->record_count() <= batch->last_offset_delta();
    taken.to = batch->next_offset();
    taken.epoch = batch->leader_epoch();
    taken.checksum = batch->crc();
    end = batches.position();
  }
  const bool is_corrupt =
      batches.fault() != record::BatchFault::none && batches.fault() != record::BatchFault::cut;
  if (is_corrupt && taken.to == copy.end)
    return fail(ErrorCode::corrupt_message, "a batch is corrupt on the broker");
  taken.batches = records.subspan(begin, end - begin);
  return taken;
}

/// REQUIRES: the batch has the copy's last offset. Compaction keeps a batch's offsets and epoch.
bool is_last_of(const record::BatchView& batch, const Copy& copy) {
  const bool is_cleaned =
      batch.record_count() <= batch.last_offset_delta() || batch.has_delete_horizon();
  return batch.next_offset() == copy.end && batch.leader_epoch() == copy.epoch &&
         (is_cleaned || batch.crc() == copy.last_checksum);
}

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

// ---- which copies there are ----

bool Recorder::is_of_rebuilt_cluster(const ClusterView& view,
                                     const std::set<std::string>& hidden) const {
  const auto is_gone = [&](std::string_view name, TopicId id) {
    const auto viewed = view.topics.find(name);
    return viewed == view.topics.end() ? !hidden.contains(std::string(name))
                                       : viewed->second.id != id;
  };
  return view.is_complete() && !state_.topics.empty() && !offsets_topic_id_.is_zero() &&
         is_gone(offsets_topic, offsets_topic_id_) &&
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
    state_.deleted_topics[{name, id}] = {last_.header.number, last_.header.time};
  if (state_.deleted_topics.size() > most_deleted_topics) {
    state_.deleted_topics.erase(std::ranges::min_element(
        state_.deleted_topics, {}, [](const auto& row) { return row.second.point; }));
  }
  state_.topics.erase(name);
  erase_partitions(state_.copies, name);
  std::erase_if(state_.losses, [&](const auto& row) { return row.second.partition.topic == name; });
}

void Recorder::note_starts(const Offsets& starts, WallTime now) {
  for (const auto& [partition, start] : starts) {
    Copy* const known = find(partition);
    const bool is_outdated = outdated_.erase(partition) > 0;
    const bool is_overtaken = known != nullptr && start > known->end;
    if (is_overtaken && known->has_caught_up && state_.topics.contains(partition.topic)) {
      state_.losses[known->id] = {partition, known->end, start, to_timestamp(now)};
      if (state_.losses.size() > most_losses) state_.losses.erase(state_.losses.begin());
    }
    if (known == nullptr || is_outdated || is_overtaken) {
      begin_copy(partition, start, now);
    } else {
      known->start = std::max(known->start, start);
    }
  }
}

void Recorder::begin_copy(const TopicPartition& partition, Offset start, WallTime now) {
  Copy fresh{.start = start, .end = start, .begun = to_timestamp(now)};
  if (partition.topic == transactions_topic) {
    watches_[partition] = {std::move(fresh), {}};
    return;
  }
  if (partition.topic == offsets_topic) forget_offsets(partition.partition, state_.offsets);
  fresh.id = next_copy_++;
  state_.copies[partition] = std::move(fresh);
}

void Recorder::refresh_compacted(Duration age, WallTime now) {
  const TopicPartition* oldest = nullptr;
  std::int64_t begun = to_timestamp(now - std::chrono::floor<std::chrono::milliseconds>(age));
  for (const auto& [partition, copy] : state_.copies) {
    if (copy.begun >= begun || copy.start == copy.end || !copy.has_caught_up) continue;
    const auto topic = state_.topics.find(partition.topic);
    if (topic == state_.topics.end()) continue;
    const auto policy = topic->second.effective.find("cleanup.policy");
    if (policy == topic->second.effective.end() || !policy->second.contains("compact")) continue;
    oldest = &partition;
    begun = copy.begun;
  }
  if (oldest != nullptr) outdated_.insert(*oldest);
}

// ---- records ----

Result<CopyStep> Recorder::take(const TopicPartition& partition, const Fetched& fetched,
                                Offset target, WallTime now) {
  Copy* const copy = find(partition);
  ASSERT(copy != nullptr, "only a copied partition is fetched");
  const auto outdated = [&] {
    outdated_.insert(partition);
    return CopyStep::outdated;
  };
  if (fetched.diverges || fetched.error == ErrorCode::offset_out_of_range) return outdated();
  if (fetched.error != ErrorCode::none) return fail(fetched.error, "the fetch was rejected");
  if (fetched.repeats_last_batch) {
    const auto first = record::BatchIterator(fetched.records).next();
    if (!first || first->base_offset() >= copy->end) return CopyStep::waiting;
    if (!is_last_of(*first, *copy)) return outdated();
  }
  Bytes converted;
  if (record::holds_legacy(fetched.records))
    converted = record::up_convert_all(fetched.records, record::ConvertedTo::store);
  TRY(const Taken taken,
      take_below(converted.empty() ? fetched.records : converted, *copy, target));
  if (taken.has_gap && may_lack_tombstones(partition.topic, *copy, now)) return outdated();
  const bool advances = taken.to > copy->end;
  if (advances) {
    TRY(absorb(partition, *copy, taken.batches, taken.to));
    copy->end = taken.to;
    copy->epoch = taken.epoch;
    copy->last_checksum = converted.empty() ? taken.checksum : 0;
  }
  if (taken.has_gap) copy->exact_from = std::max(copy->exact_from, fetched.high_watermark);
  if (copy->end < target && (target != log_end || copy->end < fetched.high_watermark))
    return advances ? CopyStep::advanced : CopyStep::waiting;
  copy->has_caught_up = true;
  return CopyStep::done;
}

/// Compaction has passed the copy's end. Between two points, delete.retention.ms may have had any
/// value. A first copy relies on it, but gets at least a minute, or it would never end.
bool Recorder::may_lack_tombstones(const std::string& topic, const Copy& copy, WallTime now) const {
  if (copy.start == copy.end) return false;
  if (copy.has_caught_up) return true;
  std::int64_t kept_ms = 86'400'000;
  if (const auto known = state_.topics.find(topic); known != state_.topics.end()) {
    const auto value = known->second.effective.find("delete.retention.ms");
    if (value != known->second.effective.end())
      kept_ms = text::number<std::int64_t>(value->second).value_or(kept_ms);
  }
  return std::abs(to_timestamp(now) - copy.begun) >= std::max<std::int64_t>(kept_ms, 60'000);
}

Result<> Recorder::absorb(const TopicPartition& partition, Copy& copy, BytesView batches,
                          Offset to) {
  Extent extent{.copy = copy.id, .from = copy.end, .to = to};
  const auto watch = watches_.find(partition);
  const bool has_offsets = partition.topic == offsets_topic;
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    if (watch != watches_.end()) {
      watch->second.second.read(*batch);
    } else if (!has_offsets) {
      note_batch(*batch, copy, extent);
    } else {
      TRY(replay_offsets(partition.partition, *batch, state_.offsets));
      copy.end = batch->next_offset();  // a marker must not be replayed after later commits
    }
  }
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

Bytes Recorder::encode_next(PointHeader header) const {
  ASSERT(open_pack_.is_empty(), "a point follows its packs");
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
  header.next_copy = next_copy_;
  header.next_pack = next_pack_;
  header.offsets_topic_id = offsets_topic_id_;
  if (header.is_base()) return encode_point(header, difference(State(), state_));
  return encode_point(header, difference(last_.state, state_));
}

void Recorder::note_stored(BytesView point) {
  const Result<StoredPoint> stored = decode_point(point);
  ASSERT(stored && last_.advance(*stored), "a writer can read its own point");
}

}  // namespace cairn::backup
