// SPDX-License-Identifier: Apache-2.0
// Authorizes the data APIs: WRITE and READ on topics, and DESCRIBE for their offsets.
#include <cairn/partition/repairs.hpp>
#include <cairn/record/batch.hpp>

#include "permits.hpp"

namespace cairn::broker {

using namespace protocol;

namespace {

template <class Topic, class Name>
std::vector<Topic> take_out_topics(const Access& access, AclOperation operation,
                                   std::vector<Topic>& topics, Name name) {
  return take_out(topics,
                  [&](const Topic& topic) { return may_on_topic(access, operation, topic, name); });
}

/// From version 13, Produce and Fetch name topics by ID, and the zero ID is an unknown one.
template <class Topic, class Name>
std::vector<Topic> take_out_topics(const Access& access, AclOperation operation,
                                   std::vector<Topic>& topics, Name name, std::int16_t version) {
  constexpr std::int16_t first_by_id = 13;
  return take_out(topics, [&](const Topic& topic) {
    return (version >= first_by_id && topic.topic_id.is_zero()) ||
           may_on_topic(access, operation, topic, name);
  });
}

bool has_transaction(const ProduceRequest& request) {
  const auto is_transactional = [](const auto& partition) {
    if (!partition.records) return false;
    BytesView rest = partition.records->view();
    while (const auto batch = record::BatchView::parse(rest)) {  // check every batch
      if (batch->is_transactional()) return true;
      rest = rest.subspan(batch->size());
    }
    return false;
  };
  return std::ranges::any_of(request.topic_data, [&](const auto& topic) {
    return std::ranges::any_of(topic.partition_data, is_transactional);
  });
}

std::vector<ProduceResponse::TopicProduceResponse> refuse_records(
    const std::vector<ProduceRequest::TopicProduceData>& topics, ErrorCode code) {
  std::vector<ProduceResponse::TopicProduceResponse> refused;
  for (const auto& topic : topics) {
    auto& result = refused.emplace_back();
    result.name = topic.name;
    result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partition_data) {
      auto& outcome = result.partition_responses.emplace_back();
      outcome.index = partition.index;
      outcome.error_code = code;
      outcome.base_offset = -1;
      outcome.log_append_time_ms = -1;
      outcome.log_start_offset = -1;
    }
  }
  return refused;
}

template <class Element>
void add_to(std::vector<Element>& all, std::vector<Element> more) {
  std::ranges::move(more, std::back_inserter(all));
}

std::vector<FetchResponse::FetchableTopicResponse> refuse_fetches(
    const std::vector<FetchRequest::FetchTopic>& topics, ErrorCode code) {
  std::vector<FetchResponse::FetchableTopicResponse> refused;
  for (const auto& topic : topics) {
    auto& result = refused.emplace_back();
    result.topic = topic.topic;
    result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto& outcome = result.partitions.emplace_back();
      outcome.partition_index = partition.partition;
      outcome.error_code = code;
      outcome.high_watermark = outcome.last_stable_offset = outcome.log_start_offset = -1;
      outcome.preferred_read_replica = -1;
      outcome.records.emplace();
    }
  }
  return refused;
}

}  // namespace

PermitFor<ProduceRequest> authorize(const Access& access, ProduceRequest& request,
                                    std::int16_t version) {
  if (has_backup_tag(request.unknown_tags) &&
      !access.may_on_cluster(AclOperation::cluster_action)) {
    ProduceResponse response;
    response.responses = refuse_records(request.topic_data, cluster_denied);
    return {.rejection = std::move(response)};
  }
  const std::string id = request.transactional_id.value_or("");
  if (has_transaction(request) &&
      !access.may(on_transactional_id<ProduceRequest>, AclResource::transactional_id, id)) {
    ProduceResponse response;
    response.responses =
        refuse_records(request.topic_data, ErrorCode::transactional_id_authorization_failed);
    return {.rejection = std::move(response)};
  }
  const auto denied = take_out_topics(access, on_topic<ProduceRequest>, request.topic_data,
                                      &ProduceRequest::TopicProduceData::name, version);
  if (denied.empty()) return {};
  return {.amend = [refused = refuse_records(denied, topic_denied)](ProduceResponse& response) {
    add_to(response.responses, refused);
  }};
}

/// A fetch session cannot store a denial, so an incremental fetch with a denied topic is rejected
/// as an unknown session. The client then sends a full fetch and gets no session. FetchPermission
/// handles a change of the ACLs.
PermitFor<FetchRequest> authorize(const Access& access, FetchRequest& request,
                                  std::int16_t version) {
  const bool is_follower = request.replica_id >= 0 || request.replica_state.replica_id >= 0;
  if (is_follower || access.caller().on_controller_listener) {
    if (access.may_on_cluster(on_cluster<FetchRequest>)) return {};
    FetchResponse response;
    if (access.caller().on_controller_listener) {
      response.error_code = cluster_denied;
    } else {
      response.responses = refuse_fetches(request.topics, topic_denied);
    }
    return {.rejection = std::move(response)};
  }
  // A broker that repairs its replica has ClusterAction, but may lack Read on the topic.
  constexpr std::int32_t debugging = partition::debugging_replica_id;
  const bool compares_replicas =
      request.replica_id == debugging || request.replica_state.replica_id == debugging;
  if (compares_replicas && access.might_on_cluster(AclOperation::cluster_action)) return {};
  constexpr std::int32_t without_session = -1;
  const bool goes_on = request.session_id != 0 && request.session_epoch > 0;
  const auto denied = take_out_topics(access, on_topic<FetchRequest>, request.topics,
                                      &FetchRequest::FetchTopic::topic, version);
  if (denied.empty()) return {};
  if (goes_on) {
    FetchResponse response;
    response.error_code = ErrorCode::fetch_session_id_not_found;
    return {.rejection = std::move(response)};
  }
  request.session_id = 0;
  request.session_epoch = without_session;
  return {.amend = [refused = refuse_fetches(denied, topic_denied)](FetchResponse& response) {
    add_to(response.responses, refused);
  }};
}

PermitFor<ListOffsetsRequest> authorize(const Access& access, ListOffsetsRequest& request,
                                        std::int16_t) {
  const auto denied = take_out_topics(access, on_topic<ListOffsetsRequest>, request.topics,
                                      &ListOffsetsRequest::ListOffsetsTopic::name);
  if (denied.empty()) return {};
  return {.amend = [denied](ListOffsetsResponse& response) {
    refuse_partitions(response.topics, denied, topic_denied,
                      [](auto& result) { result.timestamp = result.offset = -1; });
  }};
}

PermitFor<OffsetForLeaderEpochRequest> authorize(const Access& access,
                                                 OffsetForLeaderEpochRequest& request,
                                                 std::int16_t) {
  if (access.might_on_cluster(AclOperation::cluster_action)) return {};
  const auto denied = take_out_topics(access, on_topic<OffsetForLeaderEpochRequest>, request.topics,
                                      &OffsetForLeaderEpochRequest::OffsetForLeaderTopic::topic);
  if (denied.empty()) return {};
  return {.amend = [denied](OffsetForLeaderEpochResponse& response) {
    for (const auto& topic : denied) {
      auto& result = response.topics.emplace_back();
      result.topic = topic.topic;
      for (const auto& partition : topic.partitions) {
        auto& outcome = result.partitions.emplace_back();
        outcome.partition = partition.partition;
        outcome.error_code = topic_denied;
      }
    }
  }};
}

PermitFor<DeleteRecordsRequest> authorize(const Access& access, DeleteRecordsRequest& request,
                                          std::int16_t) {
  const auto denied = take_out_topics(access, on_topic<DeleteRecordsRequest>, request.topics,
                                      &DeleteRecordsRequest::DeleteRecordsTopic::name);
  if (denied.empty()) return {};
  return {.amend = [denied](DeleteRecordsResponse& response) {
    refuse_partitions(response.topics, denied, topic_denied,
                      [](auto& result) { result.low_watermark = -1; });
  }};
}

PermitFor<DescribeProducersRequest> authorize(const Access& access,
                                              DescribeProducersRequest& request, std::int16_t) {
  const auto denied = take_out_topics(access, on_topic<DescribeProducersRequest>, request.topics,
                                      &DescribeProducersRequest::TopicRequest::name);
  if (denied.empty()) return {};
  return {.amend = [denied](DescribeProducersResponse& response) {
    refuse_partitions(response.topics, denied, topic_denied);
  }};
}

PermitFor<InitProducerIdRequest> authorize(const Access& access, InitProducerIdRequest& request,
                                           std::int16_t) {
  const auto refuse = [](ErrorCode code) {
    InitProducerIdResponse response;
    response.error_code = code;
    response.producer_id = response.producer_epoch = -1;
    return PermitFor<InitProducerIdRequest>{.rejection = std::move(response)};
  };
  if (!request.transactional_id) {
    const bool allowed = access.might_on_cluster(on_cluster<InitProducerIdRequest>) ||
                         access.may_write_any_topic() ||
                         // Repeats the first check, to log the denial.
                         access.may_on_cluster(on_cluster<InitProducerIdRequest>);
    if (allowed) return {};
    return refuse(cluster_denied);
  }
  const std::string& id = *request.transactional_id;
  const bool allowed =
      access.may(on_transactional_id<InitProducerIdRequest>, AclResource::transactional_id, id) &&
      (!request.enable2_pc ||
       access.may(AclOperation::two_phase_commit, AclResource::transactional_id, id));
  if (allowed) return {};
  return refuse(ErrorCode::transactional_id_authorization_failed);
}

PermitFor<AlterReplicaLogDirsRequest> authorize(const Access& access,
                                                AlterReplicaLogDirsRequest& request, std::int16_t) {
  if (access.may_on_cluster(on_cluster<AlterReplicaLogDirsRequest>)) return {};
  AlterReplicaLogDirsResponse response;
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      auto& result = response.results.emplace_back();
      result.topic_name = topic.name;
      for (const std::int32_t partition : topic.partitions) {
        auto& outcome = result.partitions.emplace_back();
        outcome.partition_index = partition;
        outcome.error_code = cluster_denied;
      }
    }
  }
  return {.rejection = std::move(response)};
}

}  // namespace cairn::broker
