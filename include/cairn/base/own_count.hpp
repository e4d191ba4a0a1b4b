// SPDX-License-Identifier: Apache-2.0
// For an immutable object that all shards hold, such as an Image. Each copy of a shared_ptr writes
// its count, so shards that copy one pointer for each request take its cache line from one another.
#pragma once

#include <memory>
#include <utility>

namespace cairn {

/// Points to the same object and keeps it alive, but its copies are counted apart.
template <class T>
std::shared_ptr<T> with_own_count(std::shared_ptr<T> shared) {
  T* const object = shared.get();
  return {std::make_shared<std::shared_ptr<T>>(std::move(shared)), object};
}

}  // namespace cairn
