// SPDX-License-Identifier: Apache-2.0
// The share coordinator's APIs, for brokers: InitializeShareGroupState (key 83),
// ReadShareGroupState (84), WriteShareGroupState (85), DeleteShareGroupState (86) and
// ReadShareGroupStateSummary (87). Each partition goes to the shard of its own coordinator.
#include <cairn/broker/shares.hpp>

#include "handlers/error_fields.hpp"
#include "handlers/serve_concurrently.hpp"
#include "share.hpp"

namespace cairn::broker {
namespace {

template <class Row>
runtime::Task<> serve_share_state(Broker& broker, share::StateRequest request, Row& row) {
  const auto state = co_await broker.shares->call_here(std::move(request));
  state ? put_state_in_row(row, *state) : set_error(row, state.error());
}

template <OfShareState Request>
runtime::Task<typename Request::Response> handle_share_state(Broker& broker,
                                                             const RequestContext& context,
                                                             Request request) {
  using Response = typename Request::Response;
  // A leader has one write in flight for each share partition, so their order does not matter.
  context.let_next_start();
  const Instant began = broker.now();
  Response response;
  response.results.reserve(request.topics.size());
  std::vector<std::pair<share::StateRequest, typename Response::PartitionResult*>> parts;
  for (const auto& topic : request.topics) {
    auto& result = response.results.emplace_back();
    result.topic_id = topic.topic_id;
    result.partitions.reserve(topic.partitions.size());
    for (const auto& row : topic.partitions) {
      result.partitions.push_back({.partition = row.partition});
      parts.push_back({{operation_of<Request>(),
                        {request.group_id, topic.topic_id, row.partition},
                        state_in_row(row)},
                       &result.partitions.back()});
    }
  }
  const auto serve = [&broker](auto& part) {
    return serve_share_state(broker, std::move(part.first), *part.second);
  };
  co_await serve_concurrently(broker, parts, serve);
  context.note_wait(broker.now() - began);
  co_return response;
}

}  // namespace

runtime::Task<protocol::InitializeShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::InitializeShareGroupStateRequest request) {
  return handle_share_state(broker, context, std::move(request));
}

runtime::Task<protocol::ReadShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context, protocol::ReadShareGroupStateRequest request) {
  return handle_share_state(broker, context, std::move(request));
}

runtime::Task<protocol::WriteShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context, protocol::WriteShareGroupStateRequest request) {
  return handle_share_state(broker, context, std::move(request));
}

runtime::Task<protocol::DeleteShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context, protocol::DeleteShareGroupStateRequest request) {
  return handle_share_state(broker, context, std::move(request));
}

runtime::Task<protocol::ReadShareGroupStateSummaryResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::ReadShareGroupStateSummaryRequest request) {
  return handle_share_state(broker, context, std::move(request));
}

}  // namespace cairn::broker
