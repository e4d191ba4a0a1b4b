// SPDX-License-Identifier: Apache-2.0
// Records in the shard's history why the server closed a connection before or between requests.
// Used by Acceptor, ConnectionHost and Connection.
#pragma once

#include <string>

#include <cairn/base/event_codes.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::transport {

inline void record_close(runtime::Shard& shard, const char* code, std::string host,
                         std::string reason) {
  shard.record({.kind = EventKind::closed_connection,
                .code = code,
                .host = std::move(host),
                .detail = std::move(reason)});
}

}  // namespace cairn::transport
