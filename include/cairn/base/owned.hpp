// SPDX-License-Identifier: Apache-2.0
// Changing what copies share: in place where nobody else can see it. Owned by whoever holds the
// pointer; holders on other threads only read and let go.
#pragma once

#include <memory>

namespace cairn {

/// What the pointer holds, free to change: itself if nobody else holds it, else a copy. REQUIRES:
/// it was made non-const.
template <class T>
T& owned(std::shared_ptr<const T>& held) {
  if (held.use_count() > 1) {
    held = std::make_shared<T>(*held);
  } else {
    __atomic_thread_fence(__ATOMIC_ACQUIRE);  // after the last other holder's reads
  }
  return const_cast<T&>(*held);
}

}  // namespace cairn
