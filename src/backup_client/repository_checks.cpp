// SPDX-License-Identifier: Apache-2.0
// The requests with which a writer checks its store. None of them changes the listed points.
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup_client/repository.hpp>

namespace cairn::backup_client {

using runtime::Task;

Task<Result<>> Repository::check_history() {
  const std::string key = location_.prefix + "clusters/" + history_name_;
  const Result<Bytes> found = co_await store_->get(key, std::nullopt);
  if (!found) co_return about(key, found.error());
  co_return Result<>();
}

Task<Result<bool>> Repository::rejects_overwrites(std::string cluster_id) {
  const std::string key = location_.prefix + "clusters/" + history_name_;
  const Result<> created = co_await store_->create(key, as_bytes(cluster_id));
  if (created || runtime::is_already_there(created.error())) co_return !created;
  co_return std::unexpected(created.error());
}

Task<Result<std::map<std::uint64_t, std::uint64_t>>> Repository::list_points_from(
    std::uint64_t first) {
  const std::string folder = history() + "points/";
  const auto listed = co_await store_->list_after(folder, point_key(first - 1));
  if (!listed) co_return std::unexpected(listed.error());
  std::map<std::uint64_t, std::uint64_t> sizes;
  for (const remote::ListedObject& object : *listed) {
    if (const auto number = point_number(object.key)) sizes[*number] = object.size;
  }
  co_return sizes;
}

Task<Result<>> Repository::probe_point(std::uint64_t number, std::uint64_t bytes) {
  Check accept = [](BytesView) { return Result<>(); };
  const remote::ObjectRange first_byte{{0, 1}, bytes};
  CO_TRY(co_await download(point_key(number), first_byte, std::move(accept)));
  co_return Result<>();
}

}  // namespace cairn::backup_client
