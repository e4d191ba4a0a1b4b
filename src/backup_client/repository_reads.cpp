// SPDX-License-Identifier: Apache-2.0
// The Repository's reads of packs. No byte leaves it before its checksum is verified.
#include <cairn/backup_client/repository.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using backup::ListedPack;
using backup::PackPart;
using runtime::Task;

namespace {

/// `bytes` begin at `position` of the pack.
void add_download(PackPart& part, std::span<const backup::Extent> extents, Bytes bytes,
                  std::uint64_t position) {
  const BytesView all = *part.buffers.emplace_back(std::make_unique<Bytes>(std::move(bytes)));
  for (const backup::Extent& extent : extents)
    part.extents.emplace_back(extent, all.subspan(extent.position - position, extent.bytes));
}

}  // namespace

Task<Result<std::vector<backup::Extent>>> Repository::read_contents(ListedPack pack) {
  std::vector<backup::Extent> extents;
  Check decode = [&](BytesView bytes) -> Result<> {
    TRY(extents, backup::decode_contents(pack, bytes));
    return {};
  };
  CO_TRY(co_await download_pack(pack, {0, pack.name.contents_bytes}, std::move(decode)));
  co_return extents;
}

Task<Result<>> Repository::visit_contents(std::span<const ListedPack> packs, Visitor visit) {
  const auto read = [this](const ListedPack& pack) { return read_contents(pack); };
  while (!packs.empty()) {
    const auto some = first_requests(packs);
    const auto contents =
        co_await gather_each<Result<std::vector<backup::Extent>>>(shard_.context(), some, read);
    for (std::size_t i = 0; i < some.size(); ++i) {
      if (!contents[i] && !is_damage(contents[i].error()))
        co_return std::unexpected(contents[i].error());
      visit(some[i], contents[i]);
    }
    packs = packs.subspan(some.size());
  }
  co_return Result<>();
}

Task<Result<Bytes>> Repository::read_extents(ListedPack pack,
                                             std::span<const backup::Extent> extents) {
  const std::uint64_t first = extents.front().position;
  const tiering::ByteRange range{first, extents.back().position + extents.back().bytes - first};
  Check verify = [extents, first](BytesView bytes) -> Result<> {
    for (const backup::Extent& extent : extents) {
      TRY(backup::check_extent(extent, bytes.subspan(extent.position - first, extent.bytes)));
    }
    return {};
  };
  if (range.size == 0) co_return Bytes();
  co_return co_await download_pack(pack, range, std::move(verify));
}

Task<Result<PackPart>> Repository::read_part(ListedPack pack, std::uint64_t wanted_bytes,
                                             ExtentFilter wants) {
  if (backup::is_read_whole(pack, wanted_bytes))
    co_return co_await read_in_one(pack, std::move(wants));
  CO_TRY(std::vector<backup::Extent> extents, co_await read_contents(pack));
  std::erase_if(extents, std::not_fn(wants));
  using Range = std::span<const backup::Extent>;
  const std::vector<Range> ranges = backup::download_ranges(extents);
  const auto read = [this, &pack](Range range) { return read_extents(pack, range); };
  auto downloads = co_await gather_each<Result<Bytes>>(shard_.context(), std::span(ranges), read);
  PackPart part;
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    CO_TRY(Bytes bytes, std::move(downloads[i]));
    add_download(part, ranges[i], std::move(bytes), ranges[i].front().position);
  }
  co_return part;
}

Task<Result<PackPart>> Repository::read_whole(ListedPack pack) {
  return read_in_one(pack, [](const backup::Extent&) { return true; });
}

Task<Result<PackPart>> Repository::read_in_one(ListedPack pack, ExtentFilter wants) {
  std::vector<backup::Extent> extents;
  Check verify = [&](BytesView bytes) -> Result<> {
    const std::size_t contents_bytes =
        std::min<std::size_t>(pack.name.contents_bytes, bytes.size());
    TRY(extents, backup::decode_contents(pack, bytes.first(contents_bytes)));
    std::erase_if(extents, std::not_fn(wants));
    for (const backup::Extent& extent : extents) {
      TRY(backup::check_extent(extent, bytes.subspan(extent.position, extent.bytes)));
    }
    return {};
  };
  CO_TRY(Bytes bytes, co_await download_pack(pack, {0, pack.bytes}, std::move(verify)));
  PackPart part;
  add_download(part, extents, std::move(bytes), 0);
  co_return part;
}

}  // namespace cairn::backup_client
