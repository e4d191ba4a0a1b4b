// SPDX-License-Identifier: Apache-2.0
// DeleteTopics (key 20). The active controller decides it. The cluster metadata does not show
// whether the objects of deleted topics are still in the store, so the broker first reads
// __remote_log_metadata if the request names that topic.
#include <cairn/broker/remote_metadata.hpp>
#include <cairn/metadata/remote_metadata_topic.hpp>
#include <cairn/remote/listed_segments.hpp>

#include "handlers/by_controller.hpp"

namespace cairn::broker {
namespace {

using protocol::DeleteTopicsRequest;
using protocol::DeleteTopicsResponse;

/// Removes the entries that name the topic, and returns them as a request.
DeleteTopicsRequest take_deletions_of(const metadata::Topic& topic, DeleteTopicsRequest& request) {
  DeleteTopicsRequest taken;
  taken.topic_names =
      take_out(request.topic_names, [&](const std::string& name) { return name != topic.name; });
  taken.topics = take_out(request.topics, [&](const auto& one) {
    return one.name != topic.name && one.topic_id != topic.id;
  });
  return taken;
}

runtime::Task<metadata::ApiError> check_listed_segments(Broker& broker) {
  const std::shared_ptr<const metadata::Image> image = broker.image();
  if (metadata::is_remote_metadata_abandoned(*image)) co_return metadata::ApiError();
  RemoteMetadata topic(broker.shard, broker, {});
  const auto listed = co_await remote::find_listed_topic(broker.shard.clock(), topic, image);
  co_return metadata::check_remote_metadata_unused(*broker.image(), listed);
}

/// Returns the results of the entries that it has removed from the request.
runtime::Task<DeleteTopicsResponse> withhold_remote_metadata(Broker& broker,
                                                             const RequestContext& context,
                                                             DeleteTopicsRequest& request) {
  DeleteTopicsResponse rejections;
  const std::shared_ptr<const metadata::Image> image = broker.image();
  const metadata::Topic* topic = image->topic(config::remote_metadata_topic);
  if (topic == nullptr || context.caller.on_controller_listener) co_return rejections;
  DeleteTopicsRequest others = request;
  DeleteTopicsRequest own = take_deletions_of(*topic, others);
  if (own.topic_names.empty() && own.topics.empty()) co_return rejections;
  // The read is costly, and its result names other topics.
  const Access access(broker.config, image, context, DecidedBy::controller);
  PermitFor<DeleteTopicsRequest> permit;
  if (access.is_limited()) permit = authorize(access, own, context.version);
  if (permit.amend) {
    permit.amend(rejections);
  } else {
    const metadata::ApiError error = co_await check_listed_segments(broker);
    if (error.ok()) co_return rejections;
    auto& result = rejections.responses.emplace_back();
    result.name = topic->name;
    result.topic_id = own.topics.empty() ? TopicId() : own.topics.front().topic_id;
    result.error_code = error.code;
    result.error_message = error.message;
  }
  request = std::move(others);
  co_return rejections;
}

}  // namespace

runtime::Task<DeleteTopicsResponse> handle(Broker& broker, const RequestContext& context,
                                           DeleteTopicsRequest request) {
  DeleteTopicsResponse rejections = co_await withhold_remote_metadata(broker, context, request);
  auto deleting = on_active_controller(broker, &controller::Controller::delete_topics, context,
                                       std::move(request));
  DeleteTopicsResponse response = co_await std::move(deleting);
  std::ranges::move(rejections.responses, std::back_inserter(response.responses));
  co_return response;
}

}  // namespace cairn::broker
