// SPDX-License-Identifier: Apache-2.0
// What groups read from the cluster metadata: topics and per-group configuration. The
// coordinator implements it over the current image, and changes it only between two inputs of a
// machine. Shared by the machines of a shard.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/config/group_settings.hpp>
#include <cairn/group/config.hpp>
#include <cairn/group/decision.hpp>
#include <cairn/group/rebalance_reason.hpp>

namespace cairn::group {

struct TopicSize {
  TopicId id;
  std::int32_t partitions = 0;
};

struct RegexMatch {
  std::vector<std::string> topics;  // sorted
  std::int64_t topics_offset = 0;   // of the view, when the topics were matched
};

class ClusterView {
 public:
  virtual ~ClusterView() = default;

  virtual std::optional<TopicSize> topic(std::string_view name) const = 0;
  /// Empty if no topic has this ID.
  virtual std::string_view name_of(const TopicId& id) const = 0;
  /// A metadata offset that changes whenever a topic is created or deleted, or gains partitions.
  virtual std::int64_t topics_offset() const = 0;
  /// The topics that match the whole RE2 expression and that the caller may describe. Matching runs
  /// in the background: the result can be outdated, and is nothing until the first one is there.
  /// INVALID_REGULAR_EXPRESSION.
  virtual Result<std::optional<RegexMatch>> match(const std::string& regex,
                                                  const Caller& caller) const = 0;
  virtual config::MembershipSettings consumer_settings(std::string_view group) const = 0;
  virtual config::ShareGroupSettings share_settings(std::string_view group) const = 0;
  virtual config::StreamsGroupSettings streams_settings(std::string_view group) const = 0;
  /// Where rebalances and expired offsets are recorded; null if they are not.
  virtual History* history() const { return nullptr; }
};

}  // namespace cairn::group
