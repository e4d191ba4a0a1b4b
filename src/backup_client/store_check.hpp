// SPDX-License-Identifier: Apache-2.0
// Checks in each round that the store still holds the writer's newest point. The requests of a
// round follow the interval and the new packs, not the size of the backup. An error with
// is_damage() is a suspicion, which verify() decides. Owner: a session of the writer; stop() it
// before it is destroyed.
#pragma once

#include <cairn/backup/claims.hpp>
#include <cairn/backup/pack_watch.hpp>
#include <cairn/backup_client/writer.hpp>

namespace cairn::backup_client {

/// Cause::exists: another writer has continued the backup, and the chain is incomplete.
runtime::Task<Result<backup::PointSizes>> list_chain(Repository& repository, backup::Chain chain);

class StoreCheck {
 public:
  enum class Depth : std::uint8_t { points, packs };

  /// `replaced` are the copies of `last` that the session begins anew.
  StoreCheck(Repository& repository, const WriterOptions& options, const backup::Point& last,
             std::set<backup::CopyId> replaced);
  runtime::Task<> stop();

  /// Returns whether the store also has the newest exact point, which may be in an earlier chain.
  runtime::Task<Result<bool>> check(const backup::Point& last, Depth depth);
  runtime::Task<Result<>> check_packs(const backup::Point& last);

 private:
  using Packs = Result<std::vector<backup::ListedPack>>;
  using Contents = Result<std::vector<backup::Extent>>;
  enum class Reading : std::uint8_t { new_packs, sweep };
  /// It takes many requests in a large backup, so it runs beside the rounds.
  struct Listing {
    backup::PackWatch::Scope scope;
    Packs packs = {};
    runtime::Latch ended = {};
  };

  runtime::Task<Result<>> read_next_point(const backup::PointSizes& chain);
  runtime::Task<Result<bool>> has_earlier_exact(std::uint64_t number);
  runtime::Task<Result<backup::PointSizes>> find_chain(std::uint64_t number);
  runtime::Task<Result<>> tend_listing();
  runtime::Task<> list_all(Listing& listing);
  runtime::Task<Result<>> list_again();
  runtime::Task<Result<>> sweep(std::size_t requests);
  runtime::Task<Result<>> read(std::vector<backup::ListedPack> packs, Reading reading);

  Repository& repository_;
  const WriterOptions& options_;
  backup::PackWatch watch_;
  backup::PointSizes exact_chain_;  // up to the newest exact point
  std::uint64_t next_point_ = 0, next_exact_point_ = 0;
  std::size_t rounds_until_point_ = 0, rounds_until_listing_ = 0;
  bool has_swept_ = false;
  std::unique_ptr<Listing> listing_;
  std::optional<backup::PackName> vanished_;  // since it was listed
  runtime::TaskGroup tasks_{repository_.shard().context()};
};

}  // namespace cairn::backup_client
