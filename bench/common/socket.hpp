// SPDX-License-Identifier: Apache-2.0
// Plain blocking sockets for load generators: nothing between them and the system calls.
// Errors end the program with a line: a benchmark that lost its peer has no result.
#pragma once

#include <cstdint>
#include <string>

#include <cairn/base/bytes.hpp>

#include "descriptor.hpp"

namespace cairn::bench {

/// Prints what failed and errno, and ends the program with status 1.
[[noreturn]] void give_up(const std::string& what);

/// TCP_NODELAY set. Gives up if the peer refuses.
Descriptor connect_to(const std::string& host, std::uint16_t port);

struct Listener {
  Descriptor socket;
  std::uint16_t port = 0;
};
/// On a port that the system chooses.
Listener listen_on_loopback();
/// TCP_NODELAY set.
Descriptor accept_from(const Listener& listener);

void send_all(int socket, BytesView bytes);
/// False at the end of the stream.
bool receive_all(int socket, MutableBytes into);

struct HostPort {
  std::string host;
  std::uint16_t port = 0;
};
/// "host:port" taken apart.
HostPort parse_host_port(const std::string& text);

}  // namespace cairn::bench
