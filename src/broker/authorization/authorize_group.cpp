// SPDX-License-Identifier: Apache-2.0
// Authorizes group members (READ on the group) and transactional producers (WRITE on their ID).
#include <set>

#include "permits.hpp"

namespace cairn::broker {

using namespace protocol;

namespace {

constexpr auto group_denied = ErrorCode::group_authorization_failed;
constexpr auto id_denied = ErrorCode::transactional_id_authorization_failed;

template <class Request>
bool may_use_group(const Access& access, const std::string& group) {
  return access.may(on_group<Request>, AclResource::group, group);
}

template <class Request>
bool may_use_id(const Access& access, const std::string& id) {
  return access.may(on_transactional_id<Request>, AclResource::transactional_id, id);
}

constexpr auto without_offset = [](auto& response) { response.committed_offset = -1; };

/// Requires an operation on the group, for APIs with a single top-level error code.
template <class Request>
PermitFor<Request> need_group(const Access& access, const Request& request) {
  if (may_use_group<Request>(access, request.group_id)) return {};
  typename Request::Response response;
  response.error_code = group_denied;
  return {.rejection = std::move(response)};
}

template <class Request>
PermitFor<Request> refuse_all_commits(const Request& request, ErrorCode code) {
  typename Request::Response response;
  refuse_partitions(response.topics, request.topics, code);
  return {.rejection = std::move(response)};
}

template <class Request>
PermitFor<Request> permit_commits(const Access& access, Request& request) {
  using Topic = typename decltype(request.topics)::value_type;
  if (!may_use_group<Request>(access, request.group_id)) {
    return refuse_all_commits(request, group_denied);
  }
  const auto denied = take_out(request.topics, [&](const Topic& topic) {
    return may_on_topic(access, on_topic<Request>, topic, &Topic::name);
  });
  if (denied.empty()) return {};
  return {.amend = [denied](typename Request::Response& response) {
    refuse_partitions(response.topics, denied, topic_denied);
  }};
}

/// Authorizes the topics of one group's offsets. A named topic that the caller may not describe
/// gets an error. If all topics are requested, such topics are omitted.
template <class Topic, class Result>
std::function<void(std::vector<Result>&)> permit_offsets(
    const Access& access, std::optional<std::vector<Topic>>& topics) {
  if (!topics) {
    return [access](std::vector<Result>& results) {
      std::erase_if(results, [&](const Result& result) {
        std::string_view name = result.name;
        if constexpr (requires { result.topic_id; }) {
          if (!result.topic_id.is_zero()) name = access.name_of(result.topic_id);
        }
        return !access.might(on_topic<OffsetFetchRequest>, AclResource::topic, name);
      });
    };
  }
  const auto denied = take_out(*topics, [&](const Topic& topic) {
    return may_on_topic(access, on_topic<OffsetFetchRequest>, topic, &Topic::name);
  });
  if (denied.empty()) return {};
  return [denied](std::vector<Result>& results) {
    refuse_partitions(results, denied, topic_denied, without_offset);
  };
}

}  // namespace

PermitFor<FindCoordinatorRequest> authorize(const Access& access, FindCoordinatorRequest& request,
                                            std::int16_t version) {
  constexpr std::int8_t of_transactions = 1, of_share_partitions = 2;
  constexpr std::int16_t first_with_several = 4;
  const bool of_group = request.key_type != of_transactions;
  const bool for_brokers = request.key_type == of_share_partitions;
  const ErrorCode code = for_brokers ? cluster_denied : of_group ? group_denied : id_denied;
  const auto may_see = [&](const std::string& key) {
    if (for_brokers) return access.may_on_cluster(AclOperation::cluster_action);
    return of_group ? may_use_group<FindCoordinatorRequest>(access, key)
                    : may_use_id<FindCoordinatorRequest>(access, key);
  };
  FindCoordinatorResponse response;
  if (version < first_with_several) {
    if (may_see(request.key)) return {};
    response.error_code = code;
    response.node_id = response.port = -1;
    return {.rejection = std::move(response)};
  }
  const auto denied = take_out(request.coordinator_keys, may_see);
  if (denied.empty()) return {};
  return {.amend = [denied, code](FindCoordinatorResponse& result) {
    for (const std::string& key : denied) {
      auto& coordinator = result.coordinators.emplace_back();
      coordinator.key = key;
      coordinator.error_code = code;
      coordinator.node_id = coordinator.port = -1;
    }
  }};
}

PermitFor<JoinGroupRequest> authorize(const Access& access, JoinGroupRequest& request,
                                      std::int16_t) {
  return need_group(access, request);
}
PermitFor<SyncGroupRequest> authorize(const Access& access, SyncGroupRequest& request,
                                      std::int16_t) {
  return need_group(access, request);
}
PermitFor<HeartbeatRequest> authorize(const Access& access, HeartbeatRequest& request,
                                      std::int16_t) {
  return need_group(access, request);
}
PermitFor<LeaveGroupRequest> authorize(const Access& access, LeaveGroupRequest& request,
                                       std::int16_t) {
  return need_group(access, request);
}

PermitFor<OffsetCommitRequest> authorize(const Access& access, OffsetCommitRequest& request,
                                         std::int16_t) {
  return permit_commits(access, request);
}

PermitFor<OffsetFetchRequest> authorize(const Access& access, OffsetFetchRequest& request,
                                        std::int16_t version) {
  using OldTopic = OffsetFetchRequest::OffsetFetchRequestTopic;
  using Topic = OffsetFetchRequest::OffsetFetchRequestTopics;
  using Group = OffsetFetchRequest::OffsetFetchRequestGroup;
  constexpr std::int16_t first_with_groups = 8;
  if (version < first_with_groups) {
    if (!may_use_group<OffsetFetchRequest>(access, request.group_id)) {
      OffsetFetchResponse response;
      response.error_code = group_denied;
      refuse_partitions(response.topics, request.topics.value_or(std::vector<OldTopic>()),
                        group_denied, without_offset);
      return {.rejection = std::move(response)};
    }
    const auto amend = permit_offsets<OldTopic, OffsetFetchResponse::OffsetFetchResponseTopic>(
        access, request.topics);
    if (!amend) return {};
    return {.amend = [amend](OffsetFetchResponse& response) { amend(response.topics); }};
  }
  const auto denied = take_out(request.groups, [&](const Group& group) {
    return may_use_group<OffsetFetchRequest>(access, group.group_id);
  });
  using Result = OffsetFetchResponse::OffsetFetchResponseTopics;
  // A request may name a group twice.
  std::multimap<std::string, std::function<void(std::vector<Result>&)>> amends;
  for (Group& group : request.groups) {
    if (auto amend = permit_offsets<Topic, Result>(access, group.topics)) {
      amends.emplace(group.group_id, std::move(amend));
    }
  }
  if (denied.empty() && amends.empty()) return {};
  return {.amend = [denied, amends](OffsetFetchResponse& response) {
    for (auto& group : response.groups) {
      if (group.error_code != ErrorCode::none) continue;
      const auto [first, last] = amends.equal_range(group.group_id);
      for (auto amend = first; amend != last; ++amend) amend->second(group.topics);
    }
    for (const Group& group : denied) {
      auto& result = response.groups.emplace_back();
      result.group_id = group.group_id;
      result.error_code = group_denied;
    }
  }};
}

PermitFor<OffsetDeleteRequest> authorize(const Access& access, OffsetDeleteRequest& request,
                                         std::int16_t) {
  using Topic = OffsetDeleteRequest::OffsetDeleteRequestTopic;
  if (!may_use_group<OffsetDeleteRequest>(access, request.group_id)) {
    OffsetDeleteResponse response;
    response.error_code = group_denied;
    return {.rejection = std::move(response)};
  }
  const auto denied = take_out(request.topics, [&](const Topic& topic) {
    return may_on_topic(access, on_topic<OffsetDeleteRequest>, topic, &Topic::name);
  });
  if (denied.empty()) return {};
  return {.amend = [denied](OffsetDeleteResponse& response) {
    refuse_partitions(response.topics, denied, topic_denied);
  }};
}

PermitFor<DescribeGroupsRequest> authorize(const Access& access, DescribeGroupsRequest& request,
                                           std::int16_t) {
  const auto denied = take_out(request.groups, [&](const std::string& group) {
    return may_use_group<DescribeGroupsRequest>(access, group);
  });
  const bool shows_operations = request.include_authorized_operations;
  return {.amend = [access, denied, shows_operations](DescribeGroupsResponse& response) {
    for (auto& group : response.groups) {
      if (!shows_operations || group.error_code != ErrorCode::none) continue;
      group.authorized_operations = access.operations(AclResource::group, group.group_id);
    }
    for (const std::string& group : denied) {
      auto& result = response.groups.emplace_back();
      result.group_id = group;
      result.error_code = group_denied;
    }
  }};
}

PermitFor<ListGroupsRequest> authorize(const Access& access, ListGroupsRequest&, std::int16_t) {
  if (access.might_on_cluster(AclOperation::describe)) return {};
  return {.amend = [access](ListGroupsResponse& response) {
    std::erase_if(response.groups, [&](const auto& group) {
      return !access.might(on_group<ListGroupsRequest>, AclResource::group, group.group_id);
    });
  }};
}

PermitFor<DeleteGroupsRequest> authorize(const Access& access, DeleteGroupsRequest& request,
                                         std::int16_t) {
  const auto denied = take_out(request.groups_names, [&](const std::string& group) {
    return may_use_group<DeleteGroupsRequest>(access, group);
  });
  if (denied.empty()) return {};
  return {.amend = [denied](DeleteGroupsResponse& response) {
    for (const std::string& group : denied) {
      auto& result = response.results.emplace_back();
      result.group_id = group;
      result.error_code = group_denied;
    }
  }};
}

/// Brokers send this request for producers that the partition leader has already authorized. A
/// client's topics are either all added or all rejected.
PermitFor<AddPartitionsToTxnRequest> authorize(const Access& access,
                                               AddPartitionsToTxnRequest& request,
                                               std::int16_t version) {
  constexpr std::int16_t first_broker_version = 4;
  if (version >= first_broker_version) {
    return need_on_cluster<AddPartitionsToTxnRequest>(access);
  }
  const bool owns_id =
      may_use_id<AddPartitionsToTxnRequest>(access, request.v3_and_below_transactional_id);
  std::set<std::string> denied;
  for (const auto& topic : request.v3_and_below_topics) {
    if (!owns_id ||
        !access.may(on_topic<AddPartitionsToTxnRequest>, AclResource::topic, topic.name)) {
      denied.insert(topic.name);
    }
  }
  if (owns_id && denied.empty()) return {};
  AddPartitionsToTxnResponse response;
  for (const auto& topic : request.v3_and_below_topics) {
    auto& result = response.results_by_topic_v3_and_below.emplace_back();
    result.name = topic.name;
    for (const std::int32_t partition : topic.partitions) {
      auto& outcome = result.results_by_partition.emplace_back();
      outcome.partition_index = partition;
      outcome.partition_error_code = !owns_id ? id_denied
                                     : denied.contains(topic.name)
                                         ? topic_denied
                                         : ErrorCode::operation_not_attempted;
    }
  }
  return {.rejection = std::move(response)};
}

PermitFor<AddOffsetsToTxnRequest> authorize(const Access& access, AddOffsetsToTxnRequest& request,
                                            std::int16_t) {
  AddOffsetsToTxnResponse response;
  if (!may_use_id<AddOffsetsToTxnRequest>(access, request.transactional_id)) {
    response.error_code = id_denied;
  } else if (!may_use_group<AddOffsetsToTxnRequest>(access, request.group_id)) {
    response.error_code = group_denied;
  } else {
    return {};
  }
  return {.rejection = std::move(response)};
}

PermitFor<EndTxnRequest> authorize(const Access& access, EndTxnRequest& request, std::int16_t) {
  if (may_use_id<EndTxnRequest>(access, request.transactional_id)) {
    return {};
  }
  EndTxnResponse response;
  response.error_code = id_denied;
  return {.rejection = std::move(response)};
}

/// ALTER lets administrators end hanging transactions.
PermitFor<WriteTxnMarkersRequest> authorize(const Access& access, WriteTxnMarkersRequest& request,
                                            std::int16_t) {
  if (access.might_on_cluster(AclOperation::alter)) return {};
  if (access.may_on_cluster(on_cluster<WriteTxnMarkersRequest>)) return {};
  WriteTxnMarkersResponse response;
  for (const auto& marker : request.markers) {
    auto& result = response.markers.emplace_back();
    result.producer_id = marker.producer_id;
    refuse_partitions(result.topics, marker.topics, cluster_denied);
  }
  return {.rejection = std::move(response)};
}

PermitFor<TxnOffsetCommitRequest> authorize(const Access& access, TxnOffsetCommitRequest& request,
                                            std::int16_t) {
  if (!may_use_id<TxnOffsetCommitRequest>(access, request.transactional_id)) {
    return refuse_all_commits(request, id_denied);
  }
  return permit_commits(access, request);
}

PermitFor<DescribeTransactionsRequest> authorize(const Access& access,
                                                 DescribeTransactionsRequest& request,
                                                 std::int16_t) {
  const auto denied = take_out(request.transactional_ids, [&](const std::string& id) {
    return may_use_id<DescribeTransactionsRequest>(access, id);
  });
  return {.amend = [access, denied](DescribeTransactionsResponse& response) {
    for (auto& state : response.transaction_states) {
      std::erase_if(state.topics, [&](const auto& topic) {
        return !access.might(AclOperation::describe, AclResource::topic, topic.topic);
      });
    }
    for (const std::string& id : denied) {
      auto& state = response.transaction_states.emplace_back();
      state.transactional_id = id;
      state.error_code = id_denied;
    }
  }};
}

PermitFor<ListTransactionsRequest> authorize(const Access& access, ListTransactionsRequest& request,
                                             std::int16_t) {
  if (has_backup_tag(request.unknown_tags) && !access.may_on_cluster(AclOperation::cluster_action))
    return {.rejection = ListTransactionsResponse{.error_code = cluster_denied}};
  return {.amend = [access](ListTransactionsResponse& response) {
    std::erase_if(response.transaction_states, [&](const auto& state) {
      return !access.might(on_transactional_id<ListTransactionsRequest>,
                           AclResource::transactional_id, state.transactional_id);
    });
  }};
}

}  // namespace cairn::broker
