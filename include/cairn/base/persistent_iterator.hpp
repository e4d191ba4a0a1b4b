// SPDX-License-Identifier: Apache-2.0
// An in-order iterator over a PersistentMap. The map must outlive it, and changing the map
// invalidates it. It holds the path from the root to the current node.
#pragma once

#include <utility>
#include <vector>

namespace cairn {

template <class Node>
class PersistentIterator {
 public:
  /// Starts at the first entry below `root`. A null `root` gives the end iterator.
  explicit PersistentIterator(const Node* root) { descend(root); }
  /// Starts at the last node of `path`. The other nodes have greater keys, in descending order.
  explicit PersistentIterator(std::vector<const Node*> path) : path_(std::move(path)) {}

  const auto& operator*() const { return *path_.back()->entry; }
  const auto* operator->() const { return path_.back()->entry.get(); }
  PersistentIterator& operator++() {
    const Node* node = path_.back();
    path_.pop_back();
    descend(node->right.get());
    return *this;
  }
  bool operator==(const PersistentIterator& other) const {
    return path_.empty() ? other.path_.empty()
                         : !other.path_.empty() && path_.back() == other.path_.back();
  }

 private:
  void descend(const Node* node) {
    for (; node != nullptr; node = node->left.get()) path_.push_back(node);
  }

  std::vector<const Node*> path_;
};

}  // namespace cairn
