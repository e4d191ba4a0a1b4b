// SPDX-License-Identifier: Apache-2.0
// Verifies a log's batches: framing, checksums, and the fields outside the checksum, which are
// compared with the neighboring batches and the leader epoch cache. Corruption is recorded in the
// log's damage() and reported to Environment::on_corruption. It runs beside the writer, like a
// read.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

struct Verified {
  Offset next;  // the log end offset when nothing is left
  std::uint64_t bytes = 0;
};

/// Checks about `max_bytes` of batches from `from` on, past the page cache where possible. It
/// continues behind corruption, and forgets recorded ranges that are valid now.
runtime::Task<Result<Verified>> verify_batches(PartitionLog& log, Offset from,
                                               std::size_t max_bytes);

/// Fails with Cause::no_space if discard_from(offset) would: the discarded bytes stay on the disk
/// while the replica fetches them again.
runtime::Task<Result<>> check_room_to_discard(PartitionLog& log, Offset offset);

}  // namespace cairn::storage
