// SPDX-License-Identifier: Apache-2.0
// What a server writes besides its data: its log, its audit log, and the report of a crash.
// Invariant: no reader of that output, and no disk under it, can stop a shard or the process's end.
// Owner: main, which calls the first two functions before any other thread starts.
#pragma once

#include <string>
#include <string_view>

#include <cairn/base/log.hpp>

namespace cairn::runtime::asio {

/// As log_to_stderr(), but a thread writes the lines. It drops those that do not fit in its queue.
void log_in_background(logging::Level lowest);

/// From now on a fatal signal, a failed assertion or an uncaught exception prints `program`, the
/// thread and a stack trace. The process then ends by that signal.
void report_crashes(std::string_view program);

/// These add a line to the queue of the stream. REQUIRES: log_in_background().
void print_in_background(std::string_view line);
void complain_in_background(std::string_view line);

/// Waits until the queues are written, but at most a second for each. Call before the process ends.
void flush_logs();

}  // namespace cairn::runtime::asio
