// SPDX-License-Identifier: Apache-2.0
#include "with_schemas.hpp"

#include <fmt/format.h>

#include <cairn/base/text.hpp>

namespace cairn::cli {
namespace {

using runtime::Task;

std::string check_version(const std::string& version) {
  const bool is_valid = version == "latest" || text::number<std::int32_t>(version) > 0;
  return is_valid ? "" : "expected a version number or latest, found " + version;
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
  forms.declare(command, Forms::Use::produce);
  command.get_option("--key-form")->excludes(keys);
  for (const char* of_schema : {"--subject", "--schema-version", "--message"})
    command.get_option("--value-form")->excludes(of_schema);
}

Task<> warn_of_plain_keys(registry::Registry& registry, EncodingArguments arguments,
                          std::string topic) {
  if (!arguments.key_subject.empty() || arguments.forms.key != Form::guessed) co_return;
  const std::string subject = schema::default_subject(topic, schema::Part::key);
  const auto found = co_await registry.find_version(subject, "latest");
  if (!found) co_return;
  fmt::print(stderr,
             "cairn: warning: the keys are sent as plain text, although the subject {0} exists; "
             "add --key-subject {0}, or confirm with --key-form bytes\n",
             subject);
}

Task<Result<RecordEncoding::Encoder>> RecordEncoding::find(registry::Registry& registry,
                                                           std::string subject, std::string version,
                                                           std::string message) {
  auto found = co_await registry.find_version(subject, version);
  const Result<> usable =
      found ? found->schema->check_encoding(message) : std::unexpected(found.error());
  if (usable)
    co_return Encoder{Form::schema, *std::move(found), std::move(subject), std::move(message)};
  const bool is_absent = usable.error().code == ErrorCode::resource_not_found;
  co_return invalid(
      fmt::format("version {} of subject {}: {}{}", version, subject, usable.error().message(),
                  is_absent ? "; register the schema first, or choose another subject" : ""));
}

Task<Result<RecordEncoding>> RecordEncoding::create(registry::Registry* registry,
                                                    EncodingArguments arguments,
                                                    std::string topic) {
  RecordEncoding encoding;
  if (is_converted(arguments.forms.key)) encoding.key_ = Encoder{.form = arguments.forms.key};
  if (is_converted(arguments.forms.value)) encoding.value_ = Encoder{.form = arguments.forms.value};
  if (registry == nullptr) co_return encoding;
  if (arguments.subject.empty())
    arguments.subject = schema::default_subject(topic, schema::Part::value);
  if (arguments.forms.value == Form::guessed) {
    CO_TRY(encoding.value_,
           co_await find(*registry, arguments.subject, arguments.version, arguments.message));
  }
  if (arguments.key_subject.empty()) co_return encoding;
  CO_TRY(encoding.key_, co_await find(*registry, arguments.key_subject, arguments.key_version,
                                      arguments.key_message));
  co_return encoding;
}

Result<> RecordEncoding::Encoder::encode(std::string_view part, std::string_view text) {
  if (form != Form::schema) {
    auto converted = bytes_in_form(form, text);
    if (!converted) return invalid(fmt::format("the {} {}", part, converted.error().message()));
    bytes = *std::move(converted);
    return {};
  }
  const auto payload = version.schema->encode(text, message);
  if (!payload) {
    return invalid(fmt::format("the {} does not fit schema {} of subject {}: {}", part, version.id,
                               subject, payload.error().message()));
  }
  bytes = schema::prefix_for(version.id);
  cairn::append(bytes, *payload);
  return {};
}

Result<> RecordEncoding::encode(client::ProducerRecord& record) {
  for (const auto& [name, encoder, content] :
       {std::tuple("key", &key_, &record.key), std::tuple("value", &value_, &record.value)}) {
    if (!*encoder || !*content) continue;
    Encoder& own = **encoder;
    TRY(own.encode(name, as_text(**content)));
    *content = BytesView(own.bytes);
  }
  return {};
}

}  // namespace cairn::cli
