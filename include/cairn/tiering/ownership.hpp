// SPDX-License-Identifier: Apache-2.0
// Which copy of a cluster may change the remote store. A restored backup has the same cluster ID
// and lists the same objects as the original, so the store holds an owner mark that names the
// owner's brokers. A broker belongs to the owner if the mark names its process, or an earlier
// process in the same files at the same place. Invariant: without such evidence, only an operator's
// claim makes a broker an owner. Values; pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>

namespace cairn::tiering {

/// Where a broker runs. Each text is empty if it is unknown.
struct Site {
  std::string birth = {};  // of its meta.properties; a copied file has another
  std::string file = {};   // the boot, device and inode of that file; a snapshot has others
  std::vector<std::string> addresses = {};  // advertised, as HOST:PORT
  std::string folder = {},
              mount = {};  // a store in a folder, and the mount point that it lies below

  bool operator==(const Site&) const = default;
};

struct MarkedBroker {
  BrokerId id = no_broker;
  /// The latest registration that an owner has seen.
  BrokerEpoch epoch{-1};
  Uuid incarnation = {};
  /// Written by the broker itself: its place, and the latest start that its disk records.
  std::optional<Site> site = {};
  Uuid recorded_start = {};
  /// Only in a history: the store did not have the mark yet, so it may still have none.
  bool awaits_mark = false;

  bool operator==(const MarkedBroker&) const = default;
};

struct OwnerMark {
  std::int64_t claim = 0;  // cairn.remote.storage.claim
  std::vector<MarkedBroker> brokers = {};

  bool operator==(const OwnerMark&) const = default;
};

/// What a broker knows without the store.
struct Claimant {
  std::int64_t claim = 0;
  MarkedBroker self = {};                     // with its site
  std::vector<MarkedBroker> registered = {};  // all brokers of its cluster, without sites
  /// From its disk: its own starts as an owner, oldest first, and the claim of the last one.
  OwnerMark history = {};
  bool has_seen_other_owner = false;
  /// Why `history` is unknown. A file that was never written is an empty history, and no error.
  std::optional<Error> history_error = {};
  /// The claim in the last mark that this process has read or written as an owner.
  std::optional<std::int64_t> marked_claim = {};
  bool has_lost_mark = false;  // the last result of is_mark_lost()
};

/// A store without a mark may be new, or hidden by a missing mount, or another copy's. Only the
/// history tells these apart.
Result<> check_unmarked_store(const Claimant& claimant);

/// Whether the broker has seen its mark in this store, and no claim has been made since.
bool expects_mark(const Claimant& claimant);
/// Whether the broker itself has written to the mark, or to one from which it descends.
bool has_site_of(const OwnerMark& mark, BrokerId id);
/// Whether the store has lost the expected mark, and so may be emptied, replaced or hidden. `mark`
/// is unset if the store has none.
bool is_mark_lost(const std::optional<OwnerMark>& mark, const Claimant& claimant);

/// `mark` is unset if the store has none.
bool owns_store(const std::optional<OwnerMark>& mark, const Claimant& claimant);
/// The mount point that held the store's folder when the broker last used it, if the folder now
/// lies on the file system beneath. A folder without a mark is then not emptied, but hidden.
std::optional<std::string> missing_mount(const OwnerMark& history, const Site& now);
/// The history with this start. REQUIRES: owns_store().
OwnerMark extended_history(const Claimant& claimant);
/// The mark that names the claimant and its cluster's brokers. REQUIRES: owns_store().
OwnerMark renewed_mark(const OwnerMark& mark, const Claimant& claimant);
/// "broker 1 at host:9092, broker 2 at ...", for the operator.
std::string describe_owner(const OwnerMark& mark);

Bytes encode_owner_mark(const OwnerMark& mark);
/// Accepts any bytes. Fails with corrupt_message.
Result<OwnerMark> decode_owner_mark(BytesView content);

}  // namespace cairn::tiering
