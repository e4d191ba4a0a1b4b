// SPDX-License-Identifier: Apache-2.0
#include "record_decoding.hpp"

#include <fmt/format.h>

#include <cairn/base/required.hpp>

#include "core/output.hpp"

namespace cairn::cli {
namespace {

using runtime::Task;

const char* name_of_part(schema::Part part) { return part == schema::Part::key ? "key" : "value"; }

/// A filter for a string of a schema is written like one for plain text.
std::string_view without_quotes(std::string_view json) {
  return json.size() >= 2 && json.starts_with('"') ? json.substr(1, json.size() - 2) : json;
}

}  // namespace

/// A part that the format leaves out is not decoded, unless a filter searches it.
Form RecordDecoding::form_of(schema::Part part) const {
  const bool is_key = part == schema::Part::key;
  if (format_ && filters_.empty() && !format_->has_field(is_key ? 'k' : 's')) return Form::bytes;
  return is_key ? forms_.key : forms_.value;
}

bool RecordDecoding::uses_registry(schema::Part part) const {
  return registry_ != nullptr && (form_of(part) == Form::guessed || form_of(part) == Form::schema);
}

registry::Content RecordDecoding::content_of(const TopicPartition& partition,
                                             const record::RecordView& record,
                                             schema::Part part) const {
  const bool is_stated = form_of(part) == Form::schema;
  return {record, partition.topic, part,
          is_stated ? registry::Framing::stated : registry::Framing::guessed};
}

Task<Result<>> RecordDecoding::prepare(const client::PolledRecords& polled) {
  for (const schema::Part part : {schema::Part::key, schema::Part::value}) {
    if (!uses_registry(part)) continue;
    for (const record::RecordView& record : polled.records) {
      auto missing = registry_->missing_for(content_of(polled.partition, record, part));
      if (!missing) continue;
      // A network error would be taken for one of the cluster.
      const Result<> loaded = co_await registry_->load(*std::move(missing));
      if (!loaded) co_return invalid(printable(loaded.error().message()));
    }
  }
  co_return Result<>{};
}

std::optional<RecordDecoding::Shown> RecordDecoding::decode(
    const registry::Content& content) const {
  constexpr std::size_t largest_json = std::size_t{64} << 20;
  const record::OptionalBytes& bytes =
      content.part == schema::Part::key ? content.record.key : content.record.value;
  const Form form = form_of(content.part);
  if (!bytes) return std::nullopt;
  if (is_converted(form)) return Shown{text_in_form(form, *bytes), form};
  if (!uses_registry(content.part)) return std::nullopt;
  auto decoded = registry_->decode(content, largest_json);
  if (!decoded && form == Form::schema) return Shown{invalid("it names no schema")};
  if (!decoded) return std::nullopt;
  if (decoded->may_be_number) {
    return Shown{
        invalid(fmt::format("{0}; state the form with --{1}-form long or --{1}-form schema",
                            decoded->json.error().message(), name_of_part(content.part)))};
  }
  return Shown{std::move(decoded->json), Form::schema, std::move(decoded->id)};
}

std::optional<RecordDecoding::Shown> RecordDecoding::decode_or_warn(
    const TopicPartition& partition, const record::RecordView& record, schema::Part part) {
  constexpr std::size_t most_reported = 10;
  auto shown = decode(content_of(partition, record, part));
  if (!shown || shown->text || reported_.size() == most_reported) return shown;
  if (reported_.emplace(shown->text.error().message()).second) {
    fmt::print(stderr, "cairn: warning: cannot decode the {} at offset {} of {}: {}\n",
               name_of_part(part), record.offset, partition,
               printable(shown->text.error().message()));
  }
  return shown;
}

/// The text for a format's %k or %s.
std::string RecordDecoding::line_of(const Shown& shown, BytesView bytes) {
  if (shown.text) return *shown.text;
  Json json;
  json.begin_object().field("undecodable", shown.text.error().message());
  return std::move(
      json.field("hex", text_in_form(Form::hex, bytes).value_or("")).end_object().text());
}

void RecordDecoding::write_part(Json& json, const std::string& name,
                                const record::OptionalBytes& bytes,
                                const std::optional<Shown>& shown) {
  if (!shown || !shown->text) json.bytes(name, bytes);
  if (!shown) return;
  if (!shown->text)
    return static_cast<void>(json.field(name + "_error", shown->text.error().message()));
  const bool is_json = shown->form == Form::schema || is_json_number(shown->form, *shown->text);
  is_json ? json.key(name).raw(*shown->text) : json.field(name, *shown->text);
  if (shown->form != Form::schema) {
    json.field(name + "_form", to_string(shown->form));
  } else if (shown->id.guid.empty()) {
    json.field(name + "_schema_id", shown->id.number);
  } else {
    json.field(name + "_schema_guid", shown->id.guid);
  }
}

bool RecordDecoding::matches(const TopicPartition& partition, const record::RecordView& record) {
  const auto key = decode_or_warn(partition, record, schema::Part::key);
  const auto value = decode_or_warn(partition, record, schema::Part::value);
  schema::SearchedRecord searched{record};
  if (key && key->text) searched.key = without_quotes(*key->text);
  if (value && value->text) searched.value = without_quotes(*value->text);
  return matches_all(filters_, searched);
}

void RecordDecoding::append(std::string& to, const TopicPartition& partition,
                            const record::RecordView& record) {
  const auto key = decode_or_warn(partition, record, schema::Part::key);
  const auto value = decode_or_warn(partition, record, schema::Part::value);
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
  if (key && format_->has_field('k')) shown.key = as_bytes(key_line);
  if (value && format_->has_field('s')) shown.value = as_bytes(value_line);
  format_->append(to, partition, shown);
}

}  // namespace cairn::cli
