// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/assert.hpp>
#include <cairn/group/consumer/group.hpp>

namespace cairn::group {
namespace {

void add_count(ConsumerGroup::Counts& counts, const std::string& key, int by) {
  std::size_t* const count = counts.own(key);
  ASSERT(count != nullptr || by > 0, "only what was counted is subtracted");
  if (count == nullptr) return counts.set(key, 1);
  *count += static_cast<std::size_t>(by);
  if (*count == 0) counts.erase(key);
}

}  // namespace

void ConsumerGroup::apply(Entry entry) {
  if (const auto* next = std::get_if<Stored<MemberProfile>>(&entry)) {
    if (next->value) count(*next->value, 1);
    if (const MemberProfile* old = members().find(next->member)) count(*old, -1);
  }
  ExclusiveGroup::apply(std::move(entry));
}

void ConsumerGroup::count(const MemberProfile& member, int by) {
  for (const std::string& topic : member.topics) add_count(topics_, topic, by);
  if (!member.regex.empty()) add_count(regexes_, member.regex, by);
  if (member.assignor) add_count(assignors_, *member.assignor, by);
  if (!member.classic) return;
  ASSERT(classic_members_ > 0 || by > 0, "only a counted member is subtracted");
  classic_members_ += static_cast<std::size_t>(by);
  std::set<std::string> names;
  for (const auto& supported : member.classic->protocols) names.insert(supported.name);
  for (const std::string& name : names) add_count(classic_protocols_, name, by);
}

std::set<std::string_view> ConsumerGroup::subscribed_topics() const {
  std::set<std::string_view> names;
  for (const auto& [name, unused] : topics_) names.insert(name);
  for (const auto& [regex, resolved] : resolved_regexes()) {
    names.insert(resolved.topics.begin(), resolved.topics.end());
  }
  return names;
}

bool ConsumerGroup::subscribes(const MemberProfile& member, std::string_view topic) const {
  if (std::ranges::binary_search(member.topics, topic)) return true;
  const ResolvedRegex* resolved = resolved_regexes().find(member.regex);
  return resolved != nullptr && std::ranges::binary_search(resolved->topics, topic);
}

bool ConsumerGroup::is_subscribed(std::string_view topic) const {
  for (const auto& [regex, resolved] : resolved_regexes()) {
    if (std::ranges::binary_search(resolved.topics, topic)) return true;
  }
  return topics_.contains(topic);
}

}  // namespace cairn::group
