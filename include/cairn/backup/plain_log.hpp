// SPDX-License-Identifier: Apache-2.0
// Turns the copy of a partition into the batches that a restore imports. Aborted and open
// transactions are dropped; the other batches lose their producer; each marker becomes a commit
// marker without one; empty batches fill every gap. So the log has the same offsets, and needs no
// producer or transaction state. Invariant: a log that is not empty ends with a record or a marker,
// because librdkafka does not advance a consumer's position for an empty batch. Pure.
// Owner: a restore, one for each partition.
#pragma once

#include <deque>

#include <cairn/backup/pack.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::backup {

class PlainLog {
 public:
  /// The batches of one import request.
  struct Chunk {
    Bytes batches;
    Offset from, to;
  };

  /// `imported`: the end offset that the target has already.
  PlainLog(const Copy& copy, const std::vector<AbortedTransaction>& aborted, Offset imported);

  bool needs(const Extent& extent) const { return extent.to > covered_; }
  /// In the order of the offsets. Fails if the extent leaves a gap, or its batches are malformed.
  Result<> add(const Extent& extent, BytesView batches);
  /// Fails unless the whole copy was added. The log then ends `advance` offsets after the copy.
  Result<> finish(std::int64_t advance);
  /// The caller removes those that it has imported.
  std::deque<Chunk>& chunks() { return chunks_; }

 private:
  bool is_visible(const record::BatchView& batch) const;
  MutableBytes emit(const record::BatchView& batch, std::size_t expected_bytes);
  Chunk& chunk_for(std::size_t bytes, Offset to, std::size_t expected_bytes);
  void fill_up_to(Offset to);

  Offset start_, end_;
  Offset next_;     // after the last chunk
  Offset covered_;  // by extents, or imported before
  std::int64_t last_timestamp_ = no_timestamp;
  /// For each producer, the first offset of a dropped transaction and the offset of its marker.
  std::map<std::pair<ProducerId, Offset>, Offset> dropped_;
  std::deque<Chunk> chunks_;
};

/// With an empty batch for each marker, which a broker of 0.4.0 rejects. Nothing if there is none.
std::optional<Bytes> without_markers(BytesView batches);

}  // namespace cairn::backup
