// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/backup/hidden_topics.hpp>
#include <cairn/metadata/acl.hpp>

namespace cairn::backup {
namespace {

/// No topic ends with this, so only a user who may not describe all topics with a prefix is denied
/// it.
constexpr std::string_view any_topic = "cairn-backup-permission-probe";

std::set<std::string> expected_topics(const State& state, const Selection& selection) {
  std::set<std::string> names{std::string(offsets_topic), std::string(transactions_topic)};
  for (const auto& [name, topic] : state.topics) {
    if (selection.contains(name)) names.insert(name);
  }
  for (const std::string& entry : selection.included) {
    if (!entry.ends_with('*') && selection.contains(entry)) names.insert(entry);
  }
  return names;
}

/// A name for each prefix of the selection, and for each ACL. An ACL that allows another user also
/// hides its topics if allow.everyone.if.no.acl.found is set.
std::set<std::string> possible_topics(const State& state, const Selection& selection) {
  std::set<std::string> names{std::string(any_topic)};
  for (const std::string& entry : selection.included) {
    if (entry.ends_with('*')) names.insert(entry.substr(0, entry.size() - 1).append(any_topic));
  }
  for (const auto& [acl, is_there] : state.acls) {
    if (acl.resource_type != std::to_underlying(metadata::AclResource::topic) ||
        acl.name == metadata::every_name)
      continue;
    const bool is_prefix = acl.pattern == std::to_underlying(metadata::AclPattern::prefixed);
    names.insert(is_prefix ? acl.name + std::string(any_topic) : acl.name);
  }
  std::erase_if(names, [&](const std::string& name) { return !selection.contains(name); });
  return names;
}

}  // namespace

std::vector<std::string> HiddenTopics::begin_probe(const State& state, const ClusterView& view,
                                                   const Selection& selection, Instant now) {
  std::set<std::string> candidates = expected_topics(state, selection);
  guessed_ = possible_topics(state, selection);
  std::erase_if(guessed_, [&](const std::string& name) { return candidates.contains(name); });
  candidates.insert(guessed_.begin(), guessed_.end());
  std::erase_if(candidates, [&](const std::string& name) { return view.topics.contains(name); });
  if (now >= probe_all_at_) {
    probe_all_at_ = now + std::chrono::minutes(1);
    hidden_.clear();
  }
  std::erase_if(hidden_, [&](const std::string& name) { return !candidates.contains(name); });
  std::erase_if(candidates, [this](const std::string& name) { return hidden_.contains(name); });
  return {candidates.begin(), candidates.end()};
}

std::vector<std::string> HiddenTopics::needed() const {
  std::vector<std::string> names(hidden_.begin(), hidden_.end());
  std::erase_if(names, [this](const std::string& name) { return guessed_.contains(name); });
  return names;
}

std::vector<std::string> HiddenTopics::omissions() const {
  if (hidden_.contains(std::string(any_topic))) {
    return {
        "any topic that the user may not describe: grant Read on all topics, or name the topics "
        "with --topic"};
  }
  std::vector<std::string> denied;
  for (const std::string& name : guessed_) {
    if (!hidden_.contains(name)) continue;
    denied.push_back(
        name.ends_with(any_topic) ? name.substr(0, name.size() - any_topic.size()) + "*" : name);
  }
  if (denied.empty()) return {};
  return {fmt::format(
      "the topics that the ACLs may hide from the user ({}): grant Read, or use --exclude",
      some_of(denied))};
}

}  // namespace cairn::backup
