// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/audit.hpp>
#include <cairn/base/json.hpp>

namespace cairn::audit {
namespace {

Sink audit_sink = nullptr;

void put(Json& json, const auto& value) { json.value(value); }
void put(Json& json, const std::vector<std::string>& values) {
  json.begin_array();
  for (const std::string& value : values) json.value(value);
  json.end_array();
}

}  // namespace

void set_sink(Sink sink) { audit_sink = sink; }
bool is_kept() { return audit_sink != nullptr; }

void write(std::string_view event, const std::vector<Field>& fields) {
  if (!is_kept()) return;
  Json json;
  json.field("event", event);
  for (const Field& field : fields) {
    std::visit([&](const auto& value) { put(json.key(field.name), value); }, field.value);
  }
  audit_sink(json.text());
}

}  // namespace cairn::audit
