// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/coordinator/image_view.hpp>
#include <cairn/metadata/authorizer.hpp>

namespace cairn::coordinator {
namespace {

bool changes_partitions(const metadata::TopicChange& change) {
  return !change.before || !change.after ||
         change.before->partition_count() != change.after->partition_count();
}

}  // namespace

void ImageView::advance(std::shared_ptr<const metadata::Image> image,
                        const std::optional<metadata::Changes>& changes) {
  if (!image->configs.same_as(image_->configs)) forget_settings();
  image_ = std::move(image);
  if (!changes || std::ranges::any_of(changes->topics, changes_partitions)) {
    topics_offset_ = image_->offset;
    regexes_.set_topics(image_->topic_ids, topics_offset_.value());
  }
}

void ImageView::configure(std::shared_ptr<const config::ServerConfig> effective) {
  if (effective != config_) forget_settings();
  config_ = std::move(effective);
}

void ImageView::forget_settings() {
  consumer_settings_.clear();
  share_settings_.clear();
  streams_settings_.clear();
}

std::optional<group::TopicSize> ImageView::topic(std::string_view name) const {
  const metadata::Topic* found = image_->topic(name);
  if (found == nullptr) return std::nullopt;
  return group::TopicSize{found->id, found->partition_count()};
}

std::string_view ImageView::name_of(const TopicId& id) const {
  const metadata::Topic* found = image_->topic(id);
  return found != nullptr ? found->name : std::string_view();
}

Result<std::optional<group::RegexMatch>> ImageView::match(const std::string& regex,
                                                          const group::Caller& caller) const {
  const Result<group::RegexMatch>* const found = regexes_.find(regex);
  if (found == nullptr) return std::nullopt;
  TRY(group::RegexMatch match, *found);
  if (!caller.principal) return match;
  std::erase_if(match.topics, [&](const std::string& topic) {
    return !metadata::judge(config_->authorizer, *image_,
                            {.principal = *caller.principal, .host = caller.client_host},
                            metadata::AclOperation::describe, metadata::AclResource::topic, topic)
                .allowed;
  });
  return match;
}

template <class Settings, class Parse>
const Settings& ImageView::settings_of(std::string_view group, Parsed<Settings>& parsed,
                                       Parse parse) const {
  const auto own = image_->overrides(metadata::ResourceType::group, group);
  const std::string_view key = own->empty() ? "" : group;
  if (const auto found = parsed.find(key); found != parsed.end()) return found->second;
  return parsed.emplace(key, parse(*config_, *own)).first->second;
}

config::MembershipSettings ImageView::consumer_settings(std::string_view group) const {
  return settings_of(group, consumer_settings_, config::consumer_group_settings);
}

config::ShareGroupSettings ImageView::share_settings(std::string_view group) const {
  return settings_of(group, share_settings_, config::share_group_settings);
}

config::StreamsGroupSettings ImageView::streams_settings(std::string_view group) const {
  return settings_of(group, streams_settings_, config::streams_group_settings);
}

}  // namespace cairn::coordinator
