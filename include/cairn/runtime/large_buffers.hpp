// SPDX-License-Identifier: Apache-2.0
// Memory for read buffers. The C library keeps megabytes at the top of each thread's heap even
// after a trim, so large buffers get mappings of their own. Invariant: freeing such a buffer
// returns its pages to the system. Any thread may free it.
#pragma once

#include <cstddef>

namespace cairn::runtime {

/// Never null.
std::byte* allocate_buffer(std::size_t size);
/// REQUIRES: `size` is that of the allocation.
void free_buffer(std::byte* buffer, std::size_t size);

}  // namespace cairn::runtime
