// SPDX-License-Identifier: Apache-2.0
#include "split.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <tuple>

namespace cairn::broker {

using namespace protocol;

namespace {

/// Returns the part for `shard`. On first use it is created as a copy of `frame`.
template <class Request>
Part<Request>& part_of(Parts<Request>& parts, int shard, const Request& frame) {
  const auto found = std::ranges::find(parts, shard, &Part<Request>::shard);
  if (found != parts.end()) return *found;
  return parts.emplace_back(Part<Request>{.shard = shard, .request = frame});
}

/// A request that names nothing is handled on the connection's shard.
template <class Request>
Parts<Request> or_whole(Parts<Request> parts, Request frame, const ShardOwners& owners) {
  if (parts.empty()) parts.push_back({owners.here(), std::move(frame)});
  return parts;
}

template <class Request>
Parts<Request> whole(Request request, int shard) {
  Parts<Request> parts;
  parts.push_back({shard, std::move(request)});
  return parts;
}

template <class Request>
Parts<Request> with_order(Parts<Request> parts, RequestOrder order) {
  parts.front().order = std::move(order);
  return parts;
}

/// The shard that owns every partition in `topics`, if there is one.
template <class Topic, class Partition, class Owner>
std::optional<int> only_owner(const std::vector<Topic>& topics,
                              std::vector<Partition> Topic::* partitions, Owner& owner) {
  std::optional<int> only;
  for (const Topic& topic : topics) {
    if ((topic.*partitions).empty()) return std::nullopt;
    for (const Partition& one : topic.*partitions) {
      const int shard = owner(topic, one);
      if (only && *only != shard) return std::nullopt;
      only = shard;
    }
  }
  return only;
}

/// Splits a request by partition. `owner(topic, partition)` returns the partition's shard.
template <class Request, class Topic, class Partition, class Owner>
Parts<Request> split_by_partition(Request request, std::vector<Topic> Request::* topics,
                                  std::vector<Partition> Topic::* partitions,
                                  const ShardOwners& owners, Owner owner) {
  if (const auto only = only_owner(request.*topics, partitions, owner)) {
    return whole(std::move(request), *only);
  }
  RequestOrder order = order_of(request.*topics, partitions);
  std::vector<Topic> all = std::exchange(request.*topics, {});
  Parts<Request> parts;
  for (std::size_t i = 0; i < all.size(); ++i) {
    std::vector<Partition> requested = std::exchange(all[i].*partitions, {});
    if (requested.empty()) {
      (part_of(parts, owners.here(), request).request.*topics).push_back(std::move(all[i]));
    }
    for (Partition& one : requested) {
      Part<Request>& part = part_of(parts, owner(all[i], one), request);
      std::vector<Topic>& to = part.request.*topics;
      if (std::exchange(part.latest, i) != i) to.push_back(all[i]);
      (to.back().*partitions).push_back(std::move(one));
    }
  }
  return with_order(or_whole(std::move(parts), std::move(request), owners), std::move(order));
}

/// Splits a request by a list. `split_one(element)` returns the parts of one element.
template <class Request, class Element, class SplitOne>
Parts<Request> split_by_element(Request request, std::vector<Element> Request::* list,
                                const ShardOwners& owners, SplitOne split_one) {
  std::vector<Element> all = std::exchange(request.*list, {});
  Parts<Request> parts;
  for (Element& element : all) {
    for (Part<Element>& one : split_one(std::move(element))) {
      (part_of(parts, one.shard, request).request.*list).push_back(std::move(one.request));
    }
  }
  return or_whole(std::move(parts), std::move(request), owners);
}

/// A list whose elements belong to one shard each.
template <class Request, class Element, class Owner>
Parts<Request> split_by_key(Request request, std::vector<Element> Request::* list,
                            const ShardOwners& owners, Owner owner) {
  RequestOrder order = order_of(request.*list);
  auto parts = split_by_element(std::move(request), list, owners, [owner](Element element) {
    Parts<Element> whole;
    const int shard = owner(element);
    whole.push_back({shard, std::move(element)});
    return whole;
  });
  return with_order(std::move(parts), std::move(order));
}

/// One part per shard. The connection's shard is first, so its response supplies the common fields.
template <class Request>
Parts<Request> to_all(const Request& request, const ShardOwners& owners) {
  Parts<Request> parts;
  for (int i = 0; i < owners.count(); ++i) {
    parts.push_back({(owners.here() + i) % owners.count(), request});
  }
  return parts;
}

template <class Element>
void take(std::vector<Element>& to, std::vector<Element>& from) {
  std::ranges::move(from, std::back_inserter(to));
}

/// Merges to one entry per topic, because clients rely on that. `key` identifies a topic.
template <class Topic, class Partition, class Key>
void merge_topics(std::vector<Topic>& to, std::vector<Topic>& from,
                  std::vector<Partition> Topic::* partitions, Key key) {
  take(to, from);
  std::ranges::sort(to, {}, key);
  std::size_t last = 0;
  for (std::size_t i = 1; i < to.size(); ++i) {
    if (std::invoke(key, to[i]) == std::invoke(key, to[last])) {
      take(to[last].*partitions, to[i].*partitions);
    } else if (++last != i) {
      to[last] = std::move(to[i]);
    }
  }
  if (!to.empty()) to.erase(to.begin() + static_cast<std::ptrdiff_t>(last) + 1, to.end());
}

constexpr auto name_and_id = [](const auto& topic) { return std::tie(topic.name, topic.topic_id); };

void keep_error(ErrorCode& to, ErrorCode from) {
  if (to == ErrorCode::none) to = from;
}

/// Versions that identify topics by ID leave the names empty, and vice versa.
template <class Topic>
int owner_of(const ShardOwners& owners, const Topic& topic, const std::string& name,
             std::int32_t partition) {
  const PartitionIndex index(partition);
  return topic.topic_id.is_zero() ? owners.of(name, index) : owners.of(topic.topic_id, index);
}

template <class Endpoint>
void merge_endpoints(std::vector<Endpoint>& to, std::vector<Endpoint>& from) {
  for (Endpoint& one : from) {
    const auto same = [&one](const Endpoint& other) { return other.node_id == one.node_id; };
    if (std::ranges::none_of(to, same)) to.push_back(std::move(one));
  }
}

}  // namespace

// ---- partitions ----

Parts<ProduceRequest> split(ProduceRequest request, const ShardOwners& owners) {
  using Topic = ProduceRequest::TopicProduceData;
  return split_by_partition(std::move(request), &ProduceRequest::topic_data, &Topic::partition_data,
                            owners, [&](const Topic& topic, const auto& partition) {
                              return owner_of(owners, topic, topic.name, partition.index);
                            });
}

void merge(ProduceResponse& to, ProduceResponse from) {
  using Topic = ProduceResponse::TopicProduceResponse;
  merge_topics(to.responses, from.responses, &Topic::partition_responses, name_and_id);
  merge_endpoints(to.node_endpoints, from.node_endpoints);
}

Parts<ListOffsetsRequest> split(ListOffsetsRequest request, const ShardOwners& owners) {
  using Topic = ListOffsetsRequest::ListOffsetsTopic;
  return split_by_partition(std::move(request), &ListOffsetsRequest::topics, &Topic::partitions,
                            owners, [&](const Topic& topic, const auto& partition) {
                              return owners.of(topic.name,
                                               PartitionIndex(partition.partition_index));
                            });
}

void merge(ListOffsetsResponse& to, ListOffsetsResponse from) {
  using Topic = ListOffsetsResponse::ListOffsetsTopicResponse;
  merge_topics(to.topics, from.topics, &Topic::partitions, &Topic::name);
}

Parts<OffsetForLeaderEpochRequest> split(OffsetForLeaderEpochRequest request,
                                         const ShardOwners& owners) {
  using Topic = OffsetForLeaderEpochRequest::OffsetForLeaderTopic;
  return split_by_partition(std::move(request), &OffsetForLeaderEpochRequest::topics,
                            &Topic::partitions, owners,
                            [&](const Topic& topic, const auto& partition) {
                              return owners.of(topic.topic, PartitionIndex(partition.partition));
                            });
}

void merge(OffsetForLeaderEpochResponse& to, OffsetForLeaderEpochResponse from) {
  using Topic = OffsetForLeaderEpochResponse::OffsetForLeaderTopicResult;
  merge_topics(to.topics, from.topics, &Topic::partitions, &Topic::topic);
}

Parts<DeleteRecordsRequest> split(DeleteRecordsRequest request, const ShardOwners& owners) {
  using Topic = DeleteRecordsRequest::DeleteRecordsTopic;
  return split_by_partition(std::move(request), &DeleteRecordsRequest::topics, &Topic::partitions,
                            owners, [&](const Topic& topic, const auto& partition) {
                              return owners.of(topic.name,
                                               PartitionIndex(partition.partition_index));
                            });
}

void merge(DeleteRecordsResponse& to, DeleteRecordsResponse from) {
  using Topic = DeleteRecordsResponse::DeleteRecordsTopicResult;
  merge_topics(to.topics, from.topics, &Topic::partitions, &Topic::name);
}

Parts<DescribeProducersRequest> split(DescribeProducersRequest request, const ShardOwners& owners) {
  using Topic = DescribeProducersRequest::TopicRequest;
  return split_by_partition(std::move(request), &DescribeProducersRequest::topics,
                            &Topic::partition_indexes, owners,
                            [&](const Topic& topic, std::int32_t partition) {
                              return owners.of(topic.name, PartitionIndex(partition));
                            });
}

void merge(DescribeProducersResponse& to, DescribeProducersResponse from) {
  using Topic = DescribeProducersResponse::TopicResponse;
  merge_topics(to.topics, from.topics, &Topic::partitions, &Topic::name);
}

Parts<AlterReplicaLogDirsRequest> split(AlterReplicaLogDirsRequest request,
                                        const ShardOwners& owners) {
  using Directory = AlterReplicaLogDirsRequest::AlterReplicaLogDir;
  using Topic = AlterReplicaLogDirsRequest::AlterReplicaLogDirTopic;
  const auto split_one = [&](Directory directory) {
    return split_by_partition(std::move(directory), &Directory::topics, &Topic::partitions, owners,
                              [&](const Topic& topic, std::int32_t partition) {
                                return owners.of(topic.name, PartitionIndex(partition));
                              });
  };
  RequestOrder order;  // the response has one entry per topic, whatever its directories
  std::map<OrderEntry::Key, std::size_t> places;
  for (const Directory& directory : request.dirs) {
    for (OrderEntry& topic : order_of(directory.topics, &Topic::partitions)) {
      const auto [place, is_new] = places.emplace(topic.key, order.size());
      if (is_new) order.push_back({topic.key});
      take(order[place->second].children, topic.children);
    }
  }
  return with_order(
      split_by_element(std::move(request), &AlterReplicaLogDirsRequest::dirs, owners, split_one),
      std::move(order));
}

void merge(AlterReplicaLogDirsResponse& to, AlterReplicaLogDirsResponse from) {
  using Topic = AlterReplicaLogDirsResponse::AlterReplicaLogDirTopicResult;
  merge_topics(to.results, from.results, &Topic::partitions, &Topic::topic_name);
}

/// Goes whole to the owner of its first partition: MarkerWriter passes the others on, and a merge
/// could not tell two markers of one producer apart.
Parts<WriteTxnMarkersRequest> split(WriteTxnMarkersRequest request, const ShardOwners& owners) {
  int owner = owners.here();
  if (!request.markers.empty() && !request.markers.front().topics.empty()) {
    const auto& topic = request.markers.front().topics.front();
    if (!topic.partition_indexes.empty()) {
      owner = owners.of(topic.name, PartitionIndex(topic.partition_indexes.front()));
    }
  }
  return whole(std::move(request), owner);
}

// ---- several groups or transactional ids ----

Parts<OffsetFetchRequest> split(OffsetFetchRequest request, const ShardOwners& owners) {
  if (request.groups.empty()) {  // old versions name a single group
    const int owner = owners.of_group(request.group_id);
    return whole(std::move(request), owner);
  }
  return split_by_key(std::move(request), &OffsetFetchRequest::groups, owners,
                      [&](const auto& group) { return owners.of_group(group.group_id); });
}

void merge(OffsetFetchResponse& to, OffsetFetchResponse from) { take(to.groups, from.groups); }

Parts<DescribeGroupsRequest> split(DescribeGroupsRequest request, const ShardOwners& owners) {
  return split_by_key(std::move(request), &DescribeGroupsRequest::groups, owners,
                      [&](const std::string& group) { return owners.of_group(group); });
}

void merge(DescribeGroupsResponse& to, DescribeGroupsResponse from) {
  take(to.groups, from.groups);
}

Parts<ConsumerGroupDescribeRequest> split(ConsumerGroupDescribeRequest request,
                                          const ShardOwners& owners) {
  return split_by_key(std::move(request), &ConsumerGroupDescribeRequest::group_ids, owners,
                      [&](const std::string& group) { return owners.of_group(group); });
}

void merge(ConsumerGroupDescribeResponse& to, ConsumerGroupDescribeResponse from) {
  take(to.groups, from.groups);
}

Parts<ShareGroupDescribeRequest> split(ShareGroupDescribeRequest request,
                                       const ShardOwners& owners) {
  return split_by_key(std::move(request), &ShareGroupDescribeRequest::group_ids, owners,
                      [&](const std::string& group) { return owners.of_group(group); });
}

void merge(ShareGroupDescribeResponse& to, ShareGroupDescribeResponse from) {
  take(to.groups, from.groups);
}

Parts<StreamsGroupDescribeRequest> split(StreamsGroupDescribeRequest request,
                                         const ShardOwners& owners) {
  return split_by_key(std::move(request), &StreamsGroupDescribeRequest::group_ids, owners,
                      [&](const std::string& group) { return owners.of_group(group); });
}

void merge(StreamsGroupDescribeResponse& to, StreamsGroupDescribeResponse from) {
  take(to.groups, from.groups);
}

Parts<DescribeShareGroupOffsetsRequest> split(DescribeShareGroupOffsetsRequest request,
                                              const ShardOwners& owners) {
  return split_by_key(std::move(request), &DescribeShareGroupOffsetsRequest::groups, owners,
                      [&](const auto& group) { return owners.of_group(group.group_id); });
}

void merge(DescribeShareGroupOffsetsResponse& to, DescribeShareGroupOffsetsResponse from) {
  take(to.groups, from.groups);
}

Parts<DeleteGroupsRequest> split(DeleteGroupsRequest request, const ShardOwners& owners) {
  return split_by_key(std::move(request), &DeleteGroupsRequest::groups_names, owners,
                      [&](const std::string& group) { return owners.of_group(group); });
}

void merge(DeleteGroupsResponse& to, DeleteGroupsResponse from) { take(to.results, from.results); }

Parts<DescribeTransactionsRequest> split(DescribeTransactionsRequest request,
                                         const ShardOwners& owners) {
  return split_by_key(std::move(request), &DescribeTransactionsRequest::transactional_ids, owners,
                      [&](const std::string& id) { return owners.of_transaction(id); });
}

void merge(DescribeTransactionsResponse& to, DescribeTransactionsResponse from) {
  take(to.transaction_states, from.transaction_states);
}

Parts<AddPartitionsToTxnRequest> split(AddPartitionsToTxnRequest request,
                                       const ShardOwners& owners) {
  if (request.transactions.empty()) {  // a client's request names a single transaction
    const int owner = owners.of_transaction(request.v3_and_below_transactional_id);
    return whole(std::move(request), owner);
  }
  return split_by_key(
      std::move(request), &AddPartitionsToTxnRequest::transactions, owners,
      [&](const auto& transaction) { return owners.of_transaction(transaction.transactional_id); });
}

void merge(AddPartitionsToTxnResponse& to, AddPartitionsToTxnResponse from) {
  keep_error(to.error_code, from.error_code);
  take(to.results_by_transaction, from.results_by_transaction);
}

// ---- requests that go to every shard ----

Parts<ListGroupsRequest> split(ListGroupsRequest request, const ShardOwners& owners) {
  return to_all(request, owners);
}

void merge(ListGroupsResponse& to, ListGroupsResponse from) {
  keep_error(to.error_code, from.error_code);
  take(to.groups, from.groups);
}

Parts<ListTransactionsRequest> split(ListTransactionsRequest request, const ShardOwners& owners) {
  return to_all(request, owners);
}

void merge(ListTransactionsResponse& to, ListTransactionsResponse from) {
  keep_error(to.error_code, from.error_code);
  take(to.transaction_states, from.transaction_states);
}

Parts<DescribeLogDirsRequest> split(DescribeLogDirsRequest request, const ShardOwners& owners) {
  return to_all(request, owners);
}

void merge(DescribeLogDirsResponse& to, DescribeLogDirsResponse from) {
  using Topic = DescribeLogDirsResponse::DescribeLogDirsTopic;
  keep_error(to.error_code, from.error_code);
  for (auto& directory : from.results) {
    const auto same =
        std::ranges::find(to.results, directory.log_dir, [](auto& one) { return one.log_dir; });
    if (same == to.results.end()) continue;
    keep_error(same->error_code, directory.error_code);
    merge_topics(same->topics, directory.topics, &Topic::partitions, &Topic::name);
  }
}

// ---- the order of a merged response ----

void restore_order(ProduceResponse& response, const RequestOrder& order) {
  arrange(response.responses, order, &ProduceResponse::TopicProduceResponse::partition_responses);
}

void restore_order(ListOffsetsResponse& response, const RequestOrder& order) {
  arrange(response.topics, order, &ListOffsetsResponse::ListOffsetsTopicResponse::partitions);
}

void restore_order(OffsetForLeaderEpochResponse& response, const RequestOrder& order) {
  arrange(response.topics, order,
          &OffsetForLeaderEpochResponse::OffsetForLeaderTopicResult::partitions);
}

void restore_order(DeleteRecordsResponse& response, const RequestOrder& order) {
  arrange(response.topics, order, &DeleteRecordsResponse::DeleteRecordsTopicResult::partitions);
}

void restore_order(DescribeProducersResponse& response, const RequestOrder& order) {
  arrange(response.topics, order, &DescribeProducersResponse::TopicResponse::partitions);
}

void restore_order(AlterReplicaLogDirsResponse& response, const RequestOrder& order) {
  arrange(response.results, order,
          &AlterReplicaLogDirsResponse::AlterReplicaLogDirTopicResult::partitions);
}

void restore_order(OffsetFetchResponse& response, const RequestOrder& order) {
  arrange(response.groups, order);
}

void restore_order(DescribeGroupsResponse& response, const RequestOrder& order) {
  arrange(response.groups, order);
}

void restore_order(ConsumerGroupDescribeResponse& response, const RequestOrder& order) {
  arrange(response.groups, order);
}

void restore_order(ShareGroupDescribeResponse& response, const RequestOrder& order) {
  arrange(response.groups, order);
}

void restore_order(StreamsGroupDescribeResponse& response, const RequestOrder& order) {
  arrange(response.groups, order);
}

void restore_order(DescribeShareGroupOffsetsResponse& response, const RequestOrder& order) {
  arrange(response.groups, order);
}

void restore_order(DeleteGroupsResponse& response, const RequestOrder& order) {
  arrange(response.results, order);
}

void restore_order(DescribeTransactionsResponse& response, const RequestOrder& order) {
  arrange(response.transaction_states, order);
}

void restore_order(AddPartitionsToTxnResponse& response, const RequestOrder& order) {
  arrange(response.results_by_transaction, order);
}

}  // namespace cairn::broker
