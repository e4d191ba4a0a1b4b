// SPDX-License-Identifier: Apache-2.0
// Finds the intact copies of batches on the victim's disk and in the store, without the product's
// recovery. A copy is intact if it has every byte that it had before the damage. Owner: a sweep.
#pragma once

#include "testbed.hpp"

namespace cairn::sweeps {

class Copies {
 public:
  /// REQUIRES: the victim has crashed, and its disk is not damaged yet.
  explicit Copies(Testbed& testbed);

  /// Whether the journal has the only copy of some batch.
  bool depends_on_journal() const;
  /// The offsets whose batches have no copy in a segment, a live journal record or the store.
  /// REQUIRES: the victim has not started since the damage.
  OffsetSets destroyed() const;
  /// For each log, the offset up to which a checkpoint or an intact batch shows that it reached.
  /// REQUIRES: the same.
  std::map<TopicPartition, Offset> known_ends() const;
  /// The offsets of the batches in those .damaged files that `reports` names.
  OffsetSets saved(const std::string& reports) const;

 private:
  struct Copy {
    TopicPartition partition;
    Offset first, next;
    std::string path;  // empty: the store
    std::size_t position = 0;
    Bytes bytes = {};  // of the batch, or of its whole journal record
  };

  void add_segment(const TopicPartition& partition, const std::string& path, BytesView content);
  void add_journal(const std::string& path, BytesView content);
  bool is_intact(const Copy& copy) const;

  world::SimMachine& disk_;
  std::vector<Copy> copies_;
};

}  // namespace cairn::sweeps
