// SPDX-License-Identifier: Apache-2.0
#include "handlers/data/data.hpp"
#include "produce_order.hpp"
#include "scatter_gather.hpp"

namespace cairn::broker {

using protocol::ProduceRequest;
using protocol::ProduceResponse;

namespace {

/// On the shard of the part, where the parts of a connection arrive in the order of their requests.
runtime::Task<> append_in_turn(SentPart<ProduceRequest> part, KeptOnShard& kept) {
  if (kept.produce_turn == nullptr) kept.produce_turn = std::make_shared<runtime::Turn>();
  const std::shared_ptr<runtime::Turn> of_shard = kept.produce_turn;
  std::optional<runtime::Turn::Held> turn(co_await of_shard->begin());
  RequestResources& lent = part.context.lent;
  const std::function<void()> tell_whole = std::move(lent.start_next);
  lent.start_next = [&turn, &tell_whole] {
    turn.reset();
    tell_whole();
  };
  part.answer = co_await handle(part.there, part.context, std::move(part.request));
}

KeptOnShard& kept_on(const Broker& shard, const RequestContext& context) {
  return context.lent.kept->on[static_cast<std::size_t>(shard.share.index)];
}

runtime::Task<ProduceResponse> send_in_order(Broker& here, const RequestContext& context,
                                             Parts<ProduceRequest> parts) {
  ProduceOrder& order = *context.lent.kept->produce_order;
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
  context.let_next_start();  // once this task suspends: its parts are sent by then
  ProduceResponse answer = co_await send_out(whole, parts, send);
  note_appended();
  co_return answer;
}

}  // namespace

runtime::Task<ProduceResponse> produce_in_parts(Broker& here, const RequestContext& context,
                                                ProduceRequest request) {
  Parts<ProduceRequest> parts = split(std::move(request), ShardOwners(here.share, here.image()));
  note_owners(context, parts);
  std::shared_ptr<ProduceOrder>& order = context.lent.kept->produce_order;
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
