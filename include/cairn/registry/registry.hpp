// SPDX-License-Identifier: Apache-2.0
// Finds and caches the schemas that records name. Invariants: the cache and the time of one lookup
// are bounded; a failure is remembered briefly, so that many records cause few requests; bytes that
// may be a plain number are decoded only with evidence that the topic uses the schema. Used on one
// shard. Owner: a command, or the console.
#pragma once

#include <map>
#include <set>

#include <cairn/registry/connection.hpp>

namespace cairn::registry {

/// Whether the user has said that a part has a schema.
enum class Framing : std::uint8_t { guessed, stated };

/// The key or the value of a record.
struct Content {
  const record::RecordView& record;
  std::string_view topic;
  schema::Part part;
  Framing framing = Framing::guessed;
};

/// A schema that is not cached.
struct Missing {
  schema::SchemaId id;
  std::string topic;
  schema::Part part;
  bool needs_evidence = false;
};

/// A key or value that names a schema.
struct Decoded {
  schema::SchemaId id = {};
  std::optional<schema::Format> format = {};  // nothing if the schema is not available
  Result<std::string> json = {};
  bool may_be_number = false;  // it was not decoded for that reason
};

struct Version {
  std::int32_t id = 0;
  std::shared_ptr<const schema::Schema> schema = {};
};

class Registry {
 public:
  /// `http` and `clock` outlive this.
  Registry(runtime::HttpClient& http, runtime::Clock& clock, schema::RegistrySettings settings)
      : connection_(http, clock, std::move(settings)), clock_(clock) {}

  /// The schema that load() must fetch before the content can be decoded, if there is one.
  std::optional<Missing> missing_for(const Content& content) const;
  /// Fails only if the registry cannot be used at all. decode() reports all failures.
  runtime::Task<Result<>> load(Missing missing);
  /// Nothing if the content does not name a schema. It sends no request.
  std::optional<Decoded> decode(const Content& content, std::size_t most_bytes) const;

  /// `version` is a number or "latest".
  runtime::Task<Result<Version>> find_version(std::string subject, std::string version);

 private:
  using Key = std::pair<std::string, schema::SchemaId>;  // the topic's subject selects the context
  using Loaded = Result<std::shared_ptr<const schema::Schema>>;
  struct Cached {
    Loaded schema;
    Instant loaded;
    std::size_t size = 0;  // of its sources
  };
  /// The IDs that a subject's contents seemed to name, but that the topic does not use.
  struct Unrelated {
    Instant since;
    std::set<schema::SchemaId> ids = {};
  };
  struct Lookup;

  static Key key_of(std::string_view topic, schema::Part part, const schema::SchemaId& id);
  bool is_taken_for_number(const Key& key) const;
  runtime::Task<Result<bool>> is_used_by_topic(Missing missing);
  runtime::Task<Loaded> resolve(schema::RegisteredSchema root, Lookup& lookup);
  runtime::Task<Result<>> add_references(schema::RegisteredSchema& referring, Lookup& lookup);
  runtime::Task<Result<schema::RegisteredSchema>> fetch(std::string path);
  void remember(const Key& key, Cached entry);

  Connection connection_;
  runtime::Clock& clock_;
  std::map<Key, Cached> cache_;
  std::size_t cached_bytes_ = 0;
  std::map<std::string, Unrelated> unrelated_;
};

}  // namespace cairn::registry
