// SPDX-License-Identifier: Apache-2.0
// Creates, writes and reads __remote_log_metadata for the node's RemoteTier, as a client of that
// topic's leaders. Calls come from the remote shard and run on the first data shard. Owner: the
// node.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/remote/metadata_topic.hpp>

namespace cairn::broker {

class RemoteMetadata final : public remote::MetadataTopic {
 public:
  RemoteMetadata(runtime::Shard& caller, Broker& broker, config::RemoteStorageConfig config)
      : caller_(caller), broker_(broker), config_(std::move(config)) {}

  runtime::Task<> create() override;
  runtime::Task<Result<Offset>> append(TopicId topic, PartitionIndex partition,
                                       Bytes batch) override;
  runtime::Task<Result<remote::MetadataSlice>> read(TopicId topic, PartitionIndex partition,
                                                    Offset from) override;
  runtime::Task<Result<Offset>> log_start(PartitionIndex partition) override;
  runtime::Task<Result<Offset>> committed_end(PartitionIndex partition) override;

 private:
  runtime::Task<Result<Offset>> list_offset(PartitionIndex partition, std::int64_t timestamp);
  template <class Request>
  runtime::Task<Result<typename Request::Response>> call(PartitionIndex partition, Request request);

  runtime::Shard& caller_;
  Broker& broker_;
  config::RemoteStorageConfig config_;
};

}  // namespace cairn::broker
