// SPDX-License-Identifier: Apache-2.0
// Asks an identity provider: one HTTP request on a connection of its own, or a look into the file
// that stands in for it. Redirects are followed, and the proxy variables of the environment apply.
// It keeps nothing.
#pragma once

#include <optional>
#include <string>

#include <cairn/base/result.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/security/oauth.hpp>

namespace cairn::transport {

/// The seams of one shard; the network in plain text.
struct ProviderSeams {
  runtime::Shard& shard;
  runtime::Network& network;
  runtime::Disk& disk;
};

struct ProviderAnswer {
  static constexpr unsigned ok = 200;

  unsigned status = ok;
  std::string body;
};

/// GET, or POST with `request`. Else why there is no answer within the endpoint's patience.
runtime::Task<Result<ProviderAnswer>> ask_provider(ProviderSeams seams,
                                                   security::ProviderEndpoint endpoint,
                                                   std::optional<security::TokenRequest> request);

}  // namespace cairn::transport
