// SPDX-License-Identifier: Apache-2.0
// Fetches partitions into a Recorder, and stores its packs and points. Invariant: a point is
// written only after all its packs. After an error of the store, the Recorder is ahead of the store
// and must be discarded. Owner: a session of the writer; stop() it before it is destroyed.
#pragma once

#include <deque>

#include <cairn/backup_client/writer.hpp>

#include "source.hpp"

namespace cairn::backup_client {

class Copier {
 public:
  Copier(Repository& repository, Source& source, backup::Recorder& recorder,
         const WriterOptions& options)
      : repository_(repository), source_(source), recorder_(recorder), options_(options) {}
  runtime::Task<> stop();

  /// Copies each partition up to its target, or adds it to `failures`. Fails if the store does.
  runtime::Task<Result<>> copy(const backup::ClusterView& view, const backup::Offsets& targets,
                               Failures& failures);
  /// Copies what is new in the partitions that had records since the last point but one, so that
  /// the load is even, and retention does not overtake them.
  runtime::Task<Result<>> follow_active(const backup::ClusterView& view, Instant until);
  runtime::Task<Result<>> store_point(backup::PointHeader header);
  /// Whether a copy was found outdated since the last call.
  bool take_outdated() { return std::exchange(has_outdated_, false); }

 private:
  using Queues = std::map<BrokerId, std::deque<TopicPartition>>;
  struct Pass {
    const backup::ClusterView& view;
    const backup::Offsets& targets;
    Failures& failures;
    Instant until = Instant::max();
    Queues queues = {};
  };

  runtime::Task<Result<>> run(Pass pass);
  void enqueue(Pass& pass, const TopicPartition& partition, Offset target);
  FetchWish wish_for(const TopicPartition& partition) const;
  /// Returns whether a partition advanced or ended.
  runtime::Task<bool> fetch_from(Pass& pass, std::deque<TopicPartition>& queue);
  /// Returns whether more is left.
  bool take(Pass& pass, const TopicPartition& partition, const backup::Fetched& fetched);
  runtime::Task<Result<>> upload_pack();
  runtime::Task<> upload(backup::BuiltPack pack);
  runtime::Task<Result<>> await_upload();
  runtime::Clock& clock() { return repository_.shard().clock(); }

  Repository& repository_;
  Source& source_;
  backup::Recorder& recorder_;
  const WriterOptions& options_;
  /// The leader epoch in which the source last confirmed that it continues the copy.
  std::map<backup::CopyId, Epoch> confirmed_;
  /// Those whose last batch the source has confirmed on its present connection.
  std::set<TopicPartition> compared_;
  std::set<TopicPartition> active_, active_before_;
  bool has_outdated_ = false, is_uploading_ = false;
  Result<> uploaded_;
  Bytes spare_;  // the memory of the last uploaded pack
  runtime::Event upload_ended_;
  runtime::TaskGroup uploads_{repository_.shard().context()};
};

}  // namespace cairn::backup_client
