// SPDX-License-Identifier: Apache-2.0
#include "with_schemas.hpp"

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>

#include "core/output.hpp"

namespace cairn::cli {
namespace {

using runtime::Task;

std::string check_version(const std::string& version) {
  const bool is_valid = version == "latest" || text::number<std::int32_t>(version) > 0;
  return is_valid ? "" : "expected a version number or latest, found " + version;
}

/// The text for a format's %k or %s.
std::string line_of(const registry::Decoded& decoded, BytesView bytes) {
  if (decoded.json) return *decoded.json;
  std::string hex;
  for (const std::byte byte : bytes) hex += fmt::format("{:02x}", std::to_integer<unsigned>(byte));
  Json json;
  json.begin_object().field("undecodable", decoded.json.error().message()).field("hex", hex);
  return std::move(json.end_object().text());
}

void write_part(Json& json, const std::string& name, const record::OptionalBytes& bytes,
                const std::optional<registry::Decoded>& decoded) {
  if (!decoded || !decoded->json) json.bytes(name, bytes);
  if (!decoded) return;
  if (!decoded->json)
    return static_cast<void>(json.field(name + "_error", decoded->json.error().message()));
  json.key(name).raw(*decoded->json);
  const schema::SchemaId& id = decoded->id;
  id.guid.empty() ? json.field(name + "_schema_id", id.number)
                  : json.field(name + "_schema_guid", id.guid);
}

}  // namespace

CLI::Option* add_registry_option(CLI::App& command, std::string& url, const std::string& purpose) {
  return command
      .add_option("--schema-registry", url,
                  purpose + "; client properties such as basic.auth.user.info hold the credentials")
      ->type_name("URL")
      ->check([](const std::string& text) {
        return std::string(text.empty() ? "the URL is empty" : "");
      });
}

Result<std::unique_ptr<registry::Registry>> open_registry(Session& session, const Globals& globals,
                                                          std::string_view url) {
  auto settings =
      schema::RegistrySettings::read(url, globals.registry_properties, "schema.registry.");
  if (!settings) return invalid(fmt::format("--schema-registry: {}", settings.error().message()));
  if (session.http == nullptr) return invalid("--schema-registry: HTTP is not available here");
  return std::make_unique<registry::Registry>(*session.http, session.shard.clock(),
                                              *std::move(settings));
}

bool RecordDecoding::shows(schema::Part part) const {
  return !format_ || format_->has_field(part == schema::Part::key ? 'k' : 's');
}

Task<Result<>> RecordDecoding::prepare(const std::vector<record::RecordView>& records) {
  for (const schema::Part part : {schema::Part::key, schema::Part::value}) {
    if (!shows(part)) continue;
    for (const record::RecordView& record : records) {
      auto id = registry_->missing_for(record, part);
      if (!id) continue;
      // A network error would be taken for one of the cluster.
      const Result<> loaded = co_await registry_->load(*std::move(id));
      if (!loaded) co_return invalid(printable(loaded.error().message()));
    }
  }
  co_return Result<>{};
}

std::optional<registry::Decoded> RecordDecoding::decode(const TopicPartition& partition,
                                                        const record::RecordView& record,
                                                        schema::Part part) {
  constexpr std::size_t largest_json = std::size_t{64} << 20, most_reported = 10;
  auto decoded = shows(part) ? registry_->decode(record, part, largest_json) : std::nullopt;
  if (!decoded || decoded->json || reported_.size() == most_reported) return decoded;
  if (reported_.emplace(decoded->json.error().message()).second) {
    fmt::print(stderr, "cairn: warning: cannot decode the {} at offset {} of {}: {}\n",
               part == schema::Part::key ? "key" : "value", record.offset, partition,
               printable(decoded->json.error().message()));
  }
  return decoded;
}

void RecordDecoding::append(std::string& to, const TopicPartition& partition,
                            const record::RecordView& record) {
  const auto key = decode(partition, record, schema::Part::key);
  const auto value = decode(partition, record, schema::Part::value);
  if (!format_) {
    Json json = begin_json(partition, record);
    write_part(json, "key", record.key, key);
    write_part(json, "value", record.value, value);
    to += json.end_object().text() + '\n';
    return;
  }
  record::RecordView shown = record;
  const std::string key_line = key ? line_of(*key, required(record.key)) : "";
  const std::string value_line = value ? line_of(*value, required(record.value)) : "";
  if (key) shown.key = as_bytes(key_line);
  if (value) shown.value = as_bytes(value_line);
  format_->append(to, partition, shown);
}

void EncodingArguments::declare(CLI::App& command) {
  CLI::Option* const registry = add_registry_option(
      command, url,
      "Read each value as JSON, and encode it with an Avro or Protobuf schema of this registry");
  command.add_option("--subject", subject, "Subject of the values' schema; default: TOPIC-value")
      ->needs(registry);
  command.add_option("--schema-version", version, "Version of that subject")
      ->check(check_version)
      ->needs(registry)
      ->capture_default_str();
  command
      .add_option("--message", message,
                  "Protobuf message of the values; default: the schema's first")
      ->needs(registry);
  CLI::Option* const keys =
      command
          .add_option("--key-subject", key_subject,
                      "Also read each key as JSON, and encode it with the schema of this subject")
          ->needs(registry);
  command.add_option("--key-schema-version", key_version, "Version of that subject")
      ->check(check_version)
      ->needs(keys)
      ->capture_default_str();
  command
      .add_option("--key-message", key_message,
                  "Protobuf message of the keys; default: the schema's first")
      ->needs(keys);
}

Task<Result<RecordEncoding::Encoder>> RecordEncoding::find(registry::Registry& registry,
                                                           std::string subject, std::string version,
                                                           std::string message) {
  auto found = co_await registry.find_version(subject, version);
  const Result<> usable =
      found ? found->schema->check_encoding(message) : std::unexpected(found.error());
  if (usable) co_return Encoder{*std::move(found), std::move(subject), std::move(message)};
  const bool is_absent = usable.error().code == ErrorCode::resource_not_found;
  co_return invalid(
      fmt::format("version {} of subject {}: {}{}", version, subject, usable.error().message(),
                  is_absent ? "; register the schema first, or choose another subject" : ""));
}

Task<Result<RecordEncoding>> RecordEncoding::create(registry::Registry& registry,
                                                    EncodingArguments arguments,
                                                    std::string topic) {
  RecordEncoding encoding;
  if (arguments.subject.empty()) arguments.subject = topic + "-value";
  CO_TRY(encoding.value_,
         co_await find(registry, arguments.subject, arguments.version, arguments.message));
  if (arguments.key_subject.empty()) co_return encoding;
  CO_TRY(encoding.key_, co_await find(registry, arguments.key_subject, arguments.key_version,
                                      arguments.key_message));
  co_return encoding;
}

Result<> RecordEncoding::encode(client::ProducerRecord& record) {
  for (const auto& [name, encoder, content] :
       {std::tuple("key", &key_, &record.key), std::tuple("value", &value_, &record.value)}) {
    if (!*encoder || !*content) continue;
    Encoder& own = **encoder;
    const auto payload = own.version.schema->encode(as_text(**content), own.message);
    if (!payload) {
      return invalid(fmt::format("the {} does not fit schema {} of subject {}: {}", name,
                                 own.version.id, own.subject, payload.error().message()));
    }
    own.bytes = schema::prefix_for(own.version.id);
    cairn::append(own.bytes, *payload);
    *content = BytesView(own.bytes);
  }
  return {};
}

}  // namespace cairn::cli
