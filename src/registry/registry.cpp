// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/registry/registry.hpp>

namespace cairn::registry {
namespace {

using runtime::Task;
using schema::SchemaId;

constexpr std::chrono::seconds lookup_timeout(10);
constexpr std::size_t most_cached = 1'000, most_cached_bytes = std::size_t{8} << 20;
constexpr std::size_t most_references = 100;

bool is_valid(const SchemaId& id) { return !id.guid.empty() || id.number > 0; }

/// Every 64-bit number below 2^56 begins like an ID, and those up to a few billions like a real
/// one.
bool may_be_number(const Content& content, const schema::Framed& framed) {
  constexpr std::size_t payload_of_number = 3;
  return content.framing == Framing::guessed && !framed.rest_of_header && framed.id.guid.empty() &&
         framed.payload.size() == payload_of_number;
}

}  // namespace

struct Registry::Lookup {
  Instant deadline;
  std::vector<schema::Source> sources = {};
  std::set<std::string> seen = {};  // the paths of references; one may be met twice, or in a cycle
  std::size_t size = 0;
};

Registry::Key Registry::key_of(std::string_view topic, schema::Part part, const SchemaId& id) {
  return {id.guid.empty() ? schema::default_subject(topic, part) : "", id};
}

/// After a few unrelated IDs, further ones are not looked up.
bool Registry::is_taken_for_number(const Key& key) const {
  constexpr std::size_t most_unrelated = 3;
  const auto found = unrelated_.find(key.first);
  return found != unrelated_.end() && clock_.now() - found->second.since < failure_lifetime &&
         (found->second.ids.size() >= most_unrelated || found->second.ids.contains(key.second));
}

std::optional<Missing> Registry::missing_for(const Content& content) const {
  const auto framed = schema::find_framing(content.record, content.part);
  if (!framed || !is_valid(framed->id)) return std::nullopt;
  const Key key = key_of(content.topic, content.part, framed->id);
  const auto found = cache_.find(key);
  const bool is_known =
      found != cache_.end() &&
      (found->second.schema || clock_.now() - found->second.loaded < failure_lifetime);
  const bool needs_evidence = may_be_number(content, *framed);
  if (is_known || (needs_evidence && is_taken_for_number(key))) return std::nullopt;
  return Missing{framed->id, std::string(content.topic), content.part, needs_evidence};
}

std::optional<Decoded> Registry::decode(const Content& content, std::size_t most_bytes) const {
  const auto framed = schema::find_framing(content.record, content.part);
  if (!framed) return std::nullopt;
  Decoded decoded{.id = framed->id};
  const auto found = cache_.find(key_of(content.topic, content.part, framed->id));
  if (found == cache_.end()) {
    decoded.may_be_number = may_be_number(content, *framed);
    if (decoded.may_be_number) {
      decoded.json =
          invalid(fmt::format("these 8 bytes probably have no schema: they may be a number, and "
                              "name no schema of the subject {}",
                              schema::default_subject(content.topic, content.part)));
      return decoded;
    }
    decoded.json = invalid(is_valid(framed->id)
                               ? "the records name too many schemas at once"
                               : "the ID is not valid, so these bytes probably have no schema");
  } else if (const Loaded& schema = found->second.schema) {
    decoded.format = (*schema)->format();
    decoded.json = (*schema)->decode(*framed, most_bytes);
  } else {
    decoded.json = std::unexpected(schema.error());
  }
  if (!decoded.json) {
    const Error& error = decoded.json.error();
    decoded.json =
        fail(error.code, "", fmt::format("schema {}: {}", decoded.id.text(), error.message()));
  }
  return decoded;
}

Task<Result<>> Registry::load(Missing missing) {
  const Key key = key_of(missing.topic, missing.part, missing.id);
  Result<bool> is_used = true;
  if (missing.needs_evidence) is_used = co_await is_used_by_topic(missing);
  if (is_used && !*is_used) {
    std::erase_if(unrelated_, [this](const auto& one) {
      return clock_.now() - one.second.since >= failure_lifetime;
    });
    unrelated_.try_emplace(key.first, Unrelated{clock_.now()}).first->second.ids.insert(missing.id);
    co_return Result<>{};
  }
  Lookup lookup{.deadline = clock_.now() + lookup_timeout};
  Result<schema::RegisteredSchema> registered =
      std::unexpected(is_used ? Error() : is_used.error());
  if (is_used) registered = co_await fetch(schema::path_of_schema(missing.id, key.first));
  Loaded loaded = std::unexpected(registered ? Error() : registered.error());
  if (registered) loaded = co_await resolve(*std::move(registered), lookup);
  remember(key, {loaded, clock_.now(), loaded ? lookup.size : 0});
  if (!loaded && is_unusable(loaded.error())) co_return std::unexpected(loaded.error());
  co_return Result<>{};
}

Task<Result<bool>> Registry::is_used_by_topic(Missing missing) {
  std::vector<std::string> subjects;
  const Connection::Reader reader = [&subjects](std::string_view body) -> Result<> {
    TRY(subjects, schema::parse_schema_uses(body));
    return {};
  };
  const std::string path =
      schema::path_of_uses(missing.id, schema::default_subject(missing.topic, missing.part));
  const Result<> read = co_await connection_.read(path, reader);
  if (!read && is_unusable(read.error())) co_return std::unexpected(read.error());
  co_return std::ranges::any_of(subjects, [&missing](const std::string& subject) {
    return schema::is_subject_of(subject, missing.topic, missing.part);
  });
}

Task<Result<Version>> Registry::find_version(std::string subject, std::string version) {
  Lookup lookup{.deadline = clock_.now() + lookup_timeout};
  CO_TRY(auto registered, co_await fetch(schema::path_of_version(subject, version)));
  const std::int32_t id = registered.id;
  if (id <= 0) co_return invalid("the registry's response has no schema ID");
  registered.subject = schema::in_context_of(registered.subject, subject);
  CO_TRY(auto schema, co_await resolve(std::move(registered), lookup));
  co_return Version{id, std::move(schema)};
}

/// Failures are evicted first, so that bytes which only look like an ID displace no schema.
void Registry::remember(const Key& key, Cached entry) {
  if (const auto old = cache_.extract(key)) cached_bytes_ -= old.mapped().size;
  while (!cache_.empty() &&
         (cache_.size() >= most_cached || cached_bytes_ + entry.size > most_cached_bytes)) {
    const auto oldest = std::ranges::min_element(cache_, {}, [](const auto& one) {
      return std::pair(one.second.schema.has_value(), one.second.loaded);
    });
    cached_bytes_ -= oldest->second.size;
    cache_.erase(oldest);
  }
  cached_bytes_ += entry.size;
  cache_.emplace(key, std::move(entry));
}

Task<Registry::Loaded> Registry::resolve(schema::RegisteredSchema root, Lookup& lookup) {
  lookup.size = root.text.size();
  if (root.format != schema::Format::json) {
    CO_TRY(co_await add_references(root, lookup));
  }
  lookup.sources.push_back({.text = std::move(root.text)});
  Loaded parsed = schema::Schema::parse(root.format, lookup.sources);
  if (!parsed) co_return invalid(fmt::format("it cannot be used: {}", parsed.error().message()));
  co_return parsed;
}

Task<Result<>> Registry::add_references(schema::RegisteredSchema& referring, Lookup& lookup) {
  for (schema::SchemaReference& reference : referring.references) {
    const std::string subject = schema::in_context_of(referring.subject, reference.subject);
    const std::string version =
        reference.version > 0 ? fmt::format("{}", reference.version) : "latest";
    const std::string path = schema::path_of_version(subject, version);
    if (!lookup.seen.insert(path).second) continue;
    if (lookup.seen.size() > most_references || lookup.size > schema::largest_sources)
      co_return invalid(fmt::format("it has more than {} references, or more than 2 MiB with them",
                                    most_references));
    if (clock_.now() > lookup.deadline)
      co_return unusable("the schema registry takes too long to return the references");
    auto referenced = co_await fetch(path + "?deleted=true");
    if (!referenced) {
      co_return fail(referenced.error().code, referenced.error().why,
                     fmt::format("its reference to version {} of subject {:.200}: {}", version,
                                 subject, referenced.error().message()));
    }
    lookup.size += referenced->text.size();
    referenced->subject = schema::in_context_of(referenced->subject, subject);
    CO_TRY(co_await add_references(*referenced, lookup));
    lookup.sources.push_back({std::move(reference.name), std::move(referenced->text)});
  }
  co_return Result<>{};
}

Task<Result<schema::RegisteredSchema>> Registry::fetch(std::string path) {
  schema::RegisteredSchema found;
  const Connection::Reader reader = [&found](std::string_view body) -> Result<> {
    TRY(found, schema::parse_registered_schema(body));
    return {};
  };
  CO_TRY(co_await connection_.read(std::move(path), reader));
  co_return found;
}

}  // namespace cairn::registry
