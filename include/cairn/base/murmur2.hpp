// SPDX-License-Identifier: Apache-2.0
// MurmurHash2 with Kafka's seed. Kafka uses it to map record keys, and the metadata of remote
// segments, to partitions. A pure function.
#pragma once

#include <cstdint>

#include <cairn/base/bytes.hpp>

namespace cairn {

std::int32_t murmur2(BytesView bytes);

}  // namespace cairn
