// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>

#include <fmt/format.h>
#include <re2/re2.h>

#include <cairn/coordinator/group_features.hpp>
#include <cairn/coordinator/image_view.hpp>
#include <cairn/metadata/authorizer.hpp>

namespace cairn::coordinator {
namespace {

bool changes_partitions(const metadata::TopicChange& change) {
  return !change.before || !change.after ||
         change.before->partition_count() != change.after->partition_count();
}

/// A group's own value, limited to this broker's bounds, which may have changed since it was set.
group::Milliseconds time_of(const config::Overrides& overrides, std::string_view key,
                            const config::ConsumerGroupConfig::Bounded& broker) {
  const auto own = overrides.find(key);
  if (own == overrides.end()) return broker.value;
  const std::string text = config::canonical(*config::find(config::Scope::group, key), own->second);
  std::int64_t ms = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), ms).ec != std::errc()) {
    return broker.value;
  }
  return std::max(broker.min, std::min(group::Milliseconds(ms), broker.max));
}

}  // namespace

void ImageView::advance(std::shared_ptr<const metadata::Image> image,
                        const std::optional<metadata::Changes>& changes) {
  image_ = std::move(image);
  if (!changes || std::ranges::any_of(changes->topics, changes_partitions)) {
    topics_offset_ = image_->offset;
  }
}

bool ImageView::has_consumer_groups() const {
  return coordinator::has_consumer_groups(settings_, *image_);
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

Result<std::vector<std::string>> ImageView::match(const std::string& regex,
                                                  const group::Caller& caller) const {
  const re2::RE2 compiled(regex, re2::RE2::Quiet);
  if (!compiled.ok()) {
    return fail(ErrorCode::invalid_regular_expression, "the regular expression is invalid",
                fmt::format("The subscription `{:.200}` is not a valid RE2 expression: {:.200}.",
                            regex, compiled.error()));
  }
  const auto may_describe = [&](const std::string& topic) {
    return !caller.principal ||
           metadata::judge(authorizer_, *image_,
                           {.principal = *caller.principal, .host = caller.client_host},
                           metadata::AclOperation::describe, metadata::AclResource::topic, topic)
               .allowed;
  };
  std::vector<std::string> names;
  for (const auto& [name, id] : image_->topic_ids) {
    if (re2::RE2::FullMatch(name, compiled) && may_describe(name)) names.push_back(name);
  }
  return names;
}

group::GroupTimes ImageView::times_of(std::string_view group) const {
  constexpr std::string_view heartbeat_key = "consumer.heartbeat.interval.ms";
  const auto own = image_->overrides(metadata::ResourceType::group, group);
  return {
      .session_timeout = time_of(*own, "consumer.session.timeout.ms", settings_.session_timeout),
      .heartbeat_interval = time_of(*own, heartbeat_key, settings_.heartbeat_interval),
      .heartbeat_interval_is_set =
          settings_.heartbeat_interval_is_set || own->contains(heartbeat_key),
      .assignment_interval =
          time_of(*own, "consumer.assignment.interval.ms", settings_.assignment_interval)};
}

}  // namespace cairn::coordinator
