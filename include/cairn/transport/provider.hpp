// SPDX-License-Identifier: Apache-2.0
// Queries an identity provider: one HTTP request on a new connection, or a read of the file that
// replaces the provider. Redirects are followed, and the environment's proxy variables apply.
// Stateless.
#pragma once

#include <optional>
#include <string>

#include <cairn/base/result.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/security/oauth.hpp>

namespace cairn::transport {

/// The seams of one shard. The network is plaintext.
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

/// GET, or POST with `request`. Fails if there is no response within the endpoint's timeout.
runtime::Task<Result<ProviderAnswer>> ask_provider(ProviderSeams seams,
                                                   security::ProviderEndpoint endpoint,
                                                   std::optional<security::TokenRequest> request);

}  // namespace cairn::transport
