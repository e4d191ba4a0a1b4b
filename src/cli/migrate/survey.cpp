// SPDX-License-Identifier: Apache-2.0
#include "survey.hpp"

#include <algorithm>

namespace cairn::cli::migration {

std::string_view SurveyedNode::roles() const {
  if (!is_controller) return "broker";
  return is_broker ? "broker,controller" : "controller";
}

const client::ConfigEntry* SurveyedNode::entry(std::string_view key) const {
  const auto found = std::ranges::find(settings, key, &client::ConfigEntry::name);
  return found == settings.end() ? nullptr : &*found;
}

std::string SurveyedNode::setting(std::string_view key) const {
  const client::ConfigEntry* found = entry(key);
  return found == nullptr ? "" : found->value.value_or("");
}

std::string Survey::topic_setting(const std::string& topic, std::string_view key) const {
  const auto settings = topic_settings.find(topic);
  if (settings == topic_settings.end()) return "";
  const auto found = settings->second.find(key);
  return found == settings->second.end() ? "" : found->second;
}

const SurveyedNode* Survey::node(BrokerId id) const {
  const auto found = std::ranges::lower_bound(nodes, id, {}, &SurveyedNode::id);
  return found != nodes.end() && found->id == id ? &*found : nullptr;
}

std::int16_t Survey::level(std::string_view feature) const {
  const auto found = features.find(std::string(feature));
  return found == features.end() ? std::int16_t{0} : found->second;
}

}  // namespace cairn::cli::migration
