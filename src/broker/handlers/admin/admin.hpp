// SPDX-License-Identifier: Apache-2.0
// Handlers that read the metadata image (Metadata, DescribeCluster, DescribeTopicPartitions,
// DescribeConfigs, ListConfigResources) and those that do more than ask the controller. One file an
// API, with the versions it serves on top. They own nothing; a Broker outlives them.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/protocol/messages/alter_configs.hpp>
#include <cairn/protocol/messages/create_acls.hpp>
#include <cairn/protocol/messages/delete_acls.hpp>
#include <cairn/protocol/messages/describe_acls.hpp>
#include <cairn/protocol/messages/describe_client_quotas.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/describe_quorum.hpp>
#include <cairn/protocol/messages/describe_topic_partitions.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>
#include <cairn/protocol/messages/describe_user_scram_credentials.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>
#include <cairn/protocol/messages/list_config_resources.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>
#include <cairn/protocol/messages/metadata.hpp>

namespace cairn::broker {

runtime::Task<protocol::MetadataResponse> handle(Broker& broker, const RequestContext& context,
                                                 protocol::MetadataRequest request);
runtime::Task<protocol::DescribeClusterResponse> handle(Broker& broker,
                                                        const RequestContext& context,
                                                        protocol::DescribeClusterRequest request);
runtime::Task<protocol::DescribeTopicPartitionsResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::DescribeTopicPartitionsRequest request);
runtime::Task<protocol::DescribeConfigsResponse> handle(Broker& broker,
                                                        const RequestContext& context,
                                                        protocol::DescribeConfigsRequest request);
runtime::Task<protocol::AlterConfigsResponse> handle(Broker& broker, const RequestContext& context,
                                                     protocol::AlterConfigsRequest request);
runtime::Task<protocol::IncrementalAlterConfigsResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::IncrementalAlterConfigsRequest request);
runtime::Task<protocol::ListConfigResourcesResponse> handle(
    Broker& broker, const RequestContext& context, protocol::ListConfigResourcesRequest request);
runtime::Task<protocol::DescribeQuorumResponse> handle(Broker& broker,
                                                       const RequestContext& context,
                                                       protocol::DescribeQuorumRequest request);

// What is not served, but asked for by tools that only look.
runtime::Task<protocol::DescribeAclsResponse> handle(Broker& broker, const RequestContext& context,
                                                     protocol::DescribeAclsRequest request);
runtime::Task<protocol::CreateAclsResponse> handle(Broker& broker, const RequestContext& context,
                                                   protocol::CreateAclsRequest request);
runtime::Task<protocol::DeleteAclsResponse> handle(Broker& broker, const RequestContext& context,
                                                   protocol::DeleteAclsRequest request);
runtime::Task<protocol::DescribeClientQuotasResponse> handle(
    Broker& broker, const RequestContext& context, protocol::DescribeClientQuotasRequest request);
runtime::Task<protocol::DescribeUserScramCredentialsResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::DescribeUserScramCredentialsRequest request);
runtime::Task<protocol::ListTransactionsResponse> handle(Broker& broker,
                                                         const RequestContext& context,
                                                         protocol::ListTransactionsRequest request);
runtime::Task<protocol::DescribeTransactionsResponse> handle(
    Broker& broker, const RequestContext& context, protocol::DescribeTransactionsRequest request);

inline constexpr const char* no_authorizer = "No Authorizer is configured.";

}  // namespace cairn::broker
