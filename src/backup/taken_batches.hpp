// SPDX-License-Identifier: Apache-2.0
// The batches of a Fetch response that continue a copy and begin below its target. Pure. Private to
// this module.
#pragma once

#include <memory>

#include <cairn/backup/recorder.hpp>

namespace cairn::backup {

struct TakenBatches {
  BytesView batches = {};  // in the response, or in `converted`
  Offset to = {};
  std::optional<record::BatchView> last = {};  // if it ends at `to`
  std::int64_t records = 0;
  bool has_gap = false;
  Offset high_watermark = no_offset;
  std::unique_ptr<Bytes> converted = {};  // if the response has messages of the formats 0 and 1
};

Result<TakenBatches> take_below(const Fetched& fetched, const Copy& copy, Offset target);
/// REQUIRES: the batch has the copy's last offset. Compaction keeps a batch's offsets and epoch.
bool is_last_of(const record::BatchView& batch, const Copy& copy);

}  // namespace cairn::backup
