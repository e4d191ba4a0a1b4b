// SPDX-License-Identifier: Apache-2.0
// The node's cache of what was downloaded: blocks of segments, indexes and manifests. Readers of
// the same piece share one download, which continues when they give up. Invariant: the pieces and
// the downloads under way stay within the limit, unless one piece alone exceeds it. A failure is
// not cached. Owner: RemoteTier.
#pragma once

#include <map>
#include <set>

#include <cairn/remote/concurrency.hpp>
#include <cairn/remote/object_store.hpp>
#include <cairn/runtime/link.hpp>

#include "store_monitor.hpp"

namespace cairn::remote {

using SharedBytes = std::shared_ptr<const Bytes>;

struct PieceId {
  Uuid segment;
  std::int64_t number = 0;        // a block from 0 on; the manifest and the indexes are negative
  std::uint64_t exact_bytes = 0;  // not 0: a range instead of a block, and `number` is its position
  auto operator<=>(const PieceId&) const = default;
};

struct Piece {
  PieceId id;
  std::string key;
  std::optional<ObjectRange> range = {};           // unset: the whole object
  std::optional<std::size_t> unpacked_bytes = {};  // set: the range is a zstd frame
};

/// Reading ahead has connections of its own, so that it cannot delay a reader's first block.
enum class Urgency : std::uint8_t { now, ahead };

class DownloadCache {
 public:
  DownloadCache(runtime::Shard& shard, ObjectStore& store, StoreMonitor& monitor,
                runtime::TaskGroup& tasks, std::size_t limit);

  runtime::Task<Result<SharedBytes>> get(Piece piece, Urgency urgency);
  /// Starts the download, unless the piece is there.
  void request(Piece piece, Urgency urgency) { (void)entry_for(std::move(piece), urgency); }
  bool has(const PieceId& id) const { return entries_.contains(id); }
  /// A reader has passed the piece, so it is evicted before others.
  void mark_passed(const PieceId& id);
  /// The segment is deleted, or one of its pieces is corrupt.
  void forget(const Uuid& segment);
  void evict_idle();

  std::size_t limit() const { return limit_; }

 private:
  struct InOrder;
  struct Entry : runtime::Hook<InOrder> {
    PieceId id;
    std::size_t charge = 0;
    Result<SharedBytes> bytes;
    runtime::Latch done;
    Instant used_at;
  };
  using Order = runtime::List<Entry, runtime::Hook<InOrder>>;

  std::shared_ptr<Entry> entry_for(Piece piece, Urgency urgency);
  runtime::Task<> load(std::shared_ptr<Entry> entry, Piece piece, Urgency urgency);
  runtime::Task<Result<SharedBytes>> download(Entry& entry, Piece piece);
  void report(const Error& error);
  void evict(Entry& entry);

  runtime::Shard& shard_;
  ObjectStore& store_;
  StoreMonitor& monitor_;
  runtime::TaskGroup& tasks_;
  std::size_t limit_, charged_ = 0;
  Order passed_, unread_;  // of the entries that are loaded; least recently used first
  std::map<PieceId, std::shared_ptr<Entry>> entries_;
  runtime::Event has_loaded_;
  Budget connections_now_, connections_ahead_;
  std::set<std::string> reported_denials_;
  Instant denials_expire_at_{};
};

}  // namespace cairn::remote
