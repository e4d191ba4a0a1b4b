// SPDX-License-Identifier: Apache-2.0
// The five APIs of the share coordinator (keys 83-87) differ only in which fields of a share state
// they carry. These functions copy the fields that a message has, in both directions. Pure.
#pragma once

#include <cairn/protocol/messages/delete_share_group_state.hpp>
#include <cairn/protocol/messages/initialize_share_group_state.hpp>
#include <cairn/protocol/messages/read_share_group_state.hpp>
#include <cairn/protocol/messages/read_share_group_state_summary.hpp>
#include <cairn/protocol/messages/write_share_group_state.hpp>
#include <cairn/share/state.hpp>

namespace cairn::broker {

template <class Request>
concept OfShareState = Request::routing == protocol::Routing::share_state;

template <OfShareState Request>
constexpr share::StateOperation operation_of() {
  using enum protocol::ApiKey;
  switch (Request::api_key) {
    case initialize_share_group_state:
      return share::StateOperation::initialize;
    case read_share_group_state:
      return share::StateOperation::read;
    case write_share_group_state:
      return share::StateOperation::write;
    case delete_share_group_state:
      return share::StateOperation::remove;
    default:
      return share::StateOperation::summarize;
  }
}

/// `row` is a partition of a request or of a response.
share::ShareState state_in_row(const auto& row) {
  share::ShareState state;
  if constexpr (requires { row.state_epoch; }) state.state_epoch = row.state_epoch;
  if constexpr (requires { row.leader_epoch; }) state.leader_epoch = Epoch(row.leader_epoch);
  if constexpr (requires { row.start_offset; }) state.start = Offset(row.start_offset);
  if constexpr (requires { row.delivery_complete_count; }) {
    state.complete_count = row.delivery_complete_count;
  }
  if constexpr (requires { row.state_batches; }) {
    state.batches = share::from_batch_rows(row.state_batches);
  }
  return state;
}

void put_state_in_row(auto& row, const share::ShareState& state) {
  if constexpr (requires { row.state_epoch; }) row.state_epoch = state.state_epoch;
  if constexpr (requires { row.leader_epoch; }) row.leader_epoch = state.leader_epoch.value();
  if constexpr (requires { row.start_offset; }) row.start_offset = state.start.value();
  if constexpr (requires { row.delivery_complete_count; }) {
    row.delivery_complete_count = state.complete_count;
  }
  if constexpr (requires { row.state_batches; }) {
    share::to_batch_rows(state.batches, row.state_batches);
  }
}

}  // namespace cairn::broker
