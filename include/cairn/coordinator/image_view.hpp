// SPDX-License-Identifier: Apache-2.0
// The current metadata image and broker configuration of a data shard, as consumer groups read
// them. Owner: GroupCoordinator, which shares it with its machines.
#pragma once

#include <memory>

#include <cairn/config/server_config.hpp>
#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/metadata/image.hpp>

namespace cairn::coordinator {

class ImageView : public group::ClusterView {
 public:
  explicit ImageView(const config::ServerConfig& config)
      : authorizer_(config.authorizer), settings_(config.group.consumer) {}

  /// `changes` leads from the previous image to this one; nothing if it was not computed.
  void advance(std::shared_ptr<const metadata::Image> image,
               const std::optional<metadata::Changes>& changes);
  void configure(const config::ServerConfig& effective) { settings_ = effective.group.consumer; }
  /// Whether group.version is finalized and the broker's configuration allows the protocol.
  bool has_consumer_groups() const;

  std::optional<group::TopicSize> topic(std::string_view name) const override;
  std::string_view name_of(const TopicId& id) const override;
  std::int64_t topics_offset() const override { return topics_offset_.value(); }
  Result<std::vector<std::string>> match(const std::string& regex,
                                         const group::Caller& caller) const override;
  group::GroupTimes times_of(std::string_view group) const override;

 private:
  const config::AuthorizerConfig& authorizer_;
  config::ConsumerGroupConfig settings_;
  std::shared_ptr<const metadata::Image> image_ = std::make_shared<metadata::Image>();
  Offset topics_offset_ = no_offset;
};

}  // namespace cairn::coordinator
