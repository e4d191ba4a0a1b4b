// SPDX-License-Identifier: Apache-2.0
// Where remote segments lie: an S3 bucket, or a folder that all brokers mount. Errors:
// network_exception if the store fails, with the cause and the remedy; Cause::not_found for a
// missing object; corrupt_message for one of the wrong size. Owner: RemoteTier; used on its shard.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cairn/config/remote_storage.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/file_fingerprint.hpp>
#include <cairn/runtime/http_client.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/tiering/manifest.hpp>

namespace cairn::remote {

/// How the stores' error messages refer to the settings that the user must correct.
struct SettingNames {
  std::string_view url = config::remote_url_key;
  std::string_view ca_file = "cairn.remote.storage.ca.location";
  std::string_view instance_metadata = "cairn.remote.storage.instance.metadata.enable=true";
};

/// What tiered storage runs on. Its shard has a thread of its own, so that TLS, checksums and a
/// mount that hangs delay no request.
struct RemoteSeams {
  runtime::Shard& shard;
  runtime::Disk& disk;
  runtime::HttpClient& http;
  std::map<std::string, std::string> environment = {};
  std::optional<std::size_t> part_bytes = {};  // of uploads; the simulator sets a small one
  std::function<runtime::FileFingerprint(const std::string& path)> identify_file = {};  // optional
  SettingNames setting_names = {};
};

struct ObjectRange {
  tiering::ByteRange range;
  std::uint64_t object_bytes = 0;  // the size that the whole object must have
  std::string version = {};        // from list_as_of(); empty for the current one
};

struct ListedObject {
  std::string key;
  std::uint64_t size = 0;
  WallTime modified = {};  // by the store's clock; the epoch if it does not tell
  std::string version = {};
};

enum class IfMissing : std::uint8_t { create, fail };

/// No virtual function has a default, so a wrapper that fails to forward one does not compile.
class ObjectStore {
 public:
  /// Returns exactly the next `bytes` bytes of an object. It is not called concurrently.
  using Source = std::function<runtime::Task<Result<Bytes>>(std::size_t bytes)>;

  virtual ~ObjectStore() = default;

  /// Without a range, the whole object, which must be small. Cause::refused: the store denies
  /// access to the object. Without s3:ListBucket, S3 reports a missing object in that way.
  virtual runtime::Task<Result<Bytes>> get(std::string key, std::optional<ObjectRange> range) = 0;
  /// The object becomes visible whole, and is durable then. An error of `source` is passed on.
  virtual runtime::Task<Result<>> put(std::string key, std::uint64_t size, Source source) = 0;
  /// Also removes what an interrupted put() of that size has left. A missing object is no error.
  virtual runtime::Task<Result<>> remove(std::string key, std::uint64_t size) = 0;
  /// The complete objects directly in `folder`, a key prefix that ends with '/'. They have their
  /// full keys, and are in no particular order. An absent folder has none.
  runtime::Task<Result<std::vector<ListedObject>>> list(std::string folder) {
    return list_after(std::move(folder), "");
  }
  /// Only those whose keys sort after `key`.
  virtual runtime::Task<Result<std::vector<ListedObject>>> list_after(std::string folder,
                                                                      std::string key) = 0;
  /// The same for the objects that a versioned bucket had at that time.
  virtual runtime::Task<Result<std::vector<ListedObject>>> list_as_of(std::string folder,
                                                                      WallTime time) = 0;
  /// Writes an object in one request, unless it exists: Cause::exists, also if a repeated attempt
  /// of this call finds the first. In a folder, only the owner can read the file.
  virtual runtime::Task<Result<>> create(std::string key, BytesView content) = 0;
  /// Removes what interrupted calls of create() have left in `folder`. A call that another process
  /// is running writes its object again, or fails.
  virtual runtime::Task<Result<>> remove_unfinished(std::string folder) = 0;

  /// For a small object that several brokers may write at once. One of the writes wins whole.
  /// IfMissing::fail gives Cause::not_found, so that no write reaches a store that was emptied.
  virtual runtime::Task<Result<>> put_shared(std::string key, Bytes content, BrokerId writer,
                                             IfMissing if_missing) = 0;

  runtime::Task<Result<>> put_bytes(std::string key, Bytes content);
};

std::unique_ptr<ObjectStore> open_store(const config::RemoteStorageConfig& config,
                                        const RemoteSeams& seams);

}  // namespace cairn::remote
