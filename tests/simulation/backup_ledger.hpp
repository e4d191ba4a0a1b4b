// SPDX-License-Identifier: Apache-2.0
// Every point and pack that a simulated backup has ever stored, and which of them the bucket still
// has. It checks each change by `prune` at once (I65 of SIMULATION.md), because a kill can make any
// intermediate state the final one. Pure. Owner: BackupScene.
#pragma once

#include <deque>

#include <cairn/base/time.hpp>

#include "backup_checkers.hpp"

namespace cairn::simulation {

struct WrittenPoint {
  backup::Point point;
  /// Null for a base. After a loss, several points can have the same number.
  const WrittenPoint* previous = nullptr;
  bool is_stray = false;  // the bucket already had a later point

  std::uint64_t number() const { return point.header.number; }
  bool is_exact() const { return point.header.kind == backup::PointKind::exact; }
};

/// The objects of a bucket at one moment.
struct BackupObjects {
  std::map<std::uint64_t, const WrittenPoint*> points = {};
  StoredPacks packs = {};

  bool can_load(const WrittenPoint& point) const;
  bool is_complete(const WrittenPoint& point) const;
  /// Null if there is none.
  const WrittenPoint* newest_complete_exact() const;
  const WrittenPoint* oldest_complete() const;
  /// The point that a restore without options takes. Null if there is none.
  const WrittenPoint* last_exact() const;
};

class BackupLedger {
 public:
  void note_created(const std::string& key, BytesView content);
  /// No running `prune` began before `since`, so each could see the losses up to that time.
  void note_pruned(const std::string& key, Instant since);
  void note_lost(const std::string& key, Instant now);

  const BackupObjects& present() const { return present_; }
  const std::deque<WrittenPoint>& all_points() const { return points_; }
  /// All packs that writers have stored.
  const StoredPacks& original_packs() const { return originals_; }
  bool has_losses() const { return !losses_.empty(); }
  const std::vector<Violation>& violations() const { return violations_; }
  /// How often packs were merged, copies renewed, and objects lost.
  std::string words() const;

 private:
  void add_point(const std::string& key, BytesView content);
  void add_pack(const backup::PackName& name, BytesView content);
  /// Returns the object, if the bucket had it.
  BackupObjects remove(const std::string& key);
  BackupObjects with_losses(Instant since) const;

  std::deque<WrittenPoint> points_;
  std::deque<StoredPack> packs_;
  BackupObjects present_;
  StoredPacks originals_;
  std::vector<std::pair<Instant, BackupObjects>> losses_;
  std::vector<Violation> violations_;
};

}  // namespace cairn::simulation
