// SPDX-License-Identifier: Apache-2.0
// Where the message of a failed ASSERT goes. Standard error may be blocked, so a server keeps the
// message for its crash report instead of printing it. Owner: main.
#pragma once

namespace cairn {

/// Called just before abort(), on the failing thread. The text is valid only during the call.
using FatalSink = void (*)(const char* message);

/// Call before any thread starts.
void set_fatal_sink(FatalSink sink);

}  // namespace cairn
