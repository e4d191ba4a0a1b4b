// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/schema/registry_api.hpp>
#include <cairn/security/digests.hpp>
#include <cairn/security/url.hpp>

#include "exact_json.hpp"

namespace cairn::schema {
namespace {

constexpr std::string_view all_registry_keys[] = {"basic.auth.user.info",
                                                  "bearer.auth.client.id",
                                                  "bearer.auth.client.secret",
                                                  "bearer.auth.identity.pool.id",
                                                  "bearer.auth.issuer.endpoint.url",
                                                  "bearer.auth.logical.cluster",
                                                  "bearer.auth.scope",
                                                  "bearer.auth.token",
                                                  "ssl.ca.location",
                                                  "ssl.certificate.location",
                                                  "ssl.key.location"};

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) < ' '; });
}

security::Secret basic_authorization(std::string_view user_info) {
  return {"Basic " + security::to_base64(as_bytes(user_info))};
}

bool is_http_url(std::string_view url) {
  const auto parsed = security::Url::parse(url);
  return parsed && parsed->scheme != security::Url::Scheme::file && !url.contains(' ');
}

/// Moves the credentials of a URL to `user_info`.
Result<std::string> read_url(std::string url, std::string& user_info) {
  const std::size_t start = std::min(url.find("://"), url.size()) + 3;
  const std::size_t at = url.substr(0, url.find('/', start)).rfind('@');
  if (at != std::string::npos && at >= start) {
    user_info = text::percent_decoded(url.substr(start, at - start));
    url.erase(start, at + 1 - start);
  }
  while (url.ends_with('/')) url.pop_back();
  if (!is_http_url(url) || url.find_first_of("?#@") != std::string::npos)
    return invalid(
        "the registry's URL must have the form https://HOST:PORT or http://HOST:PORT, with an "
        "optional path");
  return url;
}

class SettingsReader {
 public:
  SettingsReader(RegistrySettings::Properties properties, std::string_view prefix)
      : properties_(std::move(properties)), prefix_(prefix) {}

  Result<RegistrySettings> read(std::string_view urls) {
    for (const auto& [key, value] : properties_) {
      if (std::ranges::count(all_registry_keys, key) == 0)
        return invalid(fmt::format("{}{:.100} is not supported", prefix_, key));
      if (has_control_character(value)) return wrong(key, "has a control character");
    }
    std::string user_info;
    for (const std::string_view url : text::split(urls, ',')) {
      TRY(std::string plain, read_url(std::string(text::trim(url)), user_info));
      settings_.urls.push_back(std::move(plain));
    }
    TRY(read_credentials(user_info));
    TRY(read_tls());
    for (const auto& [key, header] :
         {std::pair("bearer.auth.logical.cluster", "target-sr-cluster"),
          std::pair("bearer.auth.identity.pool.id", "confluent-identity-pool-id")}) {
      if (!value(key).empty()) settings_.headers[header] = value(key);
    }
    return std::move(settings_);
  }

 private:
  std::string value(std::string_view key) const {
    const auto found = properties_.find(key);
    return found == properties_.end() ? "" : found->second;
  }

  std::unexpected<Error> wrong(std::string_view key, std::string_view why) const {
    return invalid(fmt::format("{}{} {}", prefix_, key, why));
  }

  Result<> read_credentials(const std::string& in_url) {
    constexpr const char* issuer_key = "bearer.auth.issuer.endpoint.url";
    const std::string basic = value("basic.auth.user.info"), token = value("bearer.auth.token");
    const std::string client = value("bearer.auth.client.id");
    const std::string secret = value("bearer.auth.client.secret");
    const std::string issuer = value(issuer_key), scope = value("bearer.auth.scope");
    if (std::ranges::count(std::array{in_url, basic, token, issuer}, "") < 3) {
      return invalid(
          "the registry has more than one kind of credentials: use only one of a user and "
          "password, a token, and an OAuth client");
    }
    if (!basic.empty() && !basic.contains(':'))
      return wrong("basic.auth.user.info", "must have the form USER:PASSWORD");
    if (!in_url.empty() || !basic.empty())
      settings_.authorization = basic_authorization(in_url + basic);
    if (!token.empty()) settings_.authorization = {"Bearer " + token};
    if (issuer.empty() && client.empty() && secret.empty()) return {};
    if (!is_http_url(issuer) || client.empty() || secret.empty())
      return wrong(issuer_key,
                   "must be a URL, and needs bearer.auth.client.id and bearer.auth.client.secret");
    settings_.token_url = issuer;
    settings_.token_authorization = basic_authorization(
        fmt::format("{}:{}", security::url_encoded(client), security::url_encoded(secret)));
    settings_.token_request = "grant_type=client_credentials";
    if (!scope.empty()) settings_.token_request += "&scope=" + security::url_encoded(scope);
    return {};
  }

  Result<> read_tls() {
    settings_.ca_file = value("ssl.ca.location");
    settings_.certificate_file = value("ssl.certificate.location");
    settings_.key_file = value("ssl.key.location");
    if (!settings_.key_file.empty() && settings_.certificate_file.empty())
      return wrong("ssl.key.location", "needs ssl.certificate.location");
    const auto is_plain = [](const std::string& url) {
      return !text::lower(url).starts_with("https:");
    };
    if (std::ranges::none_of(settings_.urls, is_plain) || !is_plain(settings_.token_url)) return {};
    for (const char* key : {"ssl.ca.location", "ssl.certificate.location"}) {
      if (!value(key).empty())
        return wrong(key, "is set, but the registry's URL does not use https");
    }
    return {};
  }

  RegistrySettings::Properties properties_;
  std::string_view prefix_;
  RegistrySettings settings_;
};

std::int32_t number_member(const JsonValue& object, const std::string& name) {
  const JsonValue* const member = member_of(object, name);
  if (member == nullptr || !member->is_number_integer()) return 0;
  return text::number<std::int32_t>(member->dump()).value_or(0);
}

std::string encoded_subject(std::string_view subject) {
  std::string encoded;
  for (const char c : subject) {
    const bool is_plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
                          (c >= 'A' && c <= 'Z') || c == '-' || c == '_' ||
                          (c == '.' && subject != "." && subject != "..");
    encoded += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return encoded;
}

/// ":.eu:" of ":.eu:orders-value"; empty if the subject names no context.
std::string_view context_of(std::string_view subject) {
  return subject.starts_with(":.") ? subject.substr(0, subject.find(':', 1) + 1) : "";
}

}  // namespace

Result<RegistrySettings> RegistrySettings::read(std::string_view urls, Properties properties,
                                                std::string_view prefix) {
  return SettingsReader(std::move(properties), prefix).read(urls);
}

std::span<const std::string_view> registry_keys() { return all_registry_keys; }

Result<RegisteredSchema> parse_registered_schema(std::string_view body) {
  const JsonValue object = parse_exact(body).value_or(JsonValue());
  RegisteredSchema schema{.id = number_member(object, "id"),
                          .text = json_text(object, "schema"),
                          .subject = json_text(object, "subject")};
  if (schema.text.empty()) return invalid("the response has no schema");
  const std::string type = json_text(object, "schemaType");
  for (const Format format : {Format::protobuf, Format::json}) {
    if (type == to_string(format)) schema.format = format;
  }
  if (!type.empty() && type != to_string(schema.format))
    return fail(ErrorCode::unsupported_version, "",
                fmt::format("its type {:.50} is not supported", type));
  const JsonValue* const references = member_of(object, "references");
  if (references == nullptr || !references->is_array()) return schema;
  for (const JsonValue& one : *references) {
    schema.references.push_back(
        {json_text(one, "name"), json_text(one, "subject"), number_member(one, "version")});
  }
  return schema;
}

Result<std::vector<std::string>> parse_schema_uses(std::string_view body) {
  const JsonValue uses = parse_exact(body).value_or(JsonValue());
  if (!uses.is_array()) return invalid("the response has no list of subjects");
  std::vector<std::string> subjects;
  for (const JsonValue& one : uses) subjects.push_back(json_text(one, "subject"));
  return subjects;
}

std::string default_subject(std::string_view topic, Part part) {
  return fmt::format("{}-{}", topic, part == Part::key ? "key" : "value");
}

bool is_subject_of(std::string_view subject, std::string_view topic, Part part) {
  subject.remove_prefix(context_of(subject).size());
  if (subject.ends_with("-key") || subject.ends_with("-value"))
    return subject == default_subject(topic, part);
  // TOPIC-RECORD does not say which part it is for, and the name of a record has no hyphen.
  return subject.contains('-') && subject.substr(0, subject.rfind('-')) == topic;
}

std::string in_context_of(std::string_view referring, std::string_view subject) {
  return fmt::format("{}{}", context_of(subject).empty() ? context_of(referring) : "", subject);
}

RegistryError parse_registry_error(std::string_view body) {
  constexpr std::size_t longest_message = 200;
  const JsonValue object = parse_exact(body).value_or(JsonValue());
  return {number_member(object, "error_code"),
          json_text(object, "message").substr(0, longest_message)};
}

security::Secret parse_access_token(std::string_view body) {
  std::string token = json_text(parse_exact(body).value_or(JsonValue()), "access_token");
  return {has_control_character(token) ? "" : std::move(token)};
}

std::string path_of_schema(const SchemaId& id, std::string_view subject) {
  if (!id.guid.empty()) return "/schemas/guids/" + id.guid;
  return fmt::format("/schemas/ids/{}?subject={}", id.number, encoded_subject(subject));
}

std::string path_of_uses(const SchemaId& id, std::string_view subject) {
  return fmt::format("/schemas/ids/{}/versions?deleted=true&subject={}", id.number,
                     encoded_subject(subject));
}

std::string path_of_version(std::string_view subject, std::string_view version) {
  return fmt::format("/subjects/{}/versions/{}", encoded_subject(subject), version);
}

}  // namespace cairn::schema
