// SPDX-License-Identifier: Apache-2.0
#include "handlers/data.hpp"
#include "parts.hpp"
#include "produce_order.hpp"

namespace cairn::broker {

using protocol::ProduceRequest;
using protocol::ProduceResponse;

namespace {

/// On the shard of `there`, where the parts of a connection arrive in the order of their requests.
runtime::Task<ProduceResponse> append_in_turn(Broker& there, std::shared_ptr<ProduceOrder> order,
                                              RequestContext context, ProduceRequest request) {
  std::optional<runtime::Turn::Held> turn(co_await order->turn_on(there.share.index).begin());
  const std::function<void()> tell_whole = std::move(context.lent.start_next);
  context.lent.start_next = [&turn, &tell_whole] {
    turn.reset();
    tell_whole();
  };
  co_return co_await handle(there, context, std::move(request));
}

runtime::Task<ProduceResponse> send_in_order(Broker& here, const RequestContext& context,
                                             Parts<ProduceRequest> parts) {
  const std::shared_ptr<ProduceOrder>& order = context.lent.kept->produce_order;
  order->note_sent();
  bool appended = false;
  const auto note_appended = [&order, &appended] {
    if (!std::exchange(appended, true)) order->note_appended();
  };
  const auto append = [&order](Broker& there, RequestContext own, ProduceRequest request) {
    return append_in_turn(there, order, std::move(own), std::move(request));
  };
  const auto send = [&](Part<ProduceRequest>& part, RequestContext own, ProduceResponse& answer) {
    return cross(here, part, std::move(own), answer, append);
  };
  Whole whole(here, context, parts.size(), note_appended);
  context.let_next_start();  // once this task suspends: its parts are sent by then
  ProduceResponse answer = co_await send_out(whole, parts, send);
  note_appended();
  co_return answer;
}

}  // namespace

runtime::Task<ProduceResponse> produce_in_parts(Broker& here, const RequestContext& context,
                                                ProduceRequest request) {
  Parts<ProduceRequest> parts = divide(std::move(request), ShardOwners(here.share, here.image()));
  note_owners(context, parts);
  std::shared_ptr<ProduceOrder>& order = context.lent.kept->produce_order;
  if (stays(here, parts)) {
    if (order != nullptr) order->note_stay();
    if (order == nullptr || order->are_all_appended()) {
      return handle(here, context, std::move(parts.front().request));
    }
  } else {
    if (order == nullptr) order = std::make_shared<ProduceOrder>(here.shards.size());
    order->note_crossing();
  }
  return send_in_order(here, context, std::move(parts));
}

}  // namespace cairn::broker
