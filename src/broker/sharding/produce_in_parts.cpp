// SPDX-License-Identifier: Apache-2.0
#include "apis.hpp"
#include "produce_order.hpp"
#include "scatter_gather.hpp"

namespace cairn::broker {

using protocol::ProduceRequest;
using protocol::ProduceResponse;

namespace {

/// Runs on the part's shard. The parts of one connection arrive there in request order.
runtime::Task<> append_in_turn(SentPart<ProduceRequest> part, KeptOnShard& kept) {
  if (kept.produce_turn == nullptr) kept.produce_turn = std::make_shared<runtime::Turn>();
  const std::shared_ptr<runtime::Turn> of_shard = kept.produce_turn;
  std::optional<runtime::Turn::Held> turn(co_await of_shard->begin());
  RequestResources& resources = part.context.resources;
  const std::function<void()> notify_request = std::move(resources.start_next);
  resources.start_next = [&turn, &notify_request] {
    turn.reset();
    notify_request();
  };
  part.response = co_await handle(part.there, part.context, std::move(part.request));
}

KeptOnShard& kept_on(const Broker& shard, const RequestContext& context) {
  return context.resources.kept->on[static_cast<std::size_t>(shard.share.index)];
}

runtime::Task<ProduceResponse> send_in_order(Broker& here, const RequestContext& context,
                                             Parts<ProduceRequest> parts) {
  ProduceOrder& order = *context.resources.kept->produce_order;
  const auto parts_here = std::ranges::count(parts, here.share.index, &Part<ProduceRequest>::shard);
  order.note_sent(parts_here);
  bool appended = false;
  const auto note_appended = [&] {
    if (!std::exchange(appended, true)) order.note_appended(parts_here);
  };
  const auto send = [&here, &context](SentPart<ProduceRequest> sent) {
    return submit_to(here, sent,
                     [&kept = kept_on(sent.there, context)](SentPart<ProduceRequest> part) {
                       return append_in_turn(part, kept);
                     });
  };
  // By reference: a copy of the lambda would cost an allocation.
  ScatterGather whole(here, context, parts.size(), std::cref(note_appended));
  context.let_next_start();  // takes effect when this task suspends, after the parts are sent
  ProduceResponse response = co_await send_out(whole, parts, send);
  note_appended();
  co_return response;
}

}  // namespace

runtime::Task<ProduceResponse> produce_in_parts(Broker& here, const RequestContext& context,
                                                ProduceRequest request) {
  Parts<ProduceRequest> parts = split(std::move(request), ShardOwners(here.share, here.image()));
  note_owners(context, parts);
  std::shared_ptr<ProduceOrder>& order = context.resources.kept->produce_order;
  if (stays(here, parts)) {
    if (order != nullptr) order->note_stay();
    if (order == nullptr || order->have_all_appended_here()) {
      return handle(here, context, std::move(parts.front().request));
    }
  } else {
    if (order == nullptr) order = std::make_shared<ProduceOrder>();
    order->note_crossing();
  }
  return send_in_order(here, context, std::move(parts));
}

}  // namespace cairn::broker
