// SPDX-License-Identifier: Apache-2.0
// The objects of a backup in its store (BACKUP_FORMAT.md): one history of points and packs for
// each source cluster. Invariant: no object is overwritten. Errors name the object; one that is
// missing or corrupt has is_damage(). Owner: a command; one shard.
#pragma once

#include <span>

#include <cairn/backup/pack.hpp>
#include <cairn/backup/point.hpp>
#include <cairn/remote/object_store.hpp>

namespace cairn::backup_client {

/// An s3:// or file:/// URL, or the path of a folder.
Result<config::RemoteStorageConfig> parse_location(std::string_view text,
                                                   std::string_view working_directory);
/// Whether an object is missing or corrupt, as opposed to a store that fails.
bool is_damage(const Error& error);

class Repository {
 public:
  using Points = std::map<std::uint64_t, remote::ListedObject>;
  /// Sees each table of contents, or why it cannot be read.
  using Visitor =
      std::function<void(const backup::ListedPack&, const Result<std::vector<backup::Extent>>&)>;

  using ExtentFilter = std::function<bool(const backup::Extent&)>;

  /// With `as_of`, it shows a versioned bucket as that was at the time.
  Repository(config::RemoteStorageConfig location, const remote::RemoteSeams& seams,
             std::optional<WallTime> as_of = {});

  /// With its endpoint, because two stores may have buckets of the same name.
  std::string url() const;
  bool is_folder() const {
    return std::holds_alternative<config::FolderLocation>(location_.location);
  }
  runtime::Shard& shard() { return shard_; }

  /// Fails if there is none.
  runtime::Task<Result<std::vector<std::string>>> clusters();
  /// Lists that cluster's points. Without an ID, the backup must have only one cluster.
  runtime::Task<Result<>> open_history(std::string cluster_id);
  /// The same for a writer, whose history may be new.
  runtime::Task<Result<>> begin_history(std::string cluster_id);
  /// Fails if the object without which no command finds this history is missing.
  runtime::Task<Result<>> check_history();
  /// Whether the store rejects a second write of that object. REQUIRES: begin_history() succeeded.
  runtime::Task<Result<bool>> rejects_overwrites(std::string cluster_id);
  runtime::Task<Result<>> list_points();
  /// Lists the points again. True if some remain, and they differ from `before` up to its newest.
  /// An object that seemed to be missing may then have been deleted by a concurrent `prune`.
  runtime::Task<Result<bool>> have_points_changed(Points before);
  /// The cluster's ID as it stands in the keys.
  const std::string& history_name() const { return history_name_; }
  const Points& points() const { return points_; }

  runtime::Task<Result<backup::StoredPoint>> read_point(std::uint64_t number);
  runtime::Task<std::vector<Result<backup::StoredPoint>>> read_points(
      std::span<const std::uint64_t> numbers);
  runtime::Task<Result<backup::Point>> load(std::uint64_t number);
  /// The newest point that is not damaged. Its number is 0 if there is none.
  runtime::Task<Result<backup::Point>> load_newest_intact();
  /// The newest point that is not later than `time`.
  runtime::Task<Result<std::uint64_t>> point_at(std::int64_t time);
  /// Cause::exists: another writer has stored that number.
  runtime::Task<Result<>> create_point(std::uint64_t number, BytesView point);
  /// Fails if the point that was listed or created has disappeared. Cause::exists: another writer
  /// has stored a later one, so `prune` may have freed the next number.
  runtime::Task<Result<>> check_is_newest(std::uint64_t number);
  /// The sizes of the points from `first` on. It does not change points().
  runtime::Task<Result<std::map<std::uint64_t, std::uint64_t>>> list_points_from(
      std::uint64_t first);
  /// Fails unless the point has that size and can be decoded. It need not be in points().
  runtime::Task<Result<backup::StoredPoint>> read_point(std::uint64_t number, std::uint64_t bytes,
                                                        std::string version = {});
  /// Fails unless the point has that size. It reads only one byte.
  runtime::Task<Result<>> probe_point(std::uint64_t number, std::uint64_t bytes);
  runtime::Task<Result<>> remove_point(std::uint64_t number);

  /// Sorted by name. A concurrent `prune` may have replaced or deleted a listed pack.
  runtime::Task<Result<std::vector<backup::ListedPack>>> list_packs();
  /// Those from that number on, in a single listing, which may miss a pack that `prune` replaces.
  runtime::Task<Result<std::vector<backup::ListedPack>>> list_packs_from(std::uint64_t first);
  runtime::Task<Result<std::vector<backup::Extent>>> read_contents(backup::ListedPack pack);
  /// In the order of the packs. Fails only if the store does.
  runtime::Task<Result<>> visit_contents(std::span<const backup::ListedPack> packs, Visitor visit);
  /// The extents that `wants` accepts, which have about `wanted_bytes`.
  runtime::Task<Result<backup::PackPart>> read_part(backup::ListedPack pack,
                                                    std::uint64_t wanted_bytes, ExtentFilter wants);
  runtime::Task<Result<backup::PackPart>> read_whole(backup::ListedPack pack);
  runtime::Task<Result<>> create_pack(const backup::BuiltPack& pack);
  runtime::Task<Result<>> remove_pack(backup::PackName name);

  /// What killed uploads have left in a folder. It may have records that are to be erased.
  runtime::Task<Result<>> remove_unfinished();
  std::uint64_t downloaded_pack_bytes() const { return downloaded_pack_bytes_; }

 private:
  using Check = std::function<Result<>(BytesView)>;

  runtime::Task<Result<std::vector<remote::ListedObject>>> list(std::string folder);
  runtime::Task<Result<std::vector<backup::ListedPack>>> list_packs_once();
  runtime::Task<Result<Bytes>> download(std::string key, remote::ObjectRange range, Check check);
  runtime::Task<Result<Bytes>> download_pack(backup::ListedPack pack, tiering::ByteRange range,
                                             Check check);
  runtime::Task<Result<backup::PackPart>> read_in_one(backup::ListedPack pack, ExtentFilter wants);
  /// The bytes from the first extent to the last.
  runtime::Task<Result<Bytes>> read_extents(backup::ListedPack pack,
                                            std::span<const backup::Extent> extents);
  runtime::Task<Result<>> create_folder();
  runtime::Task<std::string> describe_cluster(std::string cluster_id);
  std::string history() const { return location_.prefix + history_name_ + "/"; }
  std::string point_key(std::uint64_t number) const;
  /// Nothing for a foreign object.
  std::optional<std::uint64_t> point_number(const std::string& key) const;
  std::string pack_key(const backup::PackName& name) const;
  std::unexpected<Error> about(std::string_view key, const Error& error) const;

  config::RemoteStorageConfig location_;
  runtime::Shard& shard_;
  /// A folder is written on other threads, so that the next pack is fetched meanwhile.
  std::unique_ptr<runtime::Disk> pooled_disk_;
  runtime::Disk& disk_;
  std::unique_ptr<remote::ObjectStore> store_;
  std::optional<WallTime> as_of_;
  std::string history_name_;
  Points points_;
  std::map<std::string, std::string> pack_versions_;  // by key; only with as_of_
  std::uint64_t downloaded_pack_bytes_ = 0;
};

}  // namespace cairn::backup_client
