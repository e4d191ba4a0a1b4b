// SPDX-License-Identifier: Apache-2.0
// error_response(): a response with one result for each thing that the request names.
#include <cairn/base/required.hpp>

#include "emitters.hpp"
#include "names.hpp"
#include "schema_reader.hpp"

namespace cairn::protocol::generator {
namespace {

bool repeats_request(const File& file) {
  return file.api && std::ranges::any_of(file.messages[1].body().fields,
                                         [](const Field& field) { return field.from.has_value(); });
}

std::string error_signature(const Api& api) {
  return fmt::format(
      "{0}Response error_response(const {0}Request& from0, ErrorCode code, std::string_view "
      "message)",
      api.name);
}

const Field& source_of(const Field& field, const Struct* source) {
  if (source != nullptr) {
    const auto found = std::ranges::find(source->fields, required(field.from), &Field::name);
    if (found != source->fields.end()) return *found;
  }
  throw SchemaError(fmt::format("field {}: 'from' is '{}', which the request does not have there",
                                field.name, required(field.from)));
}

/// Fills the variable toN from the variable fromN, where N is the depth. `source` is null for the
/// element of an array of numbers.
void emit_error_fields(Output& out, const Struct& result, const Struct* source, int depth) {
  for (const Field& field : result.fields) {
    const std::string to = fmt::format("to{}.{}", depth, snake_case(field.name));
    if (field.name == "ErrorCode") out.line("{} = code;", to);
    if (field.name == "ErrorMessage") out.line("if (!message.empty()) {} = message;", to);
    if (!field.from) continue;
    if (*field.from == "element") {
      out.line("{} = from{};", to, depth);
      continue;
    }
    const Field& origin = source_of(field, source);
    const std::string from = fmt::format("from{}.{}", depth, snake_case(origin.name));
    if (!field.array) {
      out.line("{} = {};", to, from);
      continue;
    }
    out.open("{}for ([[maybe_unused]] const auto& from{} : {}{}) {{",
             origin.can_be_null() ? fmt::format("if ({}) ", from) : "", depth + 1,
             origin.can_be_null() ? "*" : "", from);
    out.line("auto& to{} = {}.emplace_back();", depth + 1, to);
    emit_error_fields(out, *field.structure, origin.structure, depth + 1);
    out.close();
  }
}

}  // namespace

void emit_error_declaration(Output& out, const File& file) {
  if (!repeats_request(file)) return;
  out.line("/// See cairn/protocol/error_response.hpp.");
  out.line("{};", error_signature(required(file.api)));
  out.blank();
}

void emit_error_definition(Output& out, const File& file) {
  if (!repeats_request(file)) return;
  out.open("{} {{", error_signature(required(file.api)));
  out.line("{}Response to0;", required(file.api).name);
  emit_error_fields(out, file.messages[1].body(), &file.messages[0].body(), 0);
  out.line("return to0;");
  out.close();
  out.blank();
}

}  // namespace cairn::protocol::generator
