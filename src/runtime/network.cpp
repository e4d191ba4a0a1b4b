// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/runtime/network.hpp>

namespace cairn::runtime {

std::string to_string(const Endpoint& endpoint) {
  const bool is_v6 = endpoint.host.find(':') != std::string::npos;
  return is_v6 ? fmt::format("[{}]:{}", endpoint.host, endpoint.port)
               : fmt::format("{}:{}", endpoint.host, endpoint.port);
}

Task<Result<std::unique_ptr<Listener>>> Network::bind(Endpoint) {
  co_return fail(ErrorCode::network_exception, "this network does not implement bind()");
}

Task<Result<std::unique_ptr<Listener>>> Network::listen(Endpoint at) {
  CO_TRY(std::unique_ptr<Listener> listener, co_await bind(std::move(at)));
  CO_TRY(listener->open());
  co_return listener;
}

}  // namespace cairn::runtime
