// SPDX-License-Identifier: Apache-2.0
// The walk through a PersistentMap in the order of its keys. The map it came from must live;
// changing that map ends the walk's validity. It holds the path from the root to where it is.
#pragma once

#include <utility>
#include <vector>

namespace cairn {

template <class Node>
class PersistentIterator {
 public:
  /// From the first entry below `root` on; null: the end.
  explicit PersistentIterator(const Node* root) { descend(root); }
  /// From the last of `path` on, whose others are greater, the nearest last.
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
