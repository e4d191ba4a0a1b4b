// SPDX-License-Identifier: Apache-2.0
// The durable state of a share partition (KIP-932), which is one share group's progress in one
// partition, and the requests that read and change it. The partition's leader sends them to the
// share coordinator. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/ids.hpp>

namespace cairn::share {

struct ShareKey {
  std::string group;
  TopicId topic;
  std::int32_t partition = 0;

  auto operator<=>(const ShareKey&) const = default;
};

/// "group:topicId:partition". Its hash selects the partition of `__share_group_state`.
std::string coordinator_key(const ShareKey& key);
bool is_coordinator_key(std::string_view text);

/// `acquired` is never stored.
enum class DeliveryState : std::int8_t { available, acquired, acknowledged, archiving, archived };

struct StateBatch {
  Offset first, last;
  DeliveryState state = DeliveryState::available;
  std::int16_t delivery_count = 0;

  bool operator==(const StateBatch&) const = default;
};

struct ShareState {
  std::int32_t state_epoch = 0;
  Epoch leader_epoch{0};
  Offset start = no_offset;           // no_offset: share.auto.offset.reset decides
  std::int32_t complete_count = -1;   // acknowledged or archived records from `start` on
  std::vector<StateBatch> batches{};  // other offsets are available and were never delivered

  bool operator==(const ShareState&) const = default;
};

/// Sorted batches without overlaps, from `start` on. Where batches overlap, the higher delivery
/// count wins, and then the higher state. A write that arrives late or twice is therefore harmless.
std::vector<StateBatch> merge_batches(const std::vector<StateBatch>& batches, Offset start);

enum class StateOperation : std::uint8_t { initialize, read, write, remove, summarize };

struct StateRequest {
  StateOperation operation = StateOperation::read;
  ShareKey key;
  ShareState state{};  // the fields that the operation's request has
};

/// The conversion from and to the batches of messages and records.
template <class Row>
std::vector<StateBatch> from_batch_rows(const std::vector<Row>& rows) {
  std::vector<StateBatch> batches;
  batches.reserve(rows.size());
  for (const Row& row : rows) {
    batches.push_back({Offset(row.first_offset), Offset(row.last_offset),
                       DeliveryState(row.delivery_state), row.delivery_count});
  }
  return batches;
}

template <class Row>
void to_batch_rows(const std::vector<StateBatch>& batches, std::vector<Row>& rows) {
  for (const StateBatch& batch : batches) {
    rows.push_back({.first_offset = batch.first.value(),
                    .last_offset = batch.last.value(),
                    .delivery_state = static_cast<std::int8_t>(batch.state),
                    .delivery_count = batch.delivery_count});
  }
}

}  // namespace cairn::share
