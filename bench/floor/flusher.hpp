// SPDX-License-Identifier: Apache-2.0
// Three ways to have a file flushed. A server that must go on serving while a disk is slow cannot
// flush in place: it hands the flush to a thread or to io_uring, and hears of its end by epoll.
#pragma once

#include <memory>

#include "append_file.hpp"

namespace cairn::bench {

enum class Flush { never, in_place, by_thread, by_io_uring };

class Flusher {
 public:
  virtual ~Flusher() = default;

  /// Returns when the file is on the disk.
  virtual void flush() = 0;
};

/// REQUIRES: `file` outlives it; by_io_uring only where has_io_uring().
std::unique_ptr<Flusher> make_flusher(Flush how, AppendFile& file);

/// Containers often forbid it.
bool has_io_uring();

}  // namespace cairn::bench
