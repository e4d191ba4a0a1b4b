// SPDX-License-Identifier: Apache-2.0
// The current metadata image and broker configuration of a data shard, as groups read
// them. Owner: GroupCoordinator, which shares it with its machines.
#pragma once

#include <map>
#include <memory>

#include <cairn/config/server_config.hpp>
#include <cairn/coordinator/regex_matches.hpp>
#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/metadata/image.hpp>

namespace cairn::coordinator {

class ImageView : public group::ClusterView {
 public:
  ImageView(const config::ServerConfig& config, History& history, RegexMatches& regexes)
      : config_(std::make_shared<const config::ServerConfig>(config)),
        history_(&history),
        regexes_(regexes) {}

  /// `changes` leads from the previous image to this one; nothing if it was not computed.
  void advance(std::shared_ptr<const metadata::Image> image,
               const std::optional<metadata::Changes>& changes);
  void configure(std::shared_ptr<const config::ServerConfig> effective);

  std::optional<group::TopicSize> topic(std::string_view name) const override;
  std::string_view name_of(const TopicId& id) const override;
  std::int64_t topics_offset() const override { return topics_offset_.value(); }
  Result<std::optional<group::RegexMatch>> match(const std::string& regex,
                                                 const group::Caller& caller) const override;
  config::MembershipSettings consumer_settings(std::string_view group) const override;
  config::ShareGroupSettings share_settings(std::string_view group) const override;
  config::StreamsGroupSettings streams_settings(std::string_view group) const override;
  History* history() const override { return history_; }

 private:
  /// Parsed settings by group ID. All groups without their own configuration share the empty ID.
  template <class Settings>
  using Parsed = std::map<std::string, Settings, std::less<>>;

  template <class Settings, class Parse>
  const Settings& settings_of(std::string_view group, Parsed<Settings>& parsed, Parse parse) const;
  void forget_settings();

  std::shared_ptr<const config::ServerConfig> config_;
  History* history_;
  RegexMatches& regexes_;
  mutable Parsed<config::MembershipSettings> consumer_settings_;
  mutable Parsed<config::ShareGroupSettings> share_settings_;
  mutable Parsed<config::StreamsGroupSettings> streams_settings_;
  std::shared_ptr<const metadata::Image> image_ = std::make_shared<metadata::Image>();
  Offset topics_offset_ = no_offset;
};

}  // namespace cairn::coordinator
