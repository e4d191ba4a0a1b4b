// SPDX-License-Identifier: Apache-2.0
#include "exchange.hpp"
#include "handlers/admin/admin.hpp"
#include "handlers/by_controller.hpp"
#include "handlers/security/delegation_tokens.hpp"

namespace cairn::broker {

std::span<const Route> admin_routes() {
  using namespace protocol;
  static constexpr auto slice =
      routes_of<AlterClientQuotasRequest, AlterConfigsRequest, AlterPartitionReassignmentsRequest,
                AlterUserScramCredentialsRequest, CreateAclsRequest, CreateDelegationTokenRequest,
                CreatePartitionsRequest, CreateTopicsRequest, DeleteAclsRequest,
                DeleteTopicsRequest, DescribeAclsRequest, DescribeClientQuotasRequest,
                DescribeClusterRequest, DescribeConfigsRequest, DescribeDelegationTokenRequest,
                DescribeQuorumRequest, DescribeTopicPartitionsRequest, DescribeTransactionsRequest,
                DescribeUserScramCredentialsRequest, ElectLeadersRequest,
                ExpireDelegationTokenRequest, IncrementalAlterConfigsRequest,
                ListConfigResourcesRequest, ListPartitionReassignmentsRequest,
                ListTransactionsRequest, MetadataRequest, RenewDelegationTokenRequest,
                UpdateFeaturesRequest>();
  return slice;
}

}  // namespace cairn::broker
