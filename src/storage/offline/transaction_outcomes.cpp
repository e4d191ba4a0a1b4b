// SPDX-License-Identifier: Apache-2.0
#include "transaction_outcomes.hpp"

#include <algorithm>
#include <ranges>

#include <cairn/base/mutant.hpp>

namespace cairn::storage {

using record::BatchView;
using record::ControlType;

namespace {

constexpr Offset no_transaction(INT64_MAX);
constexpr std::size_t coordinator_epoch_at = marker_batch_size - 5;

/// The marker of this producer and type, if the checksum of the corrupt batch confirms it. Each
/// field is taken from the batch, or from a second source in case it is the corrupt one.
std::optional<Bytes> confirm_marker(BytesView corrupt, ProducerId producer, ProducerEpoch epoch,
                                    ControlType type) {
  const BatchView stored = BatchView::trusted(corrupt);
  const record::EndTransactionMarker marker{
      type, load_big_endian<std::int32_t>(corrupt.data() + coordinator_epoch_at)};
  const ProducerEpoch raised(static_cast<std::int16_t>(epoch.value() + 1));
  for (const ProducerEpoch one : {stored.producer_epoch(), epoch, raised}) {
    for (const std::int64_t timestamp : {stored.base_timestamp(), stored.max_timestamp()}) {
      Bytes batch = record::build_marker_batch(marker, producer, one, timestamp);
      if (BatchView::trusted(batch).crc() == stored.crc()) return batch;
    }
  }
  return std::nullopt;
}

/// Whether the batch differs from such a marker only in its checksum or coordinator epoch.
bool resembles_marker(BytesView corrupt, ProducerId producer, ControlType type) {
  const BatchView stored = BatchView::trusted(corrupt);
  const Bytes batch = record::build_marker_batch({type, 0}, producer, stored.producer_epoch(),
                                                 stored.max_timestamp());
  constexpr std::size_t from = record::layout::attributes, size = coordinator_epoch_at - from;
  return std::ranges::equal(corrupt.subspan(from, size), BytesView(batch).subspan(from, size));
}

}  // namespace

TransactionOutcomes::TransactionOutcomes(std::span<const log::AbortedTransaction> aborted) {
  for (const log::AbortedTransaction& entry : aborted) aborted_.emplace(entry.last_offset, entry);
}

void TransactionOutcomes::on_snapshot(std::span<const log::ProducerEntry> producers) {
  std::map<ProducerId, Open> before = std::exchange(open_, {});
  for (const log::ProducerEntry& entry : producers) {
    if (!entry.transaction_first_offset) continue;
    const Offset first = *entry.transaction_first_offset;
    open_.emplace(entry.id, Open{entry.id, entry.epoch, first, std::max(first, entry.last_offset()),
                                 entry.last_timestamp});
  }
  for (const auto& [producer, open] : before) {
    const auto now = open_.find(producer);
    settle(open, {.first = now == open_.end() ? no_transaction : now->second.first});
  }
}

void TransactionOutcomes::on_batch(const BatchView& batch, bool is_removed) {
  if (!batch.is_transactional()) return;
  const ProducerId producer = batch.producer_id();
  auto found = open_.find(producer);
  if (!batch.is_control()) {
    // A transaction keeps its producer epoch.
    if (found != open_.end() && found->second.epoch != batch.producer_epoch()) {
      settle(open_.extract(found).mapped(), {.first = batch.base_offset()});
    }
    const Open begun{producer, batch.producer_epoch(), batch.base_offset(), no_offset, 0};
    Open& open = open_.try_emplace(producer, begun).first->second;
    open.last = batch.last_offset();
    open.timestamp = batch.max_timestamp();
    return;
  }
  if (found == open_.end()) return;
  const Open open = std::move(open_.extract(found).mapped());
  const auto marker = record::parse_marker_batch(batch);
  if (!marker) return;  // compaction has removed the whole transaction
  distrusts_index_ |= marker->type == ControlType::abort && !aborted_.contains(batch.base_offset());
  settle(open, sequel_of(producer, batch.base_offset(), marker->type));
  if (!is_removed) return;
  endings_.push_back({Ending::Basis::intact, producer, open.first, open.last, marker->type,
                      batch.base_offset(), to_bytes(batch.bytes())});
}

void TransactionOutcomes::on_hole(Hole hole) {
  std::map<Offset, Ending> known;
  for (const auto& [offset, bytes] : hole.suspects) {
    if (auto ending = read_marker(offset, bytes)) known.emplace(offset, *std::move(ending));
  }
  for (auto at = aborted_.lower_bound(hole.first); at != aborted_.lower_bound(hole.next); ++at) {
    const auto open = open_.find(at->second.producer_id);
    if (open == open_.end() || at->second.first_offset > open->second.last) continue;
    Ending ending = ending_of(open->second, Ending::Basis::evidence, ControlType::abort);
    ending.offset = at->first;
    known.emplace(at->first, std::move(ending));
  }
  const bool may_hide_marker =
      !hole.is_framed || std::ranges::any_of(std::views::keys(hole.suspects),
                                             [&](Offset at) { return !known.contains(at); });
  for (auto& [offset, ending] : known) end(std::move(ending));
  if (!may_hide_marker) return;
  for (auto& [producer, open] : open_) open.doubts.push_back({holes_.size(), open.last});
  holes_.push_back(std::move(hole));
}

bool TransactionOutcomes::has_doubts() const {
  return std::ranges::any_of(open_, [](const auto& one) { return !one.second.doubts.empty(); });
}

std::vector<Ending> TransactionOutcomes::finish() {
  for (const auto& [producer, open] : std::exchange(open_, {})) settle(open, {});
  std::ranges::sort(endings_, {},
                    [](const Ending& one) { return std::pair(one.offset, one.last); });
  return std::move(endings_);
}

/// The marker has the transaction's own producer epoch and the lowest coordinator epoch, so that it
/// fences neither the producer nor its coordinator.
Ending TransactionOutcomes::ending_of(const Open& open, Ending::Basis basis, ControlType type) {
  Bytes batch = record::build_marker_batch({type, 0}, open.producer, open.epoch, open.timestamp);
  return {basis, open.producer, open.first, open.last, type, no_offset, std::move(batch)};
}

std::optional<Ending> TransactionOutcomes::read_marker(Offset offset, BytesView bytes) const {
  if (bytes.size() != marker_batch_size) return std::nullopt;
  std::optional<Ending> likely;
  for (const auto& [producer, open] : open_) {
    for (const ControlType type : {ControlType::abort, ControlType::commit}) {
      Ending ending = ending_of(open, Ending::Basis::evidence, type);
      ending.offset = offset;
      if (auto batch = confirm_marker(bytes, producer, open.epoch, type)) {
        ending.batch = *std::move(batch);
        return ending;
      }
      const bool is_contradicted = type == ControlType::commit && aborted_.contains(offset);
      if (resembles_marker(bytes, producer, type) && !is_contradicted) likely = std::move(ending);
    }
  }
  return likely;
}

void TransactionOutcomes::end(Ending ending) {
  const auto found = open_.find(ending.producer);
  if (found == open_.end()) return;  // its transaction has ended earlier in the same hole
  settle(open_.extract(found).mapped(), sequel_of(ending.producer, ending.offset, ending.type));
  endings_.push_back(std::move(ending));
}

TransactionOutcomes::Sequel TransactionOutcomes::sequel_of(ProducerId producer, Offset marker,
                                                           ControlType type) const {
  if (type == ControlType::commit) return {.commits = true};
  const auto entry = aborted_.find(marker);
  if (entry == aborted_.end() || entry->second.producer_id != producer) return {};
  return {.first = entry->second.first_offset};
}

/// A transaction that was not aborted in a hole was committed there, or continued behind it.
void TransactionOutcomes::settle(const Open& open, Sequel sequel) {
  bool was_never_aborted = !distrusts_index_;
  for (const Doubt& doubt : std::views::reverse(open.doubts)) {
    if (sequel.first && *sequel.first <= doubt.last) continue;
    const Hole& hole = holes_[doubt.hole];
    was_never_aborted = (was_never_aborted && hole.has_complete_index) || MUTANT("FIX6");
    if (was_never_aborted && sequel.commits) continue;
    Ending ending = was_never_aborted && sequel.first
                        ? ending_of(open, Ending::Basis::evidence, ControlType::commit)
                        : ending_of(open, Ending::Basis::unknown, ControlType::abort);
    ending.last = doubt.last;
    // A torn write at the log's end is common, and its transaction may still be committed.
    const bool may_be_running = hole.is_tail && !sequel.first;
    if (!may_be_running) ending.offset = take_offset(hole);
    endings_.push_back(std::move(ending));
  }
}

/// Any offset of the hole will do, because the producer has no remaining batch in it.
Offset TransactionOutcomes::take_offset(const Hole& hole) {
  for (Offset offset = hole.first; offset < hole.next; offset = offset + 1) {
    if (std::ranges::find(endings_, offset, &Ending::offset) == endings_.end()) return offset;
  }
  return no_offset;
}

}  // namespace cairn::storage
