// SPDX-License-Identifier: Apache-2.0
// Before a partition's leader accepts the first batch of a transaction, this verifies with the
// transaction's coordinator, on any broker, that the partition is part of it. For newer clients it
// adds the partition (KIP-890). Owner: broker::Broker, one per data shard; stop() it first.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <cairn/base/metrics.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>

namespace cairn::coordinator {

struct PartitionVerification {
  std::string transactional_id;
  machine::Producer producer;
  record::EpochRule rule = record::EpochRule::kept;  // raised: the partitions are to be added
  std::vector<TopicPartition> partitions;

  /// The same error for each partition.
  std::vector<ErrorCode> all(ErrorCode error) const {
    return std::vector<ErrorCode>(partitions.size(), error);
  }
};

class TransactionEnquiries {
 public:
  TransactionEnquiries(runtime::Shard& shard, runtime::Network& network,
                       const config::ServerConfig& config, TransactionCoordinator& here);

  /// An error for each partition, in order: the coordinator's, or why it is unreachable. All
  /// partitions pass if the coordinator is too old to verify them.
  runtime::Task<std::vector<ErrorCode>> verify_partitions(
      std::shared_ptr<const metadata::Image> image, PartitionVerification enquiry);
  runtime::Task<> stop() { return brokers_.stop(); }

 private:
  runtime::Task<std::vector<ErrorCode>> query_coordinator(
      std::shared_ptr<const metadata::Image> image, const PartitionVerification& enquiry);
  runtime::Task<std::vector<ErrorCode>> verify_locally(const PartitionVerification& enquiry);
  runtime::Task<std::vector<ErrorCode>> verify_remotely(const metadata::Broker& coordinator,
                                                        const PartitionVerification& enquiry,
                                                        Instant deadline);

  runtime::Shard& shard_;
  const config::ServerConfig& config_;
  TransactionCoordinator& here_;
  transport::PeerPool brokers_;
  Histogram& times_;
  Counter& failures_;
};

}  // namespace cairn::coordinator
