// SPDX-License-Identifier: Apache-2.0
#include "stores.hpp"

namespace cairn::remote {
namespace {

runtime::Task<Result<Bytes>> next_piece(BytesView& rest, std::size_t bytes) {
  const BytesView piece = rest.first(bytes);
  rest = rest.subspan(bytes);
  co_return to_bytes(piece);
}

}  // namespace

runtime::Task<Result<>> ObjectStore::put_bytes(std::string key, Bytes content) {
  BytesView rest = content;
  Source source = [&rest](std::size_t bytes) { return next_piece(rest, bytes); };
  co_return co_await put(std::move(key), content.size(), std::move(source));
}

std::unique_ptr<ObjectStore> open_store(const config::RemoteStorageConfig& config,
                                        const RemoteSeams& seams) {
  if (const auto* s3 = std::get_if<config::S3Location>(&config.location))
    return open_s3_store(*s3, seams);
  return open_folder_store(std::get<config::FolderLocation>(config.location).path, seams.disk);
}

}  // namespace cairn::remote
