// SPDX-License-Identifier: Apache-2.0
#include "scatter_gather.hpp"

#include <algorithm>

#include "handlers/data/data.hpp"

namespace cairn::broker {

ScatterGather::ScatterGather(Broker& here, const RequestContext& context, std::size_t parts,
                             std::function<void()> in_order)
    : here_(here),
      context_(context),
      in_order_(std::move(in_order)),
      not_in_order_(parts),
      not_released_(parts),
      parts_(parts) {}

/// The parts waited side by side.
ScatterGather::~ScatterGather() {
  context_.note_wait(std::ranges::max_element(parts_, {}, &OfPart::waited)->waited);
}

RequestContext& ScatterGather::context_for(std::size_t part, int shard) {
  OfPart& one = parts_[part];
  one.crosses = shard != here_.share.index;
  KeptOnShard& kept = context_.lent.kept->on[static_cast<std::size_t>(shard)];
  return one.context.emplace(RequestContext{
      .api_key = context_.api_key,
      .version = context_.version,
      .correlation_id = context_.correlation_id,
      .answer_before = context_.answer_before,
      .caller = context_.caller,
      .lent = {
          .start_next = [this,
                         &one] { tell_once(one, one.in_order, &ScatterGather::note_in_order); },
          .release = [this, &one] { tell_once(one, one.released, &ScatterGather::note_released); },
          .refused = &kept.refused,
          .waited = &one.waited}});
}

/// On the shard of the part.
void ScatterGather::tell_once(const OfPart& part, bool& told, void (ScatterGather::*what)()) {
  if (std::exchange(told, true)) return;
  if (!part.crosses) return (this->*what)();
  runtime::post(here_.shard, [this, what] { (this->*what)(); });
}

void ScatterGather::note_in_order() {
  if (--not_in_order_ == 0) in_order_();
}

void ScatterGather::note_released() {
  if (--not_released_ == 0) context_.release_request();
}

}  // namespace cairn::broker
