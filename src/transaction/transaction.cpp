// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <cairn/machine/prefixed.hpp>
#include <cairn/protocol/records/transaction/transaction_log_key.hpp>
#include <cairn/protocol/records/transaction/transaction_log_value.hpp>
#include <cairn/transaction/transaction.hpp>

namespace cairn::transaction {
namespace {

using protocol::TransactionLogKey;
using protocol::TransactionLogValue;

constexpr std::array<std::string_view, 8> names{"Empty",        "Ongoing",          "PrepareCommit",
                                                "PrepareAbort", "CompleteCommit",   "CompleteAbort",
                                                "Dead",         "PrepareEpochFence"};

/// Kafka ignores unknown tags.
constexpr std::uint32_t epoch_before_tag = 10'000;
constexpr std::int16_t client_level_with_epochs = 2;
constexpr std::int8_t last_stored_state = 5;

Bytes key_of(std::string_view id) {
  TransactionLogKey key;
  key.transactional_id = id;
  return machine::prefixed(TransactionLogKey::type, key, 0);
}

ProducerEpoch epoch_before_of(const TransactionLogValue& value) {
  for (const protocol::UnknownTag& tag : value.unknown_tags.view()) {
    if (tag.tag != epoch_before_tag || tag.data.size() != sizeof(std::int16_t)) continue;
    return ProducerEpoch(load_big_endian<std::int16_t>(tag.data.data()));
  }
  return no_producer_epoch;
}

Result<Transaction> from_value(const TransactionLogValue& value) {
  if (value.transaction_status < 0 || value.transaction_status > last_stored_state) {
    return fail(ErrorCode::corrupt_message, "unknown transaction state");
  }
  Transaction transaction{
      .producer = {ProducerId(value.producer_id), ProducerEpoch(value.producer_epoch)},
      .previous_producer = ProducerId(value.previous_producer_id),
      .next_producer = ProducerId(value.next_producer_id),
      .epoch_before = epoch_before_of(value),
      .timeout = Milliseconds(value.transaction_timeout_ms),
      .state = static_cast<State>(value.transaction_status),
      .updated = value.transaction_last_update_timestamp_ms,
      .started = value.transaction_start_timestamp_ms,
      .rule = value.client_transaction_version >= client_level_with_epochs
                  ? record::EpochRule::raised
                  : record::EpochRule::kept};
  if (!value.transaction_partitions) return transaction;
  Partitions::sequence_type partitions;
  for (const auto& topic : *value.transaction_partitions) {
    for (const std::int32_t partition : topic.partition_ids) {
      partitions.push_back({topic.topic, PartitionIndex(partition)});
    }
  }
  transaction.partitions.adopt_sequence(std::move(partitions));
  return transaction;
}

}  // namespace

std::string_view to_string(State state) { return names[static_cast<std::size_t>(state)]; }

bool is_state_name(std::string_view name) { return std::ranges::find(names, name) != names.end(); }

std::optional<State> state_named(std::string_view name) {
  const auto found = std::ranges::find(names, name) - names.begin();
  if (found > static_cast<std::ptrdiff_t>(State::dead)) return std::nullopt;
  return static_cast<State>(found);
}

Result<std::optional<Stored>> parse_record(BytesView key, std::optional<BytesView> value) {
  const auto type = machine::take_prefix(key);
  if (!type || *type != TransactionLogKey::type) return std::nullopt;
  TRY(auto id, protocol::decode<TransactionLogKey>(key, 0));
  Stored stored{std::move(id.transactional_id), std::nullopt};
  if (!value) return stored;
  TRY(const auto parsed, machine::decode_value<TransactionLogValue>(*value));
  TRY(stored.transaction, from_value(parsed));
  return stored;
}

Record to_record(std::string_view id, const Transaction& transaction, std::int16_t level) {
  const std::int16_t version = level > 0 ? 1 : 0;
  TransactionLogValue value;
  value.producer_id = transaction.producer.id.value();
  value.producer_epoch = transaction.producer.epoch.value();
  value.transaction_timeout_ms = static_cast<std::int32_t>(transaction.timeout.count());
  value.transaction_status = static_cast<std::int8_t>(transaction.state);
  value.transaction_last_update_timestamp_ms = transaction.updated;
  value.transaction_start_timestamp_ms = transaction.started;
  if (transaction.state == State::empty) {
    value.transaction_partitions.reset();
  } else {
    for (const TopicPartition& partition : transaction.partitions) {
      auto& topics = *value.transaction_partitions;
      if (topics.empty() || topics.back().topic != partition.topic) {
        topics.emplace_back().topic = partition.topic;
      }
      topics.back().partition_ids.push_back(partition.partition.value());
    }
  }
  if (version > 0) {
    value.previous_producer_id = transaction.previous_producer.value();
    value.next_producer_id = transaction.next_producer.value();
    const bool raises = transaction.rule == record::EpochRule::raised;
    value.client_transaction_version = raises ? client_level_with_epochs : std::int16_t{0};
    if (transaction.epoch_before != no_producer_epoch) {
      Bytes epoch(sizeof(std::int16_t));
      store_big_endian(epoch.data(), transaction.epoch_before.value());
      value.unknown_tags.push_back({epoch_before_tag, std::move(epoch)});
    }
  }
  return {key_of(id), machine::prefixed(version, value, version)};
}

Record tombstone(std::string_view id) { return {key_of(id), std::nullopt}; }

}  // namespace cairn::transaction
