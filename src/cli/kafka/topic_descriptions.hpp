// SPDX-License-Identifier: Apache-2.0
// Describes topics for kafka-topics, including the eligible leader replicas (KIP-966), which a
// Metadata response lacks. Owner: the tool.
#pragma once

#include <cairn/client/admin.hpp>

namespace cairn::cli::kafka {

struct DescribedPartition : client::PartitionMetadata {
  /// Nullopt if the broker does not report them.
  std::optional<std::vector<BrokerId>> eligible;
  std::optional<std::vector<BrokerId>> last_eligible;
};

struct DescribedTopic {
  std::string name;
  TopicId id;
  ErrorCode error = ErrorCode::none;
  std::vector<DescribedPartition> partitions;
};

/// Returns the topics sorted by name. `page` is the maximum number of partitions per response.
runtime::Task<Result<std::vector<DescribedTopic>>> describe_topics(client::Admin& admin,
                                                                   std::vector<std::string> names,
                                                                   std::int32_t page);

}  // namespace cairn::cli::kafka
