// SPDX-License-Identifier: Apache-2.0
// Reads and renews the store's owner mark (tiering/ownership.hpp), and keeps the broker's own
// starts in a local file. Invariants: a broker that is not an owner writes nothing to the store; a
// start is on the local disk before the mark names it; only a claim replaces a mark that has
// vanished. Owner: the StoreMonitor.
#pragma once

#include <cairn/metadata/image.hpp>
#include <cairn/remote/object_store.hpp>
#include <cairn/remote/operations.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/tiering/ownership.hpp>

namespace cairn::remote {

class StoreOwner {
 public:
  StoreOwner(const RemoteSeams& seams, ObjectStore& store,
             const config::RemoteStorageConfig& config, LocalBroker self);

  /// Returns whether the mark must be read again. REQUIRES: the first image has the registration
  /// of this process.
  bool adopt(const metadata::Image& image, const std::string& cluster_id, std::int64_t claim);
  /// Reads the mark after the call has begun, and renews it. Concurrent callers share a read.
  runtime::Task<Result<Ownership>> confirm();

  /// These describe the last read that succeeded, or that found the mark lost.
  Ownership ownership() const { return has_lost_mark() ? Ownership::unknown : ownership_; }
  bool has_lost_mark() const { return claimant_.has_lost_mark; }
  const tiering::OwnerMark& mark() const { return mark_; }
  std::uint64_t store_generation() const { return store_generation_; }
  /// Whether this process is the broker's first with this store, in a cluster that was tiered
  /// before.
  bool is_unfamiliar() const { return is_unfamiliar_; }
  /// Why the mark could not be renewed.
  const Result<>& renewal() const { return renewal_; }
  /// False after a write, which another broker's may have replaced, and after a change of brokers.
  bool is_settled() const { return is_settled_; }

 private:
  runtime::Task<Result<Ownership>> examine();
  runtime::Task<Result<tiering::OwnerMark>> read_mark();
  runtime::Task<> load_history();
  runtime::Task<> find_mount();
  runtime::Task<> record_start();
  runtime::Task<Result<>> renew(bool is_present);

  RemoteSeams seams_;
  ObjectStore& store_;
  std::string prefix_, key_, directory_;
  tiering::Claimant claimant_;
  tiering::OwnerMark mark_;
  Ownership ownership_ = Ownership::unknown;
  Result<Ownership> outcome_;  // of the last read
  Result<> renewal_;
  std::uint64_t reads_ = 0, store_generation_ = 0;
  bool is_settled_ = false, was_tiered_ = false, is_unfamiliar_ = false;
  runtime::Turn turn_;
};

}  // namespace cairn::remote
