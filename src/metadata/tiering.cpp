// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/tiering.hpp>

namespace cairn::metadata {
namespace {

bool is_set_to_true(const Overrides& topic, std::string_view key) {
  const auto set = topic.find(key);
  if (set == topic.end()) return false;
  const config::Option& option = *config::find(config::Scope::topic, key);
  return config::check_value(option, set->second) &&
         config::canonical(option, set->second) == "true";
}

}  // namespace

bool is_tiered(const Overrides& topic) { return is_set_to_true(topic, "remote.storage.enable"); }

bool abandons_remote_log(const Overrides& before, const Overrides& after) {
  return is_tiered(before) && !is_tiered(after) &&
         !is_set_to_true(after, "remote.log.delete.on.disable");
}

}  // namespace cairn::metadata
