// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/backup/hidden_topics.hpp>
#include <cairn/metadata/acl.hpp>

namespace cairn::backup {
namespace {

/// No topic has this name, so only a user who may not describe all topics is denied it.
constexpr const char* any_topic = "cairn-backup-permission-probe";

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

/// The names and prefixes in deny ACLs. Those may apply to this user.
std::set<std::string> denied_topics(const State& state, const Selection& selection) {
  std::set<std::string> names;
  for (const auto& [acl, is_there] : state.acls) {
    if (acl.resource_type == std::to_underlying(metadata::AclResource::topic) &&
        acl.permission == std::to_underlying(metadata::AclPermission::deny) &&
        acl.name != metadata::every_name && selection.contains(acl.name))
      names.insert(acl.name);
  }
  return names;
}

}  // namespace

std::vector<std::string> HiddenTopics::begin_probe(const State& state, const ClusterView& view,
                                                   const Selection& selection, Instant now) {
  std::set<std::string> candidates = expected_topics(state, selection);
  guessed_ = denied_topics(state, selection);
  if (selection.included.empty()) guessed_.insert(any_topic);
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
  if (hidden_.contains(any_topic)) {
    return {
        "any topic that the user may not describe: grant Read on all topics, or name the topics "
        "with --topic"};
  }
  std::vector<std::string> omitted;
  for (const std::string& name : guessed_) {
    if (!hidden_.contains(name)) continue;
    omitted.push_back(fmt::format(
        "the topics that an ACL on {} denies to the user: remove it, or use --exclude", name));
  }
  return omitted;
}

}  // namespace cairn::backup
