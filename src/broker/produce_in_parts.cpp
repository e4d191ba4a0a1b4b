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
  context.lent.start_next = [&turn, tell_whole = std::move(context.lent.start_next)] {
    turn.reset();
    tell_whole();
  };
  co_return co_await handle(there, context, std::move(request));
}

/// The parts of one produce, on the shard of its connection.
class ProduceInParts {
 public:
  ProduceInParts(Broker& here, const RequestContext& context)
      : here_(here), context_(context), order_(context.lent.kept->produce_order) {}

  runtime::Task<ProduceResponse> send(Parts<ProduceRequest> parts) {
    unsent_ = parts.size();
    order_->note_sent();
    RequestContext whole = context_;
    whole.lent.start_next = [this] { note_appended(); };
    const auto send_one = [this](Part<ProduceRequest> part, RequestContext own,
                                 ProduceResponse& answer) {
      return cross_in_turn(std::move(part), std::move(own), answer);
    };
    ProduceResponse answer = co_await send_out(here_, whole, std::move(parts), send_one);
    note_appended();
    co_return answer;
  }

 private:
  runtime::Task<> cross_in_turn(Part<ProduceRequest> part, RequestContext own,
                                ProduceResponse& answer) {
    Broker& there = *here_.shards[static_cast<std::size_t>(part.shard)];
    auto append = [&] {
      return append_in_turn(there, order_, std::move(own), std::move(part.request));
    };
    if (--unsent_ == 0) context_.let_next_start();  // in a later turn: this part is sent by then
    answer = co_await runtime::call_on(here_.shard, there.shard, append);
  }

  void note_appended() {
    if (!std::exchange(appended_, true)) order_->note_appended();
  }

  Broker& here_;
  const RequestContext& context_;
  std::shared_ptr<ProduceOrder> order_;
  std::size_t unsent_ = 0;
  bool appended_ = false;
};

runtime::Task<ProduceResponse> send_in_order(Broker& here, const RequestContext& context,
                                             Parts<ProduceRequest> parts) {
  ProduceInParts produce(here, context);
  co_return co_await produce.send(std::move(parts));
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
