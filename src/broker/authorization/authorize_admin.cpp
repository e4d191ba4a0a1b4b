// SPDX-License-Identifier: Apache-2.0
// Authorizes the admin APIs. They need an ACL on the topic, or one on the cluster for all topics.
#include <array>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/protocol/api_table.hpp>

#include "permits.hpp"

namespace cairn::broker {

using namespace protocol;

namespace {

constexpr const char* denied_message = "Authorization failed.";

template <class Request>
bool may_see(const Access& access, std::string_view topic) {
  return access.may(on_topic<Request>, AclResource::topic, topic);
}

/// Permission on the cluster implies permission on every topic.
bool may_on_topic_or_cluster(const Access& access, AclOperation operation, std::string_view topic) {
  return access.might_on_cluster(operation) || access.may(operation, AclResource::topic, topic);
}

/// Selects the topics of a Metadata request that the caller may describe and, if the request
/// auto-creates missing topics, may create.
class NamedTopics {
 public:
  using Topic = MetadataRequest::MetadataRequestTopic;

  NamedTopics(const Access& access, const MetadataRequest& request)
      : access_(access),
        creates_(request.allow_auto_topic_creation && access.config().auto_create_topics) {}

  bool may(const Topic& topic) const {
    if (!topic.topic_id.is_zero()) {
      const std::string_view known = access_.name_of(topic.topic_id);
      return known.empty() || may_see<MetadataRequest>(access_, known);
    }
    const std::string name = topic.name.value_or("");
    if (!may_see<MetadataRequest>(access_, name)) return false;
    const bool is_new = creates_ && access_.image().topic(name) == nullptr;
    return !is_new || may_on_topic_or_cluster(access_, AclOperation::create, name);
  }

 private:
  const Access& access_;
  bool creates_;
};

void show_operations(const Access& access, const MetadataRequest& request,
                     MetadataResponse& response) {
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations =
        access.might_on_cluster(AclOperation::describe)
            ? access.operations(AclResource::cluster, metadata::the_cluster)
            : 0;
  }
  if (!request.include_topic_authorized_operations) return;
  for (auto& topic : response.topics) {
    if (topic.error_code != ErrorCode::none) continue;
    topic.topic_authorized_operations =
        access.operations(AclResource::topic, topic.name.value_or(""));
  }
}

/// Authorizes one resource of AlterConfigs or DescribeConfigs.
template <class Request, class Resource>
ErrorCode why_not_configure(const Access& access, const Resource& resource) {
  switch (config::ResourceType(resource.resource_type)) {
    case config::ResourceType::topic:
      return access.may(on_topic<Request>, AclResource::topic, resource.resource_name)
                 ? ErrorCode::none
                 : topic_denied;
    case config::ResourceType::group:
      return access.may(on_group<Request>, AclResource::group, resource.resource_name)
                 ? ErrorCode::none
                 : ErrorCode::group_authorization_failed;
    default:
      return access.may_on_cluster(on_cluster<Request>) ? ErrorCode::none : cluster_denied;
  }
}

/// A broker authorizes changes to itself and its loggers. The controller authorizes the rest,
/// because its ACLs are newer.
template <class Resource>
bool is_decided_here(const Access& access, const Resource& resource) {
  const auto type = config::ResourceType(resource.resource_type);
  const bool of_broker =
      type == config::ResourceType::broker || type == config::ResourceType::broker_logger;
  return of_broker || access.decided_by() == DecidedBy::controller;
}

/// Removes the unauthorized resources among those that `is_asked` selects, and rejects each.
template <class Result, class Request, class IsRequested>
std::vector<Result> refuse_resources(const Access& access, Request& request,
                                     IsRequested is_requested) {
  std::vector<Result> refused;
  std::erase_if(request.resources, [&](const auto& resource) {
    if (!is_requested(resource)) return false;
    const ErrorCode code = why_not_configure<Request>(access, resource);
    if (code == ErrorCode::none) return false;
    Result& result = refused.emplace_back();
    result.error_code = code;
    result.error_message = denial_text(code);
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    return true;
  });
  return refused;
}

template <class Request>
PermitFor<Request> permit_changes(const Access& access, Request& request) {
  using Result = typename decltype(Request::Response::responses)::value_type;
  const auto refused = refuse_resources<Result>(
      access, request, [&](const auto& resource) { return is_decided_here(access, resource); });
  if (refused.empty()) return {};
  return {.amend = [refused](typename Request::Response& response) {
    std::ranges::copy(refused, std::back_inserter(response.responses));
  }};
}

}  // namespace

std::string cluster_denial_text(ApiKey api, AclOperation needed) {
  constexpr std::array naming{ApiKey::create_acls, ApiKey::delete_acls, ApiKey::describe_acls,
                              ApiKey::alter_user_scram_credentials, ApiKey::update_features};
  if (std::ranges::find(naming, api) == naming.end()) return denial_text(cluster_denied);
  return fmt::format("Request {} needs {} permission.", api_entry(api).name,
                     text::upper(to_string(needed)));
}

PermitFor<MetadataRequest> authorize(const Access& access, MetadataRequest& request,
                                     std::int16_t version) {
  using Topic = NamedTopics::Topic;
  const bool all = !request.topics || (version == 0 && request.topics->empty());
  if (all) {
    return {.amend = [access, request](MetadataResponse& response) {
      std::erase_if(response.topics, [&](const auto& topic) {
        return !access.might(on_topic<MetadataRequest>, AclResource::topic,
                             topic.name.value_or(""));
      });
      show_operations(access, request, response);
    }};
  }
  const NamedTopics named(access, request);
  const auto denied =
      take_out(*request.topics, [&](const Topic& topic) { return named.may(topic); });
  const bool none_left = request.topics->empty() && !denied.empty();
  return {.amend = [access, request, denied, none_left](MetadataResponse& response) {
    if (none_left) response.topics.clear();  // in version 0, an empty list means all topics
    show_operations(access, request, response);
    for (const Topic& topic : denied) {
      auto& result = response.topics.emplace_back();
      result.error_code = topic_denied;
      result.topic_id = topic.topic_id;
      result.name.reset();
      if (topic.topic_id.is_zero()) result.name = topic.name.value_or("");
    }
  }};
}

PermitFor<DescribeTopicPartitionsRequest> authorize(const Access& access,
                                                    DescribeTopicPartitionsRequest& request,
                                                    std::int16_t) {
  using Response = DescribeTopicPartitionsResponse;
  const auto show = [access](Response& response) {
    for (auto& topic : response.topics) {
      if (topic.error_code != ErrorCode::none) continue;
      topic.topic_authorized_operations =
          access.operations(AclResource::topic, topic.name.value_or(""));
    }
  };
  if (request.topics.empty()) return {.amend = show};  // the handler omits hidden topics
  const auto denied = take_out(request.topics, [&](const auto& topic) {
    return may_see<DescribeTopicPartitionsRequest>(access, topic.name);
  });
  const auto refuse = [denied](Response& response) {
    for (const auto& topic : denied) {
      auto& result = response.topics.emplace_back();
      result.error_code = topic_denied;
      result.name = topic.name;
    }
  };
  if (request.topics.empty()) {  // an empty list would request all topics
    Response response;
    refuse(response);
    return {.rejection = std::move(response)};
  }
  return {.amend = [show, refuse](Response& response) {
    show(response);
    refuse(response);
  }};
}

PermitFor<DescribeClusterRequest> authorize(const Access& access, DescribeClusterRequest& request,
                                            std::int16_t) {
  if (access.caller().on_controller_listener &&
      !access.may_on_cluster(on_cluster<DescribeClusterRequest>)) {
    return refuse_whole<DescribeClusterRequest>(cluster_denied);
  }
  if (!request.include_cluster_authorized_operations) return {};
  return {.amend = [access](DescribeClusterResponse& response) {
    response.cluster_authorized_operations =
        access.might_on_cluster(AclOperation::describe)
            ? access.operations(AclResource::cluster, metadata::the_cluster)
            : 0;
  }};
}

PermitFor<CreateTopicsRequest> authorize(const Access& access, CreateTopicsRequest& request,
                                         std::int16_t) {
  const auto denied = take_out(request.topics, [&](const auto& topic) {
    return may_on_topic_or_cluster(access, on_topic<CreateTopicsRequest>, topic.name);
  });
  return {.amend = [access, denied](CreateTopicsResponse& response) {
    for (auto& topic : response.topics) {
      const bool shown =
          topic.error_code != ErrorCode::none ||
          access.might(AclOperation::describe_configs, AclResource::topic, topic.name);
      if (shown) continue;
      topic.topic_config_error_code = topic_denied;
      topic.num_partitions = -1;
      topic.replication_factor = -1;
      topic.configs.emplace();
    }
    for (const auto& topic : denied) {
      auto& result = response.topics.emplace_back();
      result.name = topic.name;
      result.error_code = topic_denied;
      result.error_message = denied_message;
      result.num_partitions = -1;
      result.replication_factor = -1;
      result.configs.emplace();
    }
  }};
}

/// A topic that the caller may not describe is rejected whether or not it exists. The response
/// includes a topic's name only if the caller may describe it.
PermitFor<DeleteTopicsRequest> authorize(const Access& access, DeleteTopicsRequest& request,
                                         std::int16_t) {
  const auto may_delete = [&](std::string_view name) {
    return may_on_topic_or_cluster(access, on_topic<DeleteTopicsRequest>, name);
  };
  const auto may_name = [&](const std::string& name) {
    return access.may(AclOperation::describe, AclResource::topic, name) &&
           (access.image().topic(name) == nullptr || may_delete(name));
  };
  const auto denied_names = take_out(request.topic_names, may_name);
  const auto denied = take_out(request.topics, [&](const auto& topic) {
    if (topic.topic_id.is_zero()) return may_name(topic.name.value_or(""));
    const std::string_view known = access.name_of(topic.topic_id);
    return known.empty() || may_delete(known);
  });
  if (denied_names.empty() && denied.empty()) return {};
  return {.amend = [access, denied_names, denied](DeleteTopicsResponse& response) {
    const auto refuse = [&response](std::optional<std::string> name, const TopicId& id) {
      auto& result = response.responses.emplace_back();
      result.name = std::move(name);
      result.topic_id = id;
      result.error_code = topic_denied;
      result.error_message = denial_text(topic_denied);
    };
    for (const std::string& name : denied_names) refuse(name, {});
    for (const auto& topic : denied) {
      if (topic.topic_id.is_zero()) {
        refuse(topic.name, {});
        continue;
      }
      const std::string name(access.name_of(topic.topic_id));
      const bool shown = access.might(AclOperation::describe, AclResource::topic, name);
      refuse(shown ? std::optional(name) : std::nullopt, topic.topic_id);
    }
  }};
}

PermitFor<CreatePartitionsRequest> authorize(const Access& access, CreatePartitionsRequest& request,
                                             std::int16_t) {
  const auto denied = take_out(request.topics, [&](const auto& topic) {
    return access.may(on_topic<CreatePartitionsRequest>, AclResource::topic, topic.name);
  });
  if (denied.empty()) return {};
  return {.amend = [denied](CreatePartitionsResponse& response) {
    for (const auto& topic : denied) {
      auto& result = response.results.emplace_back();
      result.name = topic.name;
      result.error_code = topic_denied;
      result.error_message = denial_text(topic_denied);
    }
  }};
}

PermitFor<DescribeConfigsRequest> authorize(const Access& access, DescribeConfigsRequest& request,
                                            std::int16_t) {
  const auto refused = refuse_resources<DescribeConfigsResponse::DescribeConfigsResult>(
      access, request, [](const auto&) { return true; });
  if (refused.empty()) return {};
  return {.amend = [refused](DescribeConfigsResponse& response) {
    std::ranges::copy(refused, std::back_inserter(response.results));
  }};
}

PermitFor<AlterConfigsRequest> authorize(const Access& access, AlterConfigsRequest& request,
                                         std::int16_t) {
  return permit_changes(access, request);
}
PermitFor<IncrementalAlterConfigsRequest> authorize(const Access& access,
                                                    IncrementalAlterConfigsRequest& request,
                                                    std::int16_t) {
  return permit_changes(access, request);
}

PermitFor<DescribeUserScramCredentialsRequest> authorize(
    const Access& access, DescribeUserScramCredentialsRequest& request, std::int16_t) {
  // Stored keys go only to those who could also fetch the metadata log, which has them.
  if (!request.unknown_tags.empty() && !access.might_on_cluster(AclOperation::cluster_action))
    request.unknown_tags = {};
  if (access.may_on_cluster(on_cluster<DescribeUserScramCredentialsRequest>)) return {};
  auto refused = refuse_whole<DescribeUserScramCredentialsRequest>(cluster_denied);
  if (!request.users) return refused;
  for (const auto& user : *request.users) {
    auto& result = required(refused.rejection).results.emplace_back();
    result.user = user.name;
    result.error_code = cluster_denied;
  }
  return refused;
}

PermitFor<DescribeClientQuotasRequest> authorize(const Access& access, DescribeClientQuotasRequest&,
                                                 std::int16_t) {
  auto permitted = need_on_cluster<DescribeClientQuotasRequest>(access);
  if (permitted.rejection) permitted.rejection->entries.reset();
  return permitted;
}

PermitFor<ElectLeadersRequest> authorize(const Access& access, ElectLeadersRequest& request,
                                         std::int16_t) {
  if (access.may_on_cluster(on_cluster<ElectLeadersRequest>)) return {};
  return {.rejection = error_response(request, cluster_denied, "")};
}

}  // namespace cairn::broker
