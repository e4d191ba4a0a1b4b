// SPDX-License-Identifier: Apache-2.0
// Whether the store works, and whether this cluster may change it. It reads the owner mark at every
// interval. As an owner it writes, reads and deletes a small object at startup, and again after any
// request has failed, so that one message names the cause for all partitions. No upload starts
// while writes fail: each attempt would add records to __remote_log_metadata, which never shrinks.
// Owner: RemoteTier.
#pragma once

#include <cairn/status/report.hpp>

#include "store_owner.hpp"

namespace cairn::remote {

class StoreMonitor {
 public:
  using Listener = std::function<void(const status::RemoteStore&)>;

  StoreMonitor(const RemoteSeams& seams, ObjectStore& store,
               const config::RemoteStorageConfig& config, LocalBroker self, Listener listener);

  void adopt(const metadata::Image& image, const std::string& cluster_id, std::int64_t claim);
  /// REQUIRES: adopt() has been called.
  runtime::Task<> run(Duration interval);
  /// Call with every error of the store.
  void note(const Error& error);
  /// The outcome of an examination of the store that begins after the call.
  runtime::Task<Result<>> check_working();
  runtime::Task<Result<>> check_writable();
  /// Reads the mark now. It does not need writes to work, because deletions free a full store.
  runtime::Task<Result<>> check_owner();
  const StoreOwner& owner() const { return owner_; }

 private:
  runtime::Task<Result<>> examine(bool has_doubt);
  runtime::Task<Result<>> probe();
  void publish(const Result<>& probed);
  /// Returns whether the owner is certain.
  bool publish_owner();

  runtime::Clock& clock_;
  ObjectStore& store_;
  StoreOwner owner_;
  std::string key_;
  Listener listener_;
  status::RemoteStore status_;
  Result<> written_;
  std::string suspicion_, last_suspicion_;
  std::optional<Instant> foreign_since_, confirmed_at_;
  runtime::Latch has_probed_;
  runtime::Event suspected_, examined_;
  /// Numbers of examinations: the last that has begun, that has ended, and that a caller awaits.
  std::uint64_t begun_ = 0, ended_ = 0, awaited_ = 0;
};

}  // namespace cairn::remote
