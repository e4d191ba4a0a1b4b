// SPDX-License-Identifier: Apache-2.0
// The remote log metadata topic as one partition in memory. Invariant: no call fails, and each
// batch is committed at once. Owner: a test.
#pragma once

#include <map>

#include <cairn/record/batch.hpp>
#include <cairn/remote/metadata_topic.hpp>

namespace cairn::remote::testing {

class MemoryTopic final : public MetadataTopic {
 public:
  runtime::Task<> create() override { co_return; }
  runtime::Task<Result<Offset>> append(TopicId, PartitionIndex, Bytes batch) override {
    const Offset base = end_;
    store_big_endian(batch.data(), base.value());
    end_ = record::BatchView::trusted(batch).next_offset();
    batches_[base] = std::move(batch);
    co_return base;
  }
  runtime::Task<Result<MetadataSlice>> read(TopicId, PartitionIndex, Offset from) override {
    const Bytes batch = batches_.contains(from) ? batches_[from] : Bytes();
    co_return MetadataSlice{protocol::Records::owning(batch), end_};
  }
  runtime::Task<Result<Offset>> log_start(PartitionIndex) override { co_return Offset(0); }
  runtime::Task<Result<Offset>> committed_end(PartitionIndex) override { co_return end_; }
  Offset end() const { return end_; }

 private:
  std::map<Offset, Bytes> batches_;
  Offset end_{0};
};

}  // namespace cairn::remote::testing
