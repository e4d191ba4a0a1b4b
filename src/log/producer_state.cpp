// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/producer_state.hpp>

namespace cairn::log {
namespace {

using record::BatchView;

bool follows(std::int32_t last, std::int32_t next) {
  return next == record::advance_sequence(last, 1);
}

std::unexpected<Error> out_of_order(const char* why) {
  return fail(ErrorCode::out_of_order_sequence_number, why);
}

/// KIP-98, KIP-360: a new epoch begins at 0; a producer that this log does not know, or of whom it
/// knows no batch of this epoch because a marker fenced the older one, is checked by epoch alone.
Result<> check_sequence(const ProducerEntry& entry, const BatchView& batch) {
  if (batch.producer_epoch() != entry.epoch) {
    if (batch.base_sequence() == 0 || entry.epoch == no_producer_epoch) return {};
    return out_of_order("a new producer epoch must begin with sequence 0");
  }
  const std::int32_t last = entry.last_sequence();
  const bool in_order =
      last == no_sequence ? batch.base_sequence() == 0 : follows(last, batch.base_sequence());
  if (in_order) return {};
  return out_of_order("the sequence number does not follow the producer's last one");
}

std::optional<Duplicate> find_duplicate(const ProducerEntry& entry, const BatchView& batch) {
  if (batch.producer_epoch() != entry.epoch || batch.base_sequence() < 0) return std::nullopt;
  for (const ProducerBatch& known : entry.kept()) {
    if (known.first_sequence() == batch.base_sequence() &&
        known.last_sequence == batch.last_sequence()) {
      return Duplicate{known.first_offset(), known.last_offset, known.timestamp};
    }
  }
  return std::nullopt;
}

bool has_open_transaction(const ProducerEntry* entry, ProducerEpoch epoch) {
  return entry != nullptr && entry->transaction_first_offset && entry->epoch == epoch;
}

/// A marker that raises the epoch has come before if the epoch is known and nothing is open: its
/// coordinator has not heard of it. The last epoch of all has no next one.
Result<> check_marker(const ProducerEntry& entry, const BatchView& batch, record::EpochRule rule) {
  constexpr ProducerEpoch last_of_all(std::numeric_limits<std::int16_t>::max());
  const ProducerEpoch epoch = batch.producer_epoch();
  const bool ends_own_epoch = epoch == entry.epoch && entry.transaction_first_offset;
  if (epoch < entry.epoch ||
      (rule == record::EpochRule::raised && ends_own_epoch && epoch != last_of_all)) {
    return fail(ErrorCode::invalid_producer_epoch, "the marker has an old producer epoch");
  }
  TRY(const auto marker, record::parse_marker_batch(batch));
  if (marker.coordinator_epoch < entry.coordinator_epoch) {
    return fail(ErrorCode::transaction_coordinator_fenced,
                "the marker has an old coordinator epoch");
  }
  return {};
}

/// What `known` has of the same epoch before the batches of `entry`.
void remember_older(ProducerEntry& entry, const ProducerEntry& known) {
  if (known.epoch != entry.epoch || entry.batch_count == 0) return;
  const std::span<const ProducerBatch> kept = known.kept();
  for (auto batch = kept.rbegin(); batch != kept.rend(); ++batch) {
    if (batch->last_offset >= entry.batches.front().first_offset()) continue;
    if (!entry.add_before(*batch)) return;
  }
}

/// Timestamps are what clients said, so their difference may not fit 64 bits.
bool is_expired(const ProducerEntry& entry, std::int64_t now_ms, std::int64_t expiration_ms) {
  const __int128 age = static_cast<__int128>(now_ms) - entry.last_timestamp;
  return !entry.transaction_first_offset && age >= expiration_ms;
}

}  // namespace

std::int32_t ProducerBatch::first_sequence() const {
  if (last_sequence < 0) return no_sequence;
  return record::advance_sequence(last_sequence, -std::int64_t{offset_delta});
}

std::int32_t ProducerEntry::last_sequence() const {
  return batch_count == 0 ? no_sequence : batches[batch_count - 1U].last_sequence;
}

Offset ProducerEntry::last_offset() const {
  return batch_count == 0 ? no_offset : batches[batch_count - 1U].last_offset;
}

std::int32_t ProducerEntry::last_offset_delta() const {
  return batch_count == 0 ? 0 : batches[batch_count - 1U].offset_delta;
}

void ProducerEntry::add(const ProducerBatch& batch) {
  if (batch_count == kept_batches) {
    std::shift_left(batches.begin(), batches.end(), 1);
    --batch_count;
  }
  batches[batch_count++] = batch;
}

bool ProducerEntry::add_before(const ProducerBatch& batch) {
  if (batch_count == 0 || batch_count == kept_batches || batch.last_sequence < 0) return false;
  const ProducerBatch& oldest = batches.front();
  if (oldest.last_sequence < 0 || batch.last_offset >= oldest.first_offset()) return false;
  if (!follows(batch.last_sequence, oldest.first_sequence())) return false;
  std::shift_right(batches.begin(), batches.end(), 1);
  batches.front() = batch;
  ++batch_count;
  return true;
}

const ProducerState::Known& ProducerState::known() const {
  static const Known none;
  return known_ ? *known_ : none;
}

Result<std::optional<Duplicate>> ProducerState::check(const BatchView& batch,
                                                      const Admission& admission) const {
  if (!batch.has_producer()) return std::nullopt;
  const ProducerEntry* const entry = find(batch.producer_id());
  if (batch.is_control()) {
    if (!entry) return std::nullopt;
    TRY(check_marker(*entry, batch, admission.rule));
    return std::nullopt;
  }
  const bool from_client = admission.origin == record::Origin::client;
  if (entry && from_client && !MUTANT("I6-duplicate")) {
    if (const auto duplicate = find_duplicate(*entry, batch)) return duplicate;
  }
  if (entry && batch.producer_epoch() < entry->epoch && !MUTANT("T6")) {
    return fail(ErrorCode::invalid_producer_epoch, "the producer has a newer epoch");
  }
  if (admission.guarded && batch.is_transactional()) {
    TRY(check_transaction(batch.producer_id(), batch.producer_epoch(), admission.guard));
    if (!has_open_transaction(entry, batch.producer_epoch())) {
      TRY(check_first(batch, entry));
    }
  }
  // Group coordinators give the offsets that they commit no sequences of their own.
  if (entry && from_client && batch.base_sequence() >= 0) {
    TRY(check_sequence(*entry, batch));
  }
  if (entry && entry->transaction_first_offset && !batch.is_transactional()) {
    return fail(ErrorCode::invalid_txn_state, "non-transactional batch during an open transaction");
  }
  return std::nullopt;
}

Result<> ProducerState::check_transaction(ProducerId id, ProducerEpoch epoch,
                                          std::optional<TransactionGuard> guard) const {
  const ProducerEntry* const entry = find(id);
  if (entry && epoch < entry->epoch) {
    return fail(ErrorCode::invalid_producer_epoch, "the producer has a newer epoch");
  }
  if (has_open_transaction(entry, epoch)) return {};
  const auto* guarded = known().guards.find(id);
  if (guarded && guard == guarded->guard && guarded->epoch == epoch) return {};
  if (MUTANT("T8")) return {};
  return fail(ErrorCode::invalid_txn_state, "the transaction has ended, or never began");
}

/// The first batch of a transaction here.
Result<> ProducerState::check_first(const BatchView& batch, const ProducerEntry* entry) const {
  const auto* guarded = known().guards.find(batch.producer_id());
  if (!guarded) return {};
  // An earlier batch of the transaction was refused and will come again.
  if (batch.base_sequence() > guarded->lowest_sequence) {
    return out_of_order("an earlier batch of the transaction must be retried first");
  }
  const bool begins_anew = guarded->rule == record::EpochRule::raised && entry == nullptr;
  if (begins_anew && batch.base_sequence() != 0) {
    return out_of_order("a transaction must begin with sequence 0");
  }
  return {};
}

Result<std::optional<TransactionGuard>> ProducerState::begin_transaction(
    const FirstOfTransaction& batch, std::int64_t now_ms) {
  const ProducerEntry* const entry = find(batch.producer);
  if (entry && batch.epoch < entry->epoch) {
    return fail(ErrorCode::invalid_producer_epoch, "the producer has a newer epoch");
  }
  if (has_open_transaction(entry, batch.epoch)) return std::nullopt;
  if (!known_) known_ = std::make_unique<Known>();
  return known_->guards.raise(batch.producer, {.guard = {},
                                               .epoch = batch.epoch,
                                               .lowest_sequence = batch.sequence,
                                               .rule = batch.rule,
                                               .since = now_ms});
}

std::optional<AbortedTransaction> ProducerState::apply(const BatchView& batch) {
  end_offset_ = std::max(end_offset_, batch.next_offset());
  if (!batch.has_producer()) return std::nullopt;
  if (batch.is_control()) return apply_marker(batch);
  apply_data(batch);
  return std::nullopt;
}

ProducerEntry& ProducerState::entry_for(ProducerId id) {
  if (!known_) known_ = std::make_unique<Known>();
  ProducerEntry& entry = known_->producers[id];
  entry.id = id;
  return entry;
}

void ProducerState::apply_data(const BatchView& batch) {
  ProducerEntry& entry = entry_for(batch.producer_id());
  if (entry.epoch != batch.producer_epoch()) {
    entry.epoch = batch.producer_epoch();
    entry.batch_count = 0;
  }
  entry.add({.last_sequence = batch.last_sequence(),
             .last_offset = batch.last_offset(),
             .offset_delta = batch.last_offset_delta(),
             .timestamp = batch.max_timestamp()});
  entry.last_timestamp = batch.max_timestamp();
  if (batch.is_transactional()) known_->guards.lower(entry.id);
  if (batch.is_transactional() && !entry.transaction_first_offset) {
    entry.transaction_first_offset = batch.base_offset();
    known_->open.emplace(batch.base_offset(), entry.id);
  }
}

std::optional<AbortedTransaction> ProducerState::apply_marker(const BatchView& batch) {
  // The cleaner empties a control batch once its whole transaction is gone; the epoch still counts.
  const bool emptied = batch.record_count() == 0;
  const auto marker = record::parse_marker_batch(batch);
  if (!marker && !emptied) return std::nullopt;
  ProducerEntry& entry = entry_for(batch.producer_id());
  known_->guards.on_marker(entry.id, batch.producer_epoch());
  if (entry.epoch != batch.producer_epoch()) {
    entry.epoch = batch.producer_epoch();
    entry.batch_count = 0;
  }
  if (emptied) {
    entry.last_timestamp = std::max(entry.last_timestamp, batch.max_timestamp());
    if (entry.transaction_first_offset) known_->open.erase(*entry.transaction_first_offset);
    entry.transaction_first_offset.reset();  // an older snapshot may call it open
    return std::nullopt;
  }
  entry.coordinator_epoch = marker->coordinator_epoch;
  entry.last_timestamp = batch.max_timestamp();
  if (!entry.transaction_first_offset) return std::nullopt;

  const Offset first = *std::exchange(entry.transaction_first_offset, std::nullopt);
  auto& open = known_->open;
  open.erase(first);
  if (!MUTANT("T7")) known_->unreplicated.emplace(first, batch.base_offset());
  if (marker->type != record::ControlType::abort) return std::nullopt;
  return AbortedTransaction{
      .producer_id = entry.id,
      .first_offset = first,
      .last_offset = batch.base_offset(),
      .last_stable_offset = open.empty() ? batch.next_offset() : open.begin()->first};
}

std::optional<Offset> ProducerState::first_unstable_offset() const {
  const auto& open = known().open;
  const auto& unreplicated = known().unreplicated;
  std::optional<Offset> first;
  if (!open.empty()) first = open.begin()->first;
  if (!unreplicated.empty()) {
    const Offset decided = unreplicated.begin()->first;
    first = first ? std::min(*first, decided) : decided;
  }
  return first;
}

void ProducerState::on_high_watermark(Offset high_watermark) {
  if (!known_) return;
  std::erase_if(known_->unreplicated, [high_watermark](const auto& transaction) {
    return transaction.second < high_watermark;
  });
}

std::size_t ProducerState::expire(std::int64_t now_ms) {
  if (!known_) return 0;
  known_->guards.expire(now_ms - options_.expiration_ms);
  return std::erase_if(known_->producers, [this, now_ms](const auto& producer) {
    return is_expired(producer.second, now_ms, options_.expiration_ms);
  });
}

void ProducerState::clear(Offset end_offset) {
  end_offset_ = end_offset;
  if (!known_) return;
  known_->producers.clear();
  known_->open.clear();
  // A snapshot says no more of what was decided before it.
  std::erase_if(known_->unreplicated,
                [end_offset](const auto& transaction) { return transaction.second >= end_offset; });
}

void ProducerState::load(std::span<const ProducerEntry> snapshot, Offset end_offset,
                         std::int64_t now_ms) {
  end_offset_ = end_offset;
  if (!known_ && snapshot.empty()) return;
  if (!known_) known_ = std::make_unique<Known>();
  const auto before = std::exchange(known_->producers, {});
  known_->open.clear();
  for (const ProducerEntry& entry : snapshot) {
    if (is_expired(entry, now_ms, options_.expiration_ms)) continue;
    ProducerEntry& taken = known_->producers[entry.id] = entry;
    if (const auto same = before.find(entry.id); same != before.end()) {
      remember_older(taken, same->second);
    }
    if (entry.transaction_first_offset) {
      known_->open.emplace(*entry.transaction_first_offset, entry.id);
    }
  }
}

void ProducerState::on_log_start(Offset log_start) {
  on_high_watermark(log_start);
  end_offset_ = std::max(end_offset_, log_start);
}

std::vector<ProducerEntry> ProducerState::entries() const {
  std::vector<ProducerEntry> entries;
  entries.reserve(size());
  for (const auto& [id, entry] : known().producers) entries.push_back(entry);
  std::ranges::sort(entries, {}, &ProducerEntry::id);
  return entries;
}

const ProducerEntry* ProducerState::find(ProducerId id) const {
  const auto found = known().producers.find(id);
  return found == known().producers.end() ? nullptr : &found->second;
}

std::optional<ProducerEntry> ProducerState::entry(ProducerId id) const {
  const ProducerEntry* const found = find(id);
  return found ? std::optional(*found) : std::nullopt;
}

}  // namespace cairn::log
