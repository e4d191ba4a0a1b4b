// SPDX-License-Identifier: Apache-2.0
// What Cairn adds to a directory in DescribeLogDirs, in tagged fields that Kafka ignores (ADR
// 0016): its file system, which other directories and brokers may share, and the bytes of deleted
// replicas that it reports as usable although their files still exist. Pure.
#pragma once

#include <cstdint>

#include <cairn/protocol/messages/describe_log_dirs.hpp>

namespace cairn::balance {

using DescribedDirectory = protocol::DescribeLogDirsResponse::DescribeLogDirsResult;

/// A request for all partitions and for the volumes.
protocol::DescribeLogDirsRequest request_with_volumes();
bool wants_volumes(const protocol::DescribeLogDirsRequest& request);

void set_volume(DescribedDirectory& directory, std::uint64_t volume);
void set_freeing_bytes(DescribedDirectory& directory, std::int64_t bytes);
/// Each is 0 if it is not set.
std::uint64_t volume_of(const DescribedDirectory& directory);
std::int64_t freeing_bytes_of(const DescribedDirectory& directory);

}  // namespace cairn::balance
