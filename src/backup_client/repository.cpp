// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <numeric>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/backup_client/repository.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/text.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using backup::ListedPack;
using backup::StoredPoint;
using runtime::Task;

namespace {

constexpr std::uint64_t largest_download = std::uint64_t{1} << 30;

/// Some stores normalize such a key when they write it, but not when they list it.
Result<> check_prefix(std::string_view prefix) {
  const std::string path = fmt::format("/{}", prefix);
  if (!path.contains("//") && !path.contains("/./") && !path.contains("/../")) return {};
  return invalid("the URL has two slashes in a row, or a part that is . or ..; remove that");
}

remote::RemoteSeams with_disk(const remote::RemoteSeams& seams, runtime::Disk& disk) {
  constexpr remote::SettingNames names{.url = "the backup's URL",
                                       .ca_file = "AWS_CA_BUNDLE",
                                       .instance_metadata = "add --instance-metadata"};
  return {seams.shard,         disk, seams.http, seams.environment, seams.part_bytes,
          seams.identify_file, names};
}

std::string_view last_part(std::string_view key) { return key.substr(key.rfind('/') + 1); }

std::vector<ListedPack> packs_among(const std::vector<remote::ListedObject>& listed) {
  std::vector<ListedPack> packs;
  for (const remote::ListedObject& object : listed) {
    if (const auto name = backup::PackName::parse(last_part(object.key)))
      packs.push_back({*name, object.size});
  }
  std::ranges::sort(packs, {}, [](const ListedPack& pack) {
    return std::tuple(pack.name.number, pack.name.session, pack.name.generation);
  });
  return packs;
}

Task<Result<backup::Point>> newest_intact_of(Repository& repository) {
  const Repository::Points& points = repository.points();
  for (auto end = points.end(); end != points.begin();) {
    const std::uint64_t number = (--end)->first;
    const Result<StoredPoint> last = co_await repository.read_point(number);
    if (!last && !is_damage(last.error())) co_return std::unexpected(last.error());
    if (!last) continue;
    std::vector<std::uint64_t> numbers(number + 1 - last->header.base);
    std::iota(numbers.begin(), numbers.end(), last->header.base);
    const std::vector<Result<StoredPoint>> chain = co_await repository.read_points(numbers);
    backup::Point point;
    for (const Result<StoredPoint>& stored : chain) {
      if (!stored && !is_damage(stored.error())) co_return std::unexpected(stored.error());
      if (!stored || !point.advance(*stored)) break;
    }
    if (point.header.number != 0) co_return point;
    end = points.lower_bound(last->header.base);
  }
  co_return backup::Point();
}

}  // namespace

Result<config::RemoteStorageConfig> parse_location(std::string_view text,
                                                   std::string_view working_directory) {
  const bool is_url = text.contains("://") || text::lower(text).starts_with("s3:") ||
                      text.starts_with("file:") || text.contains('?') || text.empty();
  TRY(config::RemoteStorageConfig location,
      config::store_of_url(is_url ? std::string(text) : "file:///"));
  auto* folder = std::get_if<config::FolderLocation>(&location.location);
  if (folder == nullptr) {
    TRY(check_prefix(location.prefix));
    return location;
  }
  if (!is_url) folder->path = text;
  if (!folder->path.starts_with('/'))
    folder->path = fmt::format("{}/{}", working_directory, folder->path);
  std::vector<std::string_view> parts = text::split(folder->path, '/');
  std::erase_if(parts, [](std::string_view part) { return part.empty() || part == "."; });
  folder->path = fmt::format("/{}", fmt::join(parts, "/"));
  return location;
}

bool is_damage(const Error& error) {
  return error.code == ErrorCode::corrupt_message || runtime::is_not_found(error);
}

Repository::Repository(config::RemoteStorageConfig location, const remote::RemoteSeams& seams,
                       std::optional<WallTime> as_of)
    : location_(std::move(location)),
      shard_(seams.shard),
      pooled_disk_(seams.disk.isolate({.needs_pool = [] { return true; }})),
      disk_(pooled_disk_ ? *pooled_disk_ : seams.disk),
      store_(remote::open_store(location_, with_disk(seams, disk_))),
      as_of_(as_of) {}

std::string Repository::url() const {
  const auto* s3 = std::get_if<config::S3Location>(&location_.location);
  if (s3 == nullptr || s3->endpoint.empty()) return location_.url();
  return fmt::format("{}?endpoint={}", location_.url(), s3->endpoint);
}

// ---- histories ----

Task<Result<std::vector<std::string>>> Repository::clusters() {
  CO_TRY(const auto listed, co_await list(location_.prefix + "clusters/"));
  std::vector<std::string> ids;
  for (const remote::ListedObject& object : listed) ids.emplace_back(last_part(object.key));
  std::erase_if(ids, [](const std::string& id) { return id != backup::history_name(id); });
  std::ranges::sort(ids);
  if (!ids.empty()) co_return ids;
  co_return invalid(fmt::format(
      "there is no backup at {}; use the URL that `cairn backup run` was given", url()));
}

Task<Result<>> Repository::open_history(std::string cluster_id) {
  CO_TRY(const std::vector<std::string> ids, co_await clusters());
  const std::string wanted =
      cluster_id.empty() && ids.size() == 1 ? ids.front() : backup::history_name(cluster_id);
  if (std::ranges::count(ids, wanted) == 0) {
    std::string choices;
    for (const std::string& id : ids) {
      const std::string choice = co_await describe_cluster(id);
      choices += "\n  --cluster=" + choice;
    }
    co_return invalid(
        fmt::format("choose one of the clusters that {} has backups of:{}", url(), choices));
  }
  history_name_ = wanted;
  CO_TRY(co_await list_points());
  if (!points_.empty()) co_return Result<>();
  co_return invalid(fmt::format(
      "the backup at {} has no restore point; check that `cairn backup run` works", url()));
}

Task<std::string> Repository::describe_cluster(std::string cluster_id) {
  history_name_ = cluster_id;
  if (!co_await list_points()) co_return cluster_id;
  const Result<backup::Point> newest = co_await load_newest_intact();
  if (!newest || newest->header.number == 0) co_return cluster_id + "  (no restore point)";
  co_return fmt::format("{}  ({} at {})", cluster_id,
                        counted(std::ssize(newest->state.topics), "topic"),
                        backup::time_text(newest->header.time));
}

Task<Result<>> Repository::begin_history(std::string cluster_id) {
  CO_TRY(co_await create_folder());
  const std::string name = backup::history_name(cluster_id);
  history_name_ = name;
  const Result<> created =
      co_await store_->create(location_.prefix + "clusters/" + name, as_bytes(cluster_id));
  if (!created && !runtime::is_already_there(created.error())) co_return created;
  co_return co_await list_points();
}

/// Only the last folder of the path is created: a missing parent is usually a missing mount.
Task<Result<>> Repository::create_folder() {
  const auto* folder = std::get_if<config::FolderLocation>(&location_.location);
  if (folder == nullptr) co_return Result<>();
  const std::string parent = runtime::parent_directory(folder->path);
  const auto status = co_await disk_.stat(parent);
  if (!status || !status->is_directory) co_return Result<>();  // the store then names the folder
  Result<> created = co_await disk_.create_directory(folder->path);
  if (created) (void)co_await disk_.sync_directory(parent);
  if (created) co_return created;
  co_return invalid(fmt::format("the folder {} cannot be created: {}; choose another one",
                                folder->path, created.error().message()));
}

// ---- points ----

/// A listing is empty by mistake if a writer and `prune` replace all points meanwhile.
Task<Result<>> Repository::list_points() {
  CO_TRY(auto listed, co_await list(history() + "points/"));
  if (listed.empty()) {
    CO_TRY(listed, co_await list(history() + "points/"));
  }
  points_.clear();
  for (const remote::ListedObject& object : listed) {
    if (const auto number = point_number(object.key)) points_[*number] = object;
  }
  co_return Result<>();
}

Task<Result<bool>> Repository::have_points_changed(Points before) {
  CO_TRY(co_await list_points());
  if (points_.empty() || before.empty()) co_return false;
  const auto is_same = [](const auto& one, const auto& other) { return one.first == other.first; };
  co_return !std::equal(before.begin(), before.end(), points_.begin(),
                        points_.upper_bound(before.rbegin()->first), is_same);
}

Task<Result<StoredPoint>> Repository::read_point(std::uint64_t number) {
  const auto listed = points_.find(number);
  if (listed == points_.end()) co_return about(point_key(number), {.cause = Cause::not_found});
  co_return co_await read_point(number, listed->second.size, listed->second.version);
}

Task<Result<StoredPoint>> Repository::read_point(std::uint64_t number, std::uint64_t bytes,
                                                 std::string version) {
  StoredPoint point;
  Check decode = [&point, number](BytesView content) -> Result<> {
    TRY(point, backup::decode_point(content));
    if (point.header.number == number) return {};
    return fail(ErrorCode::corrupt_message, "it was written under another name");
  };
  const remote::ObjectRange whole{{0, bytes}, bytes, std::move(version)};
  CO_TRY(co_await download(point_key(number), whole, std::move(decode)));
  co_return point;
}

Task<std::vector<Result<StoredPoint>>> Repository::read_points(
    std::span<const std::uint64_t> numbers) {
  return gather_each<Result<StoredPoint>>(
      shard_.context(), numbers, [this](std::uint64_t number) { return read_point(number); });
}

Task<Result<backup::Point>> Repository::load(std::uint64_t number) {
  CO_TRY(StoredPoint last, co_await read_point(number));
  std::vector<std::uint64_t> earlier(number - last.header.base);
  std::iota(earlier.begin(), earlier.end(), last.header.base);
  std::vector<Result<StoredPoint>> chain = co_await read_points(earlier);
  chain.emplace_back(std::move(last));
  backup::Point point;
  for (const Result<StoredPoint>& stored : chain) {
    if (!stored) co_return std::unexpected(stored.error());
    if (const Result<> follows = point.advance(*stored); !follows)
      co_return about(point_key(stored->header.number), follows.error());
  }
  co_return point;
}

/// A point that `prune` has deleted since the listing is not damaged.
Task<Result<backup::Point>> Repository::load_newest_intact() {
  for (;;) {
    const std::uint64_t newest = points_.empty() ? 0 : points_.rbegin()->first;
    CO_TRY(backup::Point point, co_await newest_intact_of(*this));
    if (point.header.number == newest) co_return point;
    CO_TRY(const bool have_changed, co_await have_points_changed(points_));
    if (have_changed) continue;
    points_.erase(points_.upper_bound(newest), points_.end());  // these have not been examined
    co_return point;
  }
}

Task<Result<std::uint64_t>> Repository::point_at(std::int64_t time) {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, object] : points_) numbers.push_back(number);
  std::size_t low = 0, high = numbers.size();
  std::int64_t next_time = 0;
  while (low < high) {
    const std::size_t middle = (low + high) / 2;
    const Result<StoredPoint> point = co_await read_point(numbers[middle]);
    if (!point && (!is_damage(point.error()) || high - low == 1))
      co_return std::unexpected(point.error());
    if (!point) {  // it may be far from the time
      numbers.erase(numbers.begin() + static_cast<std::ptrdiff_t>(middle));
      --high;
    } else if (point->header.time <= time) {
      low = middle + 1;
    } else {
      high = middle;
      next_time = point->header.time;
    }
  }
  if (low > 0) co_return numbers[low - 1];
  co_return invalid(
      fmt::format("the oldest restore point is from {}, after {}; choose a later time",
                  backup::time_text(next_time), utc_text(time)));
}

Task<Result<>> Repository::create_point(std::uint64_t number, BytesView point) {
  const std::string key = point_key(number);
  Result<> created = co_await store_->create(key, point);
  if (!created && runtime::is_already_there(created.error())) {
    // A repeated request finds its own first attempt.
    const remote::ObjectRange whole{{0, point.size()}, point.size()};
    const Result<Bytes> stored = co_await store_->get(key, whole);
    if (stored && std::ranges::equal(*stored, point)) created = {};
  }
  if (created) points_ = {{number, {key, point.size()}}};  // a writer needs only the newest
  co_return created;
}

Task<Result<>> Repository::check_is_newest(std::uint64_t number) {
  const std::string key = point_key(number);
  if (!points_.contains(number)) co_return about(key, {.cause = Cause::not_found});
  const Result<> found = co_await probe_point(number, points_.at(number).size);
  // The listing comes second, so it has a later point if `prune` has deleted this one.
  const auto later = co_await store_->list_after(history() + "points/", key);
  if (!later) co_return std::unexpected(later.error());
  for (const remote::ListedObject& one : *later) {
    if (point_number(one.key)) co_return about(one.key, {.cause = Cause::exists});
  }
  co_return found;
}

Task<Result<>> Repository::remove_point(std::uint64_t number) {
  co_return co_await store_->remove(point_key(number), 0);
}

// ---- packs ----

/// A listing is no snapshot: it can lack both a pack and the one that `prune` replaces it with
/// meanwhile. The other listing has one of them.
Task<Result<std::vector<ListedPack>>> Repository::list_packs() {
  CO_TRY(const std::vector<ListedPack> first, co_await list_packs_once());
  CO_TRY(const std::vector<ListedPack> second, co_await list_packs_once());
  const auto identity = [](const ListedPack& pack) {
    return std::pair(pack.name.number, pack.name.session);
  };
  std::vector<ListedPack> missed, packs;
  for (const ListedPack& pack : first) {
    if (!std::ranges::binary_search(second, identity(pack), {}, identity)) missed.push_back(pack);
  }
  std::ranges::merge(second, missed, std::back_inserter(packs), {}, identity, identity);
  co_return packs;
}

Task<Result<std::vector<ListedPack>>> Repository::list_packs_once() {
  CO_TRY(const auto listed, co_await list(history() + "packs/"));
  if (as_of_) {
    for (const remote::ListedObject& object : listed) pack_versions_[object.key] = object.version;
  }
  co_return packs_among(listed);
}

Task<Result<std::vector<ListedPack>>> Repository::list_packs_from(std::uint64_t first) {
  const std::string folder = history() + "packs/";
  CO_TRY(const auto listed,
         co_await store_->list_after(folder, fmt::format("{}{:012}", folder, first)));
  co_return packs_among(listed);
}

Task<Result<>> Repository::create_pack(const backup::BuiltPack& pack) {
  const Result<> created = co_await store_->create(pack_key(pack.name), pack.bytes);
  if (!created && runtime::is_already_there(created.error())) co_return Result<>();  // a retry
  co_return created;
}

Task<Result<>> Repository::remove_pack(backup::PackName name) {
  co_return co_await store_->remove(pack_key(name), 0);
}

// ---- the store ----

Task<Result<>> Repository::remove_unfinished() {
  CO_TRY(co_await store_->remove_unfinished(history() + "points/"));
  co_return co_await store_->remove_unfinished(history() + "packs/");
}

Task<Result<std::vector<remote::ListedObject>>> Repository::list(std::string folder) {
  return as_of_ ? store_->list_as_of(std::move(folder), *as_of_) : store_->list(std::move(folder));
}

/// A corrupt download is repeated, because the transfer may be at fault.
Task<Result<Bytes>> Repository::download(std::string key, remote::ObjectRange range, Check check) {
  constexpr int attempts = 3;
  if (range.range.size == 0 || range.range.size > largest_download ||
      range.range.end() > range.object_bytes)
    co_return about(key, {ErrorCode::corrupt_message, "it has the wrong size"});
  for (int attempt = 1;; ++attempt) {
    Result<Bytes> bytes = co_await store_->get(key, range);
    const Result<> good = bytes ? check(*bytes) : std::unexpected(bytes.error());
    if (good) co_return bytes;
    if (good.error().code != ErrorCode::corrupt_message || attempt == attempts)
      co_return about(key, good.error());
  }
}

Task<Result<Bytes>> Repository::download_pack(ListedPack pack, tiering::ByteRange range,
                                              Check check) {
  downloaded_pack_bytes_ += range.size;
  const std::string key = pack_key(pack.name);
  return download(key, {range, pack.bytes, as_of_ ? pack_versions_[key] : ""}, std::move(check));
}

std::string Repository::point_key(std::uint64_t number) const {
  return fmt::format("{}points/{:012}", history(), number);
}

std::optional<std::uint64_t> Repository::point_number(const std::string& key) const {
  const auto number = text::number<std::uint64_t>(last_part(key));
  return number && key == point_key(*number) ? number : std::nullopt;
}

std::string Repository::pack_key(const backup::PackName& name) const {
  return fmt::format("{}packs/{}", history(), name.text());
}

std::unexpected<Error> Repository::about(std::string_view key, const Error& error) const {
  const std::string_view name = key.substr(location_.prefix.size());
  Error named = error;
  if (runtime::is_not_found(error)) {
    named.detail = ErrorDetail(fmt::format("the object {} is missing", name));
  } else {
    named.detail = ErrorDetail(fmt::format("the object {} {}: {}", name,
                                           is_damage(error) ? "is corrupt" : "cannot be read",
                                           error.message()));
  }
  return std::unexpected(std::move(named));
}

}  // namespace cairn::backup_client
