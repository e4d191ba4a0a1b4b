// SPDX-License-Identifier: Apache-2.0
// Runs tasks side by side and collects their results. Every task ends before its caller continues.
// Private to this module.
#pragma once

#include <algorithm>
#include <optional>
#include <span>

#include <cairn/base/required.hpp>
#include <cairn/remote/concurrency.hpp>

namespace cairn::backup_client {

/// So many requests go to a store, or to the coordinators, at once.
inline constexpr std::size_t requests_at_once = 16;

template <class T>
std::span<const T> first_requests(std::span<const T> items) {
  return items.first(std::min(items.size(), requests_at_once));
}

template <class T>
runtime::Task<> keep_result(runtime::Task<T> task, std::optional<T>& result) {
  result.emplace(co_await std::move(task));
}

/// The results are in the order of the tasks.
template <class T>
runtime::Task<std::vector<T>> gather(runtime::Context& context,
                                     std::vector<runtime::Task<T>> tasks) {
  std::vector<std::optional<T>> slots(tasks.size());
  std::vector<runtime::Task<>> running;
  running.reserve(tasks.size());
  for (std::size_t i = 0; i < tasks.size(); ++i)
    running.push_back(keep_result(std::move(tasks[i]), slots[i]));
  co_await remote::run_together(context, std::move(running));
  std::vector<T> results;
  results.reserve(slots.size());
  for (std::optional<T>& slot : slots) results.push_back(required(std::move(slot)));
  co_return results;
}

/// Calls `start` for each item, and runs at most requests_at_once of its tasks at a time.
template <class T, class Item, class Start>
runtime::Task<std::vector<T>> gather_each(runtime::Context& context, std::span<const Item> items,
                                          Start start) {
  std::vector<T> results;
  for (std::size_t first = 0; first < items.size(); first += requests_at_once) {
    std::vector<runtime::Task<T>> tasks;
    for (std::size_t i = first; i < std::min(first + requests_at_once, items.size()); ++i)
      tasks.push_back(start(items[i]));
    std::vector<T> some = co_await gather(context, std::move(tasks));
    std::ranges::move(some, std::back_inserter(results));
  }
  co_return results;
}

}  // namespace cairn::backup_client
