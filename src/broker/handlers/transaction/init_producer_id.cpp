// SPDX-License-Identifier: Apache-2.0
// InitProducerId (key 22), versions 0-5 (6, two-phase commit, is not advertised). An idempotent
// producer gets a new producer ID. A transactional producer gets the ID of its transactional ID,
// with a new epoch that fences all earlier ones. 3: the producer may present its current ID and
// epoch (KIP-360); 4: PRODUCER_FENCED.
#include <cairn/base/required.hpp>

#include "apis.hpp"
#include "status/client_events.hpp"
#include "transactions.hpp"

namespace cairn::broker {
namespace {

using protocol::InitProducerIdRequest;
using protocol::InitProducerIdResponse;

ErrorCode why_invalid(const Broker& broker, const InitProducerIdRequest& request) {
  const bool one_is_missing = (request.producer_id == no_producer.value()) !=
                              (request.producer_epoch == no_producer_epoch.value());
  if (one_is_missing || required(request.transactional_id).empty())
    return ErrorCode::invalid_request;
  const std::int64_t longest = broker.config.transaction.max_timeout.count();
  const bool has_time =
      request.transaction_timeout_ms > 0 && request.transaction_timeout_ms <= longest;
  return has_time ? ErrorCode::none : ErrorCode::invalid_transaction_timeout;
}

}  // namespace

runtime::Task<InitProducerIdResponse> handle(Broker& broker, const RequestContext& context,
                                             InitProducerIdRequest request) {
  constexpr std::int16_t first_with_fenced = 4;
  InitProducerIdResponse response;
  response.producer_epoch = -1;
  if (!request.transactional_id) {
    // Without a transactional ID there is no fencing: each request gets a new producer ID
    // (KIP-360).
    const auto id = co_await broker.producer_ids.next(broker);
    response.error_code = code_of(id);
    if (!id) co_return response;
    record_for(context.caller, broker.shard,
               {.kind = EventKind::producer_start, .code = event_code::producer_id_issued});
    response.producer_id = id->value();
    response.producer_epoch = 0;
    co_return response;
  }
  response.error_code = why_invalid(broker, request);
  if (response.error_code != ErrorCode::none) co_return response;
  transaction::InitProducerId take_over{
      .timeout = std::chrono::milliseconds(request.transaction_timeout_ms)};
  if (request.producer_id != no_producer.value()) {
    take_over.known = {ProducerId(request.producer_id), ProducerEpoch(request.producer_epoch)};
  }
  const Instant began = broker.now();
  const transaction::Granted granted =
      co_await broker.transactions.take_over(*request.transactional_id, std::move(take_over));
  context.note_wait(broker.now() - began);
  response.error_code = in_version(granted.error, context.version, first_with_fenced);
  if (response.error_code != ErrorCode::none) co_return response;
  record_for(context.caller, broker.shard,
             {.kind = EventKind::producer_start,
              .code = event_code::producer_started,
              .transactional_id = *request.transactional_id,
              .detail = fmt::format("epoch {}", granted.producer.epoch)});
  response.producer_id = granted.producer.id.value();
  response.producer_epoch = granted.producer.epoch.value();
  co_return response;
}

}  // namespace cairn::broker
