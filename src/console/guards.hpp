// SPDX-License-Identifier: Apache-2.0
// The checks that protect a browser's user: against DNS rebinding, forged cross-site requests,
// framing and injected markup. Invariant: no X-Forwarded-* or Forwarded header has any effect.
// Pure.
#pragma once

#include <optional>
#include <span>
#include <string>

#include <cairn/console/settings.hpp>
#include <cairn/http/message.hpp>

namespace cairn::console {

/// An error in the format of the API.
http::Response error_response(int status, std::string_view code, std::string_view message);

/// The rejection of the request, if it fails a check. `own_names` are the node's advertised hosts.
std::optional<http::Response> check_request(const http::Request& request, const Settings& settings,
                                            std::span<const std::string> own_names);

void add_protective_headers(http::Response& response);

}  // namespace cairn::console
