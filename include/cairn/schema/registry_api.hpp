// SPDX-License-Identifier: Apache-2.0
// The settings of a client of a Confluent-compatible schema registry, and the registry's responses.
// The keys are those of Confluent's clients. Pure; errors never contain a secret. Values.
#pragma once

#include <map>
#include <vector>

#include <cairn/schema/schema.hpp>
#include <cairn/security/secret.hpp>

namespace cairn::schema {

struct RegistrySettings {
  using Properties = std::map<std::string, std::string, std::less<>>;

  /// `urls` is a list with commas. The keys of `properties` have no prefix, such as
  /// "ssl.ca.location"; errors name them after `prefix`.
  static Result<RegistrySettings> read(std::string_view urls, Properties properties,
                                       std::string_view prefix);

  std::vector<std::string> urls = {};   // without credentials, and without a slash at the end
  security::Secret authorization = {};  // the value of that header; empty with OAuth
  std::string token_url = {};           // of an OAuth client
  security::Secret token_authorization = {};
  std::string token_request = {};
  std::map<std::string, std::string> headers = {};
  std::string ca_file = {}, certificate_file = {}, key_file = {};
};

/// The keys that RegistrySettings::read() takes.
std::span<const std::string_view> registry_keys();

struct SchemaReference {
  std::string name, subject;
  std::int32_t version = 0;
};

struct RegisteredSchema {
  std::int32_t id = 0;  // 0 if the response names none
  Format format = Format::avro;
  std::string text = {};
  std::vector<SchemaReference> references = {};
  std::string subject = {};  // empty if the response names none
};

Result<RegisteredSchema> parse_registered_schema(std::string_view body);

/// The subjects in the response to path_of_uses().
Result<std::vector<std::string>> parse_schema_uses(std::string_view body);

/// As Confluent's serializers name it by default: TOPIC-key or TOPIC-value.
std::string default_subject(std::string_view topic, Part part);
/// Whether a naming strategy derives the subject from this topic. The context does not matter.
bool is_subject_of(std::string_view subject, std::string_view topic, Part part);
/// A subject without a context of its own, such as ":.eu:", has that of the one that refers to it.
std::string in_context_of(std::string_view referring, std::string_view subject);

struct RegistryError {
  std::int32_t code = 0;  // such as 40403; 0 if the body is not the registry's
  std::string message = {};
};
RegistryError parse_registry_error(std::string_view body);

/// The access token in an OAuth token response; empty if there is none.
security::Secret parse_access_token(std::string_view body);

/// An ID is unique only in a context, which the registry finds by the subject.
std::string path_of_schema(const SchemaId& id, std::string_view subject);
std::string path_of_uses(const SchemaId& id, std::string_view subject);
/// `version` is a number or "latest".
std::string path_of_version(std::string_view subject, std::string_view version);

}  // namespace cairn::schema
