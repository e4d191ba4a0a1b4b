// SPDX-License-Identifier: Apache-2.0
// Serves the elements of a request concurrently, so that they wait for the same commits. A request
// may name very many, so only a bounded number is in progress at a time.
#pragma once

#include <vector>

#include <cairn/broker/broker.hpp>

namespace cairn::broker {

/// `serve(element)` returns a Task<>.
template <class Range, class Serve>
runtime::Task<> serve_concurrently(Broker& broker, Range& elements, Serve serve) {
  constexpr std::size_t at_once = 256;
  std::vector<runtime::Task<>> tasks;
  for (auto& element : elements) {
    tasks.push_back(serve(element));
    if (tasks.size() < at_once) continue;
    co_await runtime::do_all(broker.shard.context(), std::move(tasks));
    tasks.clear();
  }
  if (!tasks.empty()) co_await runtime::do_all(broker.shard.context(), std::move(tasks));
}

}  // namespace cairn::broker
