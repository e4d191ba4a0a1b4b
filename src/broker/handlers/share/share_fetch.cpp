// SPDX-License-Identifier: Apache-2.0
// ShareFetch (key 78) and ShareAcknowledge (key 79), versions 1-2. 2: locks can be renewed
// (KIP-1222), and MaxRecords can be a strict limit (KIP-1206). Both advance the member's share
// session and carry acknowledgements, which are stored before anything is fetched.
#include <cairn/coordinator/group_coordinator.hpp>

#include "handlers/data/current_leader.hpp"
#include "handlers/error_fields.hpp"
#include "share.hpp"
#include "share/share_exchange.hpp"

namespace cairn::broker {
namespace {

using protocol::ShareAcknowledgeRequest, protocol::ShareAcknowledgeResponse;
using protocol::ShareFetchRequest, protocol::ShareFetchResponse;
using SessionPartitions = share::ShareSessions::Partitions;

Result<share::SessionKey> session_key_of(const Broker& broker, const auto& request) {
  constexpr std::size_t longest_member_id = 36;
  TRY(check_share_groups(broker));
  if (!request.group_id) return fail(ErrorCode::invalid_request, "GroupId is null.");
  if (!request.member_id || request.member_id->empty() ||
      request.member_id->size() > longest_member_id) {
    return fail(ErrorCode::invalid_request, "MemberId must have 1 to 36 characters.");
  }
  return share::SessionKey{*request.group_id, *request.member_id};
}

/// Appends one Acknowledgement for each run of equal types. `highest` is the last type allowed.
Result<> append_acknowledgements(std::vector<share::Acknowledgement>& runs, const auto& batch,
                                 share::AcknowledgeType highest) {
  const auto& types = batch.acknowledge_types;
  const Offset first(batch.first_offset), last(batch.last_offset);
  const bool is_in_order = first <= last &&
                           first >= (runs.empty() ? no_offset : runs.back().last) &&
                           last < Offset(std::numeric_limits<std::int64_t>::max());
  const auto is_known = [highest](std::int8_t type) {
    return type >= 0 && share::AcknowledgeType(type) <= highest;
  };
  if (!is_in_order || types.empty() ||
      (types.size() > 1 && last - first + 1 != std::ssize(types)) ||
      !std::ranges::all_of(types, is_known)) {
    return fail(ErrorCode::invalid_request,
                "Acknowledgements must be in order, with one valid type for each range or offset.");
  }
  for (std::size_t i = 0; i < types.size(); ++i) {
    const Offset offset = first + static_cast<std::int64_t>(i);
    if (i == 0 || types[i] != types[i - 1]) {
      runs.push_back({offset, offset, share::AcknowledgeType(types[i])});
    }
    runs.back().last = types.size() == 1 ? last : offset;
  }
  return {};
}

void add_acknowledgements(ShareExchange& exchange, const auto& request) {
  const auto highest =
      request.is_renew_ack ? share::AcknowledgeType::renew : share::AcknowledgeType::reject;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.acknowledgement_batches.empty()) continue;
      ShareEntry& entry = exchange.entry({topic.topic_id, partition.partition_index});
      entry.has_acknowledgements = true;
      if (entry.error) entry.acknowledge_error = entry.error;
      for (const auto& batch : partition.acknowledgement_batches) {
        if (entry.acknowledge_error) break;
        const auto added = append_acknowledgements(entry.acknowledgements, batch, highest);
        if (!added) entry.acknowledge_error = added.error();
      }
    }
  }
}

Result<> check_share_fetch(const ShareFetchRequest& request) {
  if (request.is_renew_ack && (request.max_bytes != 0 || request.min_bytes != 0 ||
                               request.max_records != 0 || request.max_wait_ms != 0)) {
    return fail(ErrorCode::invalid_request,
                "IsRenewAck requires that MaxBytes, MinBytes, MaxRecords and MaxWaitMs are 0.");
  }
  if (request.share_session_epoch != share::opening_epoch) return {};
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.acknowledgement_batches.empty()) continue;
      return fail(ErrorCode::invalid_request, "A new share session cannot have acknowledgements.");
    }
  }
  return {};
}

struct SessionChange {
  std::int32_t epoch = 0;
  std::vector<share::SessionPartition> added = {}, forgotten = {};
};

SessionChange session_change_of(const ShareFetchRequest& request) {
  SessionChange change{request.share_session_epoch};
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions)
      change.added.push_back({topic.topic_id, one.partition_index});
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t index : topic.partitions)
      change.forgotten.push_back({topic.topic_id, index});
  }
  return change;
}

runtime::Task<Result<SessionPartitions>> change_session(Broker& broker,
                                                        const RequestContext& context,
                                                        const share::SessionKey& key,
                                                        const SessionChange& change) {
  Broker& first = *broker.shards.front();
  return runtime::call_on(broker.shard, first.shard, [&first, &context, &key, &change] {
    share::ShareSessions& sessions = first.shares->sessions();
    if (change.epoch != share::opening_epoch) {
      return sessions.advance(key, change.epoch, change.added, change.forgotten);
    }
    std::uint64_t& connection = context.resources.kept->share_connection;
    if (connection == 0) connection = sessions.next_connection_id();
    return sessions.open(key, connection, change.added);
  });
}

/// Adds a partition to the response. A client that has the wrong leader gets the current one.
template <class Response>
auto& add_share_result(Response& response, const Broker& broker, const RequestContext& context,
                       const ShareEntry& entry) {
  auto& topics = response.responses;
  if (topics.empty() || topics.back().topic_id != entry.id.topic) {
    topics.emplace_back().topic_id = entry.id.topic;
  }
  auto& result = topics.back().partitions.emplace_back();
  result.partition_index = entry.id.index;
  // Clients take the default of 0 for a hint at broker 0.
  result.current_leader.leader_id = result.current_leader.leader_epoch = -1;
  const auto has_moved = [](const std::optional<Error>& error) {
    return error && (error->code == ErrorCode::not_leader_or_follower ||
                     error->code == ErrorCode::fenced_leader_epoch);
  };
  if (has_moved(entry.error) || has_moved(entry.acknowledge_error)) {
    name_leader(broker, context, {entry.id.topic, "", PartitionIndex(entry.id.index)}, response,
                result);
  }
  return result;
}

std::int32_t lock_timeout_ms(const Broker& broker, const std::string& group) {
  return static_cast<std::int32_t>(
      broker.groups.view().share_settings(group).lock_duration.count());
}

ShareFetchResponse share_fetch_response(const Broker& broker, const RequestContext& context,
                                        const ShareExchange& exchange, std::int32_t epoch) {
  ShareFetchResponse response{.acquisition_lock_timeout_ms =
                                  lock_timeout_ms(broker, exchange.key().group)};
  for (const auto& [id, entry] : exchange.entries()) {
    const bool has_news =
        entry.error || entry.has_acknowledgements || !entry.acquired.ranges.empty();
    if (!has_news && epoch != share::opening_epoch) continue;
    auto& result = add_share_result(response, broker, context, entry);
    if (entry.error && entry.rank) set_error(result, *entry.error);
    if (const auto& error = entry.acknowledge_error) {
      result.acknowledge_error_code = error->code;
      if (*error->message() != '\0') result.acknowledge_error_message = error->message();
    }
    result.records = entry.acquired.records;
    for (const share::AcquiredRange& range : entry.acquired.ranges) {
      result.acquired_records.push_back({.first_offset = range.first.value(),
                                         .last_offset = range.last.value(),
                                         .delivery_count = range.delivery_count});
    }
  }
  return response;
}

}  // namespace

runtime::Task<ShareFetchResponse> handle(Broker& broker, const RequestContext& context,
                                         ShareFetchRequest request) {
  const Instant deadline =
      broker.now() + std::chrono::milliseconds(std::max(request.max_wait_ms, 0));
  const auto key = session_key_of(broker, request);
  if (!key) co_return failure<ShareFetchResponse>(key.error());
  broker.shares->metrics().fetch_requests.add();
  if (const auto valid = check_share_fetch(request); !valid) {
    co_return failure<ShareFetchResponse>(valid.error());
  }
  const SessionChange change = session_change_of(request);
  const auto partitions = co_await change_session(broker, context, *key, change);
  if (code_of(partitions) == ErrorCode::share_session_limit_reached) {  // clients retry at once
    context.note_wait(deadline - broker.now());
    co_await broker.shard.clock().sleep_for(deadline - broker.now());
  }
  if (!partitions) co_return failure<ShareFetchResponse>(partitions.error());
  ShareExchange exchange(broker, context, *key);
  add_acknowledgements(exchange, request);
  co_await exchange.acknowledge();
  exchange.forget(change.forgotten);
  if (change.epoch == share::closing_epoch) {
    broker.shares->end_session(*key);
  } else if (!request.is_renew_ack) {
    co_await exchange.fetch(request, **partitions, deadline);
  }
  co_return share_fetch_response(broker, context, exchange, change.epoch);
}

runtime::Task<ShareAcknowledgeResponse> handle(Broker& broker, const RequestContext& context,
                                               ShareAcknowledgeRequest request) {
  const auto key = session_key_of(broker, request);
  if (!key) co_return failure<ShareAcknowledgeResponse>(key.error());
  broker.shares->metrics().acknowledge_requests.add();
  const SessionChange change{request.share_session_epoch};
  if (change.epoch == share::opening_epoch) {
    co_return failure<ShareAcknowledgeResponse>(
        {ErrorCode::invalid_share_session_epoch, "Only a ShareFetch can open a share session."});
  }
  const auto session = co_await change_session(broker, context, *key, change);
  if (!session) co_return failure<ShareAcknowledgeResponse>(session.error());
  ShareExchange exchange(broker, context, *key);
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) exchange.entry({topic.topic_id, one.partition_index});
  }
  add_acknowledgements(exchange, request);
  co_await exchange.acknowledge();
  if (change.epoch == share::closing_epoch) broker.shares->end_session(*key);
  ShareAcknowledgeResponse response{.acquisition_lock_timeout_ms =
                                        lock_timeout_ms(broker, key->group)};
  for (const auto& [id, entry] : exchange.entries()) {
    auto& result = add_share_result(response, broker, context, entry);
    const auto& error = entry.error ? entry.error : entry.acknowledge_error;
    if (error) set_error(result, *error);
  }
  co_return response;
}

}  // namespace cairn::broker
