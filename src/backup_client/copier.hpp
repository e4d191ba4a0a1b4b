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
  /// After a writer that was killed before a point. Otherwise each further one would leave packs
  /// that `prune` cannot delete, and a copy that is killed again and again would never advance.
  void save_progress_early() { progress_interval_ = {}; }

  /// Copies each partition up to its target, or adds it to `failures`. Fails if the store does. The
  /// partial points that save its progress have the time of the cut, as they have nothing later.
  runtime::Task<Result<>> copy(const backup::ClusterView& view, const backup::Offsets& targets,
                               WallTime cut_time, Failures& failures);
  /// Copies what is new in the partitions that had records since the last point but one, so that
  /// the load is even, and retention does not overtake them. Then it advances renewals for a while.
  runtime::Task<Result<>> follow_active(const backup::ClusterView& view, Instant until);
  /// Advances all renewals, also those that have failed since the last cut.
  runtime::Task<Result<>> renew(const backup::ClusterView& view, WallTime cut_time, Instant until);
  const Failures& renewal_failures() const { return renewal_failures_; }
  runtime::Task<Result<>> store_point(backup::PointHeader header);
  /// Whether a copy was found outdated since the last call.
  bool take_outdated() { return std::exchange(has_outdated_, false); }

 private:
  /// How often a long copy saves its progress.
  static constexpr Duration usual_progress_interval = std::chrono::seconds(30);

  using Queues = std::map<BrokerId, std::deque<TopicPartition>>;
  struct Pass {
    const backup::ClusterView& view;
    Failures& failures;
    const backup::Offsets* targets = nullptr;  // null: it advances the renewals
    WallTime cut_time = {};
    Instant until = Instant::max();
    Queues queues = {};

    bool renews() const { return targets == nullptr; }
  };

  runtime::Task<Result<>> run(Pass pass);
  void give_up(Pass& pass);
  void enqueue(Pass& pass, const TopicPartition& partition, Offset target);
  void enqueue_renewals(Pass& pass);
  const backup::Copy* copy_of(const Pass& pass, const TopicPartition& partition) const;
  bool needs_comparison(const Pass& pass, const TopicPartition& partition) const;
  FetchWish wish_for(const Pass& pass, const TopicPartition& partition) const;
  /// Returns whether a partition advanced or ended.
  runtime::Task<bool> fetch_from(Pass& pass, std::deque<TopicPartition>& queue);
  /// Both return whether more is left.
  bool take(Pass& pass, const TopicPartition& partition, const backup::Fetched& fetched);
  bool take_renewal(Pass& pass, const TopicPartition& partition, const backup::Fetched& fetched);
  runtime::Task<Result<>> upload_pack(std::size_t most_uploads);
  runtime::Task<> upload(backup::BuiltPack pack);
  runtime::Task<Result<>> await_uploads(std::size_t most_left);
  runtime::Clock& clock() { return repository_.shard().clock(); }

  Repository& repository_;
  Source& source_;
  backup::Recorder& recorder_;
  const WriterOptions& options_;
  /// The leader epoch in which the source last confirmed that it continues the copy.
  std::map<backup::CopyId, Epoch> confirmed_;
  /// Those whose last batch a broker has confirmed on its present connection.
  std::map<BrokerId, std::set<TopicPartition>> compared_;
  Duration progress_interval_ = usual_progress_interval;
  std::set<TopicPartition> active_, active_before_;
  Failures renewal_failures_;
  bool has_outdated_ = false;
  std::size_t uploading_ = 0;
  std::vector<backup::PackName> unclaimed_;  // uploaded since the last point
  Result<> uploaded_;                        // the first failure
  std::vector<Bytes> spares_;                // the memory of uploaded packs
  runtime::Event upload_ended_;
  runtime::TaskGroup uploads_{repository_.shard().context()};
};

}  // namespace cairn::backup_client
