// SPDX-License-Identifier: Apache-2.0
#include <nlohmann/json.hpp>

#include <cairn/base/audit.hpp>

namespace cairn::audit {
namespace {

Sink audit_sink = nullptr;

}  // namespace

void set_sink(Sink sink) { audit_sink = sink; }
bool is_kept() { return audit_sink != nullptr; }

void write(std::string_view event, const std::vector<Field>& fields) {
  if (!is_kept()) return;
  nlohmann::ordered_json object;
  object["event"] = event;
  for (const Field& field : fields) {
    std::visit([&](const auto& value) { object[std::string(field.name)] = value; }, field.value);
  }
  const std::string text = object.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  audit_sink(std::string_view(text).substr(1, text.size() - 2));
}

}  // namespace cairn::audit
