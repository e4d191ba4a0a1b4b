// SPDX-License-Identifier: Apache-2.0
// A persistent map from strings: copies share structure, as in PersistentMap. It finds all keys
// that are prefixes of a text in one pass over the text, however many keys there are. It is a radix
// tree: a node's key is its parent's key followed by its label. Invariants: the labels of siblings
// begin with different characters; a node without a value has at least two children. Owned by
// value.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/owned.hpp>

namespace cairn::metadata {

template <class Value>
class PersistentTrie {
 public:
  bool empty() const { return root_ == nullptr; }

  /// Null if there is none. Valid while this copy, or one that shares the value, lives.
  const Value* find(std::string_view key) const {
    const Value* found = nullptr;
    for_prefixes(key, [&](std::string_view prefix, const Value& value) {
      if (prefix.size() == key.size()) found = &value;
      return true;
    });
    return found;
  }

  /// Calls visit(prefix, value) for each key that the text begins with, the shortest first, until
  /// it returns false. The text itself counts as a prefix.
  template <class Visit>
  void for_prefixes(std::string_view text, Visit visit) const {
    std::size_t length = 0;
    for (const Node* node = root_.get(); node != nullptr;) {
      if (!text.substr(length).starts_with(node->label)) return;
      length += node->label.size();
      if (node->value && !visit(text.substr(0, length), *node->value)) return;
      if (length == text.size()) return;
      const std::size_t at = node->letters.find(text[length]);
      node = at == std::string::npos ? nullptr : node->below[at].get();
    }
  }

  /// Calls visit(key, value) for each entry, in any order, until it returns false.
  template <class Visit>
  void for_each(Visit visit) const {
    std::string key;
    if (root_) go_through(*root_, key, visit);
  }

  /// Returns a mutable value that no other copy shares, and creates it if it is absent.
  Value& own(std::string_view key) {
    if (!root_) root_ = leaf(key);
    for (Link* link = &root_;;) {
      Node& node = owned(*link);
      const auto [end, rest] = std::ranges::mismatch(node.label, key);
      if (end != node.label.end()) split(node, static_cast<std::size_t>(end - node.label.begin()));
      key = std::string_view(rest, key.end());
      if (key.empty()) {
        if (!node.value) node.value = std::make_shared<Value>();
        return owned(node.value);
      }
      std::size_t at = node.letters.find(key.front());
      if (at == std::string::npos) {
        at = node.below.size();
        node.letters += key.front();
        node.below.push_back(leaf(key));
      }
      link = &node.below[at];
    }
  }

  void erase(std::string_view key) {
    if (find(key) != nullptr) remove(root_, key);
  }

 private:
  struct Node;
  using Link = std::shared_ptr<const Node>;
  struct Node {
    std::string label;
    std::shared_ptr<const Value> value{};
    std::string letters{};  // the first character of each child, in order
    std::vector<Link> below{};
  };

  static Link leaf(std::string_view label) {
    return std::make_shared<Node>(Node{.label = std::string(label)});
  }

  /// Splits the node after `size` characters of its label. Its old content becomes its child.
  static void split(Node& node, std::size_t size) {
    std::string kept = node.label.substr(0, size);
    node.label.erase(0, size);
    const char letter = node.label.front();
    const auto lower = std::make_shared<Node>(std::move(node));
    node = Node{.label = std::move(kept), .letters = {letter}, .below = {lower}};
  }

  /// REQUIRES: the key is there.
  static void remove(Link& link, std::string_view key) {
    Node& node = owned(link);
    key.remove_prefix(node.label.size());
    if (key.empty()) {
      node.value.reset();
    } else {
      const std::size_t at = node.letters.find(key.front());
      remove(node.below[at], key);
      if (!node.below[at]) {
        node.letters.erase(at, 1);
        node.below.erase(node.below.begin() + static_cast<std::ptrdiff_t>(at));
      }
    }
    if (node.value || node.below.size() > 1) return;
    Link only = node.below.empty() ? nullptr : std::move(node.below.front());
    if (only) owned(only).label.insert(0, node.label);
    link = std::move(only);
  }

  template <class Visit>
  static bool go_through(const Node& node, std::string& key, Visit& visit) {
    key += node.label;
    const bool goes_on = (!node.value || visit(std::string_view(key), *node.value)) &&
                         std::ranges::all_of(node.below, [&](const Link& one) {
                           return go_through(*one, key, visit);
                         });
    key.resize(key.size() - node.label.size());
    return goes_on;
  }

  Link root_;
};

}  // namespace cairn::metadata
