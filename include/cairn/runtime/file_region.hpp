// SPDX-License-Identifier: Apache-2.0
// A range of an open file that a Stream can send without copying it (ADR 0013). The region keeps
// the file open, also after its removal. Invariant: the file's owner does not change these bytes,
// because a socket refers to their pages even after the region is gone. Owner: shared, by any
// shard.
#pragma once

#include <cairn/base/bytes.hpp>
#include <cairn/base/file_bytes.hpp>
#include <cairn/base/result.hpp>
#include <cairn/runtime/task.hpp>

namespace cairn::runtime {

class FileRegion : public FileBytes {
 public:
  using FileBytes::FileBytes;

  /// Copies the whole region. `context` is that of the calling task.
  virtual Task<Result<Bytes>> read(Context& context) const = 0;
};

}  // namespace cairn::runtime
