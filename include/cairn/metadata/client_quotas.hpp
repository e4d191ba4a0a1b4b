// SPDX-License-Identifier: Apache-2.0
// Client quotas by Kafka's rules: which limit applies to a client, which clients share it, and the
// decision on AlterClientQuotas. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/metadata/decision.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/metadata/topics.hpp>
#include <cairn/protocol/messages/alter_client_quotas.hpp>

namespace cairn::metadata {

enum class QuotaKey : std::uint8_t {
  producer_byte_rate,
  consumer_byte_rate,
  request_percentage,
  controller_mutation_rate,
  connection_creation_rate,
};
std::string_view to_string(QuotaKey key);

/// A limit, and the clients that share it. An empty name stands for all users, or all client IDs.
struct Quota {
  double limit = 0;
  std::string user = {};
  std::string client_id = {};
  bool operator==(const Quota&) const = default;
};

/// The most specific quota that matches the client; empty if there is none.
std::optional<Quota> quota_for(const Image& image, QuotaKey key, const std::string& user,
                               const std::string& client_id);

/// A key that identifies the clients that share the quota.
std::string name_of_share(const Quota& quota);

/// Limits on new connections per second.
struct ConnectionRates {
  std::map<std::string, double> by_address = {};  // as address_text() writes them
  std::optional<double> of_others = {};           // from each other address
  std::vector<std::string> host_names = {};       // quotas from Kafka that cannot be applied
  bool operator==(const ConnectionRates&) const = default;
};
ConnectionRates connection_rates(const Image& image);

Decision<protocol::AlterClientQuotasResponse> alter_client_quotas(
    const Image& image, const protocol::AlterClientQuotasRequest& request);

}  // namespace cairn::metadata
