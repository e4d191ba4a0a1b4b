// SPDX-License-Identifier: Apache-2.0
#include <cairn/protocol/needs.hpp>

namespace cairn::protocol {

std::string_view to_string(AclResource resource) {
  constexpr std::array<std::string_view, 8> names = {
      "Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
  const auto number = static_cast<std::size_t>(resource);
  return number < names.size() ? names[number] : names[0];
}

std::string_view to_string(AclOperation operation) {
  constexpr std::array<std::string_view, 16> names = {"Unknown",
                                                      "Any",
                                                      "All",
                                                      "Read",
                                                      "Write",
                                                      "Create",
                                                      "Delete",
                                                      "Alter",
                                                      "Describe",
                                                      "ClusterAction",
                                                      "DescribeConfigs",
                                                      "AlterConfigs",
                                                      "IdempotentWrite",
                                                      "CreateTokens",
                                                      "DescribeTokens",
                                                      "TwoPhaseCommit"};
  const auto number = static_cast<std::size_t>(operation);
  return number < names.size() ? names[number] : names[0];
}

}  // namespace cairn::protocol
