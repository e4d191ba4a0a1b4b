// SPDX-License-Identifier: Apache-2.0
// docs/PROTOCOL.md: every API and record with its fields.
#include "emitters.hpp"
#include "names.hpp"

namespace cairn::protocol::generator {
namespace {

std::string range(Versions versions, int max) {
  if (versions.empty()) return "";
  if (versions.min == versions.max) return std::to_string(versions.min);
  if (versions.max >= max) return fmt::format("{}+", versions.min);
  return fmt::format("{}–{}", versions.min, versions.max);
}

std::string full_range(Versions versions) { return range(versions, unbounded); }

// A bar would end the cell.
std::string cell(std::string text) {
  for (auto at = text.find('|'); at != std::string::npos; at = text.find('|', at + 2)) {
    text.insert(at, "\\");
  }
  return text;
}

void emit_rows(Output& out, const Message& message, const Struct& structure,
               const std::string& depth) {
  const int max = message.versions.max;
  for (const Field& field : structure.fields) {
    std::string notes;
    if (field.tag) notes += fmt::format("tag {}; ", *field.tag);
    if (field.can_be_null()) notes += fmt::format("null in {}; ", range(field.nullable, max));
    if (field.default_value) notes += fmt::format("default {}; ", *field.default_value);
    if (!notes.empty()) notes.resize(notes.size() - 2);
    out.line("| {}{} | {} | {} | {} | {} |", depth, field.name, field.type_name,
             range(field.versions, max), notes, cell(field.about));
    if (field.kind == Kind::structure) emit_rows(out, message, *field.structure, depth + "· ");
  }
}

void emit_message(Output& out, const Message& message, const std::string& title) {
  out.line("**{}**, versions {}, {}", title, full_range(message.versions),
           message.flexible.empty() ? "never flexible"
                                    : fmt::format("flexible from {}", message.flexible.min));
  out.blank();
  if (message.body().fields.empty()) {
    out.line("No fields.");
  } else {
    out.line("| Field | Type | Versions | Notes | What it is |");
    out.line("| --- | --- | --- | --- | --- |");
    emit_rows(out, message, message.body(), "");
  }
  out.blank();
}

std::string where(const Api& api) {
  std::string text = api.on_broker && api.on_controller ? "brokers and controllers"
                     : api.on_broker                    ? "brokers"
                                                        : "controllers";
  if (api.forwarded) text += "; brokers forward it to the controller";
  if (api.cluster_action) text += "; between nodes only";
  if (api.telemetry) text += "; only where something receives telemetry";
  return text;
}

std::string needs_of(const Api& api) {
  std::string text;
  for (const Need& need : api.needs) {
    text += fmt::format("{}{} on {}", text.empty() ? "" : ", ", need.operation, need.resource);
  }
  return text.empty() ? "nothing" : text;
}

void emit_apis(Output& out, std::span<const File> files) {
  out.line("## APIs");
  out.blank();
  out.line("Some of these APIs are not implemented, and nodes do not advertise them.");
  out.line("[COMPATIBILITY.md](COMPATIBILITY.md) lists those.");
  out.blank();
  out.line("| Key | API | Versions | Advertised | Flexible from | Served by | Needs | Routing |");
  out.line("| --- | --- | --- | --- | --- | --- | --- | --- |");
  for (const File& file : files) {
    if (!file.api) continue;
    const Message& request = file.messages[0];
    out.line("| {} | [{}](#{}) | {} | {} | {} | {} | {} | {} |", file.api->key, file.api->name,
             snake_case(file.api->name), full_range(request.versions),
             full_range(file.api->advertised),
             request.flexible.empty() ? "never" : std::to_string(request.flexible.min),
             where(*file.api), needs_of(*file.api), file.api->routing);
  }
  out.blank();
  for (const File& file : files) {
    if (!file.api) continue;
    out.line("<a id=\"{}\"></a>", snake_case(file.api->name));
    out.blank();
    out.line("### {} ({})", file.api->name, file.api->key);
    out.blank();
    out.line("{}", file.api->about);
    out.blank();
    emit_message(out, file.messages[0], "Request");
    emit_message(out, file.messages[1], "Response");
  }
}

void emit_others(Output& out, std::span<const File> files) {
  std::string folder;
  for (const File& file : files) {
    if (file.api) continue;
    const std::string its_folder = file.path.substr(0, file.path.rfind('/'));
    if (its_folder != folder) {
      folder = its_folder;
      out.line("## {}",
               folder == "header" ? "Headers" : fmt::format("Records: {}", folder.substr(7)));
      out.blank();
    }
    const Message& message = file.messages[0];
    out.line("### {}{}", message.name(), message.id ? fmt::format(" ({})", *message.id) : "");
    out.blank();
    out.line("{}", message.about);
    out.blank();
    emit_message(out, message, message.name());
  }
}

}  // namespace

std::string emit_documentation(std::span<const File> files) {
  Output out;
  out.line("<!-- Generated by cairn_protocol_generator from src/protocol/schema. Do not edit. -->");
  out.line("# Protocol");
  out.blank();
  out.line(
      "Every message that Cairn can read and write. \"9+\" means version 9 and all later ones.");
  out.line("A field below a dot belongs to the field above it. Tagged fields exist in flexible");
  out.line("versions only and are left out where they have their default.");
  out.blank();
  emit_apis(out, files);
  emit_others(out, files);
  return out.text();
}

}  // namespace cairn::protocol::generator
