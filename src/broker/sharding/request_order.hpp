// SPDX-License-Identifier: Apache-2.0
// The order in which a request names its topics, partitions, groups or transactional IDs. One shard
// responds in that order, so a response merged from several shards is put back into it. A value.
#pragma once

#include <concepts>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include <cairn/base/ids.hpp>

namespace cairn::broker {

struct OrderEntry {
  using Key = std::variant<std::int64_t, std::string, TopicId>;

  Key key;
  std::vector<OrderEntry> children = {};
};
using RequestOrder = std::vector<OrderEntry>;

/// The field that identifies an element, both in a request and in its response.
template <class Element>
OrderEntry::Key order_key(const Element& element) {
  if constexpr (requires { element.topic_id; }) {
    if (!element.topic_id.is_zero()) return element.topic_id;
  }
  if constexpr (std::integral<Element>)
    return std::int64_t{element};
  else if constexpr (std::same_as<Element, std::string>)
    return element;
  else if constexpr (requires { element.group_id; })
    return element.group_id;
  else if constexpr (requires { element.transactional_id; })
    return element.transactional_id;
  else if constexpr (requires { element.name; })
    return element.name;
  else if constexpr (requires { element.topic; })
    return element.topic;
  else if constexpr (requires { element.topic_name; })
    return element.topic_name;
  else if constexpr (requires { element.index; })
    return std::int64_t{element.index};
  else if constexpr (requires { element.partition; })
    return std::int64_t{element.partition};
  else
    return std::int64_t{element.partition_index};
}

template <class Element>
RequestOrder order_of(const std::vector<Element>& list) {
  RequestOrder order;
  order.reserve(list.size());
  for (const Element& element : list) order.push_back({order_key(element)});
  return order;
}

template <class Topic, class Partition>
RequestOrder order_of(const std::vector<Topic>& topics,
                      std::vector<Partition> Topic::* partitions) {
  RequestOrder order = order_of(topics);
  for (std::size_t i = 0; i < topics.size(); ++i)
    order[i].children = order_of(topics[i].*partitions);
  return order;
}

/// Sorts `list` as `order` says, and the partitions of each element if that member is given.
/// Elements that `order` does not name come last.
template <class Element, class... Member>
void arrange(std::vector<Element>& list, const RequestOrder& order, Member... partitions) {
  std::multimap<OrderEntry::Key, Element*> left;
  for (Element& element : list) left.emplace(order_key(element), &element);
  std::vector<Element> arranged;
  arranged.reserve(list.size());
  for (const OrderEntry& entry : order) {
    const auto found = left.lower_bound(entry.key);
    if (found == left.end() || found->first != entry.key) continue;
    arranged.push_back(std::move(*found->second));
    left.erase(found);
    (arrange(arranged.back().*partitions, entry.children), ...);
  }
  for (const auto& [key, element] : left) arranged.push_back(std::move(*element));
  list = std::move(arranged);
}

}  // namespace cairn::broker
