// SPDX-License-Identifier: Apache-2.0
#include "scatter_gather.hpp"

#include <algorithm>

#include "apis.hpp"

namespace cairn::broker {

ScatterGather::ScatterGather(Broker& here, const RequestContext& context, std::size_t parts,
                             std::function<void()> in_order)
    : here_(here),
      context_(context),
      in_order_(std::move(in_order)),
      not_in_order_(parts),
      not_released_(parts),
      parts_(parts) {}

/// The parts waited concurrently, so the request's wait is the longest of theirs.
ScatterGather::~ScatterGather() {
  context_.note_wait(std::ranges::max_element(parts_, {}, &PartState::waited)->waited);
}

RequestContext& ScatterGather::context_for(std::size_t part, int shard) {
  PartState& one = parts_[part];
  one.crosses = shard != here_.share.index;
  KeptOnShard& kept = context_.resources.kept->on[static_cast<std::size_t>(shard)];
  return one.context.emplace(RequestContext{
      .api_key = context_.api_key,
      .version = context_.version,
      .correlation_id = context_.correlation_id,
      .answer_before = context_.answer_before,
      .caller = context_.caller,
      .resources = {
          .start_next = [this,
                         &one] { notify_once(one, one.in_order, &ScatterGather::note_in_order); },
          .release = [this,
                      &one] { notify_once(one, one.released, &ScatterGather::note_released); },
          .refused = &kept.refused,
          .waited = &one.waited}});
}

/// Runs on the part's shard.
void ScatterGather::notify_once(const PartState& part, bool& notified,
                                void (ScatterGather::*what)()) {
  if (std::exchange(notified, true)) return;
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
