// SPDX-License-Identifier: Apache-2.0

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/config/settings.hpp>
#include <cairn/storage/meta_properties.hpp>

namespace cairn::storage {

namespace {

std::string escape(std::string_view text) {
  constexpr std::string_view special = ":=#!\\ \t\n\r\f", written = ":=#!\\ tnrf";
  std::string escaped;
  for (const char c : text) {
    const std::size_t at = special.find(c);
    if (at != std::string_view::npos) escaped += '\\';
    escaped += at == std::string_view::npos ? c : written[at];
  }
  return escaped;
}

Result<std::map<std::string, std::string>> read_properties(std::string_view text) {
  config::Problems problems;
  std::map<std::string, std::string> properties;
  for (config::Setting& setting : config::parse_properties(text, "meta.properties", problems)) {
    properties[std::move(setting.key)] = std::move(setting.value);
  }
  if (problems.empty()) return properties;
  return fail(ErrorCode::kafka_storage_error, "meta.properties: a malformed escape",
              problems.front());
}

}  // namespace

Result<MetaProperties> decode_meta_properties(BytesView file) {
  TRY(auto properties, read_properties(as_text(file)));
  const auto take = [&](const char* key) -> std::optional<std::string> {
    auto node = properties.extract(key);
    if (node.empty()) return std::nullopt;
    return std::string(text::trim(node.mapped()));
  };
  MetaProperties meta;
  const auto version = take("version");
  const auto parsed_version = version ? text::number<std::int32_t>(*version) : std::nullopt;
  if (!parsed_version || *parsed_version < 0 || *parsed_version > 1) {
    return fail(ErrorCode::kafka_storage_error, "meta.properties: version must be 0 or 1");
  }
  const auto cluster_id = take("cluster.id");
  meta.cluster_id = cluster_id.value_or("");
  const auto broker_id = *parsed_version == 0 ? take("broker.id") : std::nullopt;
  const auto node_id = take("node.id");  // means nothing beside a broker.id
  const auto id = *parsed_version == 0 ? broker_id : node_id;
  if (id) {
    const auto parsed = text::number<std::int32_t>(*id);
    if (!parsed || *parsed < 0) {
      return fail(ErrorCode::kafka_storage_error, "meta.properties: node.id must be a number");
    }
    meta.node_id = BrokerId(*parsed);
  }
  if (!id || !cluster_id || (*parsed_version == 0 && cluster_id->empty())) {
    return fail(ErrorCode::kafka_storage_error,
                "meta.properties: cluster.id and node.id are required");
  }
  if (const auto directory = take("directory.id")) {
    meta.directory_id = Uuid::parse(*directory);
    if (!meta.directory_id || meta.directory_id->is_reserved()) {
      return fail(ErrorCode::kafka_storage_error,
                  "meta.properties: directory.id is not a valid directory ID");
    }
  }
  meta.others = std::move(properties);
  return meta;
}

Bytes encode_meta_properties(const MetaProperties& properties) {
  std::string text = "#\n";  // Java writes a comment with the date here
  text += fmt::format("cluster.id={}\n", escape(properties.cluster_id));
  if (properties.directory_id) {
    text += fmt::format("directory.id={}\n", properties.directory_id->text());
  }
  text += fmt::format("node.id={}\n", properties.node_id);
  for (const auto& [key, value] : properties.others) {
    text += fmt::format("{}={}\n", escape(key), escape(value));
  }
  text += "version=1\n";
  return to_bytes(text);
}

}  // namespace cairn::storage
