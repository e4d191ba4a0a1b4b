// SPDX-License-Identifier: Apache-2.0
#include "stores.hpp"

namespace cairn::remote {
namespace {

runtime::Task<Result<Bytes>> next_piece(BytesView& rest, std::size_t bytes) {
  const BytesView piece = rest.first(bytes);
  rest = rest.subspan(bytes);
  co_return to_bytes(piece);
}

/// Adds the key to each failure of a segment's object, because the cause may concern that object
/// alone. The other objects, such as the probe, stand for the whole store: their failures must read
/// the same on all brokers.
class NamingStore final : public ObjectStore {
 public:
  explicit NamingStore(std::unique_ptr<ObjectStore> store) : store_(std::move(store)) {}

  runtime::Task<Result<Bytes>> get(std::string key, std::optional<ObjectRange> range) override {
    co_return with_key(key, "read", co_await store_->get(key, range));
  }
  runtime::Task<Result<>> put(std::string key, std::uint64_t size, Source source) override {
    co_return with_key(key, "written", co_await store_->put(key, size, std::move(source)));
  }
  runtime::Task<Result<>> remove(std::string key, std::uint64_t size) override {
    co_return with_key(key, "deleted", co_await store_->remove(key, size));
  }
  runtime::Task<Result<std::vector<ListedObject>>> list_after(std::string folder,
                                                              std::string key) override {
    return store_->list_after(std::move(folder), std::move(key));
  }
  runtime::Task<Result<std::vector<ListedObject>>> list_as_of(std::string folder,
                                                              WallTime time) override {
    return store_->list_as_of(std::move(folder), time);
  }
  runtime::Task<Result<>> create(std::string key, BytesView content) override {
    return store_->create(std::move(key), content);
  }
  runtime::Task<Result<>> remove_unfinished(std::string folder) override {
    return store_->remove_unfinished(std::move(folder));
  }
  runtime::Task<Result<>> put_shared(std::string key, Bytes content, BrokerId writer,
                                     IfMissing if_missing) override {
    return store_->put_shared(std::move(key), std::move(content), writer, if_missing);
  }

 private:
  template <class T>
  static Result<T> with_key(std::string_view key, std::string_view verb, Result<T> result) {
    const bool is_of_segment = key.ends_with(tiering::log_suffix) ||
                               key.ends_with(tiering::indexes_suffix) ||
                               key.ends_with(tiering::manifest_suffix);
    if (code_of(result) == ErrorCode::network_exception && is_of_segment) {
      Error& error = result.error();
      error.detail =
          ErrorDetail(fmt::format("the object {} cannot be {}: {}", key, verb, error.message()));
    }
    return result;
  }

  std::unique_ptr<ObjectStore> store_;
};

}  // namespace

runtime::Task<Result<>> ObjectStore::put_bytes(std::string key, Bytes content) {
  BytesView rest = content;
  Source source = [&rest](std::size_t bytes) { return next_piece(rest, bytes); };
  co_return co_await put(std::move(key), content.size(), std::move(source));
}

std::unique_ptr<ObjectStore> open_store(const config::RemoteStorageConfig& config,
                                        const RemoteSeams& seams) {
  if (const auto* s3 = std::get_if<config::S3Location>(&config.location))
    return std::make_unique<NamingStore>(open_s3_store(*s3, seams));
  const std::string& root = std::get<config::FolderLocation>(config.location).path;
  return std::make_unique<NamingStore>(open_folder_store(root, seams));
}

}  // namespace cairn::remote
