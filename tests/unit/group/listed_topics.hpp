// SPDX-License-Identifier: Apache-2.0
// A ClusterView whose topics and settings a test sets. A regular expression is a prefix and ".*".
// Owned by the test and its machines.
#pragma once

#include <map>
#include <set>

#include <cairn/group/consumer/cluster_view.hpp>

namespace cairn::group::testing {

class ListedTopics : public ClusterView {
 public:
  /// Creates the topic or changes its number of partitions.
  void set(const std::string& name, std::int32_t partitions, std::optional<TopicId> id = {}) {
    const TopicId fresh = id.value_or(TopicId{1, static_cast<std::uint64_t>(offset_ + 100)});
    topics_.try_emplace(name, TopicSize{fresh, 0}).first->second.partitions = partitions;
    ++offset_;
  }
  void remove(const std::string& name) {
    topics_.erase(name);
    ++offset_;
  }

  std::optional<TopicSize> topic(std::string_view name) const override {
    const auto found = topics_.find(name);
    return found == topics_.end() ? std::nullopt : std::optional(found->second);
  }
  std::string_view name_of(const TopicId& id) const override {
    for (const auto& [name, topic] : topics_) {
      if (topic.id == id) return name;
    }
    return {};
  }
  std::int64_t topics_offset() const override { return offset_; }
  Result<std::optional<RegexMatch>> match(const std::string& regex,
                                          const Caller& caller) const override {
    if (!regex.ends_with(".*")) return fail(ErrorCode::invalid_regular_expression, "invalid");
    std::vector<std::string> names;
    for (const auto& [name, unused] : topics_) {
      const bool is_denied = denied.contains({caller.principal.value_or(""), name});
      if (name.starts_with(regex.substr(0, regex.size() - 2)) && !is_denied) names.push_back(name);
    }
    return RegexMatch{std::move(names), offset_};
  }
  config::MembershipSettings consumer_settings(std::string_view) const override { return times; }
  config::ShareGroupSettings share_settings(std::string_view) const override { return share; }
  config::StreamsGroupSettings streams_settings(std::string_view) const override { return streams; }

  config::MembershipSettings times;
  config::ShareGroupSettings share;
  config::StreamsGroupSettings streams;
  std::set<std::pair<std::string, std::string>> denied;  // principal and topic

 private:
  std::map<std::string, TopicSize, std::less<>> topics_;
  std::int64_t offset_ = 0;
};

}  // namespace cairn::group::testing
