// SPDX-License-Identifier: Apache-2.0
// Asked on behalf of a partition's leader before it takes the first batch of a transaction: whether
// the transaction's coordinator, wherever that is, knows that the partition is part of it; or, for
// newer clients, to make it so (KIP-890). Owner: broker::Broker, one a data shard; stop() it first.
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

  /// The same answer for each partition.
  std::vector<ErrorCode> all(ErrorCode error) const {
    return std::vector<ErrorCode>(partitions.size(), error);
  }
};

class TransactionEnquiries {
 public:
  TransactionEnquiries(runtime::Shard& shard, runtime::Network& network,
                       const config::ServerConfig& config, TransactionCoordinator& here);

  /// An error for each partition, in order: what the coordinator says, or why it cannot be asked.
  /// A coordinator that is too old to be asked knows all.
  runtime::Task<std::vector<ErrorCode>> ask(std::shared_ptr<const metadata::Image> image,
                                            PartitionVerification enquiry);
  runtime::Task<> stop() { return brokers_.stop(); }

 private:
  runtime::Task<std::vector<ErrorCode>> ask_coordinator(
      std::shared_ptr<const metadata::Image> image, const PartitionVerification& enquiry);
  runtime::Task<std::vector<ErrorCode>> ask_here(const PartitionVerification& enquiry);
  runtime::Task<std::vector<ErrorCode>> ask_there(const metadata::Broker& coordinator,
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
