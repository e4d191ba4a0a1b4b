// SPDX-License-Identifier: Apache-2.0
#include "share_session.hpp"

#include <cairn/protocol/messages/share_acknowledge.hpp>

#include "errors.hpp"

namespace cairn::client {
namespace {

/// Adds a partition, with one batch for each run of consecutive offsets of the same type.
void add_share_partition(auto& topics, const group::PartitionId& id,
                         const std::map<Offset, std::int8_t>& types) {
  if (topics.empty() || topics.back().topic_id != id.topic)
    topics.emplace_back().topic_id = id.topic;
  auto& partition = topics.back().partitions.emplace_back();
  partition.partition_index = id.index;
  auto& batches = partition.acknowledgement_batches;
  for (const auto& [offset, type] : types) {
    if (batches.empty() || batches.back().last_offset + 1 != offset.value() ||
        batches.back().acknowledge_types.front() != type) {
      batches.push_back({.first_offset = offset.value(), .acknowledge_types = {type}});
    }
    batches.back().last_offset = offset.value();
  }
}

}  // namespace

bool ShareSession::has_renewals() const {
  return std::ranges::any_of(pending_, [](const auto& partition) {
    return std::ranges::any_of(partition.second, [](const auto& one) {
      return Acknowledge(one.second) == Acknowledge::renew;
    });
  });
}

void ShareSession::note_result(ErrorCode code, const std::optional<std::string>& message) {
  if (code == ErrorCode::none || failure_) return;
  failure_ = fail(code, meaning_of(code), message.value_or("")).error();
  if (wants_metadata(code)) cluster_.mark_stale();
}

template <class Request>
runtime::Task<Result<transport::Answer<typename Request::Response>>> ShareSession::send(
    Request request) {
  request.group_id = options_.group_id;
  request.member_id = member_id_;
  const bool closes = request.share_session_epoch < 0;
  const Instant deadline = cluster_.call_deadline() + options_.fetch_max_wait;
  // A broker that stalls is given up once it leads none of the session's partitions.
  const AwaitedAnswer awaited(
      cluster_, broker_, cluster_.now() + options_.fetch_max_wait + seconds(1), [this] {
        return std::ranges::any_of(partitions_, [this](const group::PartitionId& id) {
          const std::string* name = cluster_.metadata().name_of(id.topic);
          return name && cluster_.metadata().leader({*name, PartitionIndex(id.index)}) == broker_;
        });
      });
  Result<transport::Answer<typename Request::Response>> result = fail(ErrorCode::network_exception);
  const auto peer = co_await cluster_.reach(broker_, Channel::data, deadline);
  if (peer) {
    result = co_await (*peer)->ask(std::move(request), std::nullopt, deadline);
  } else {
    result = std::unexpected(peer.error());
  }
  if (result && result->response.error_code != ErrorCode::none) {
    const auto& response = result->response;
    result = fail(response.error_code, meaning_of(response.error_code),
                  response.error_message.value_or(""));
  }
  if (std::exchange(acknowledgements_in_flight_, false) && !result && !failure_) {
    failure_ = result.error();
  }
  epoch_ = epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : epoch_ + 1;
  if (!result || closes) {
    epoch_ = 0;
    partitions_.clear();
  }
  co_return result;
}

protocol::ShareFetchRequest ShareSession::fetch_request(const group::PartitionSet& partitions) {
  protocol::ShareFetchRequest request{
      .share_session_epoch = epoch_,
      .max_wait_ms = static_cast<std::int32_t>(options_.fetch_max_wait / milliseconds(1)),
      .min_bytes = 1,
      .max_bytes = options_.fetch_max_bytes,
      .max_records = options_.max_poll_records,
      .batch_size = options_.max_poll_records,
      .share_acquire_mode = options_.limits_records ? std::int8_t{1} : std::int8_t{0}};
  // A new session cannot carry acknowledgements. They wait for the request after this one.
  Pending named = is_open() ? std::exchange(pending_, {}) : Pending();
  acknowledgements_in_flight_ = !named.empty();
  group::PartitionSet forgotten = partitions_;
  for (const auto& [id, types] : named) forgotten.push_back(id);  // they would join the session
  group::sort_unique(forgotten);
  std::erase_if(forgotten,
                [&](const auto& id) { return std::ranges::binary_search(partitions, id); });
  request.forgotten_topics_data =
      group::to_rows<protocol::ShareFetchRequest::ForgottenTopic>(forgotten);
  for (const group::PartitionId& id : partitions) {
    if (!std::ranges::binary_search(partitions_, id)) named[id];
  }
  for (const auto& [id, types] : named) add_share_partition(request.topics, id, types);
  partitions_ = partitions;
  return request;
}

runtime::Task<Result<ShareSession::Fetched>> ShareSession::fetch(group::PartitionSet partitions) {
  const runtime::Turn::Held turn = co_await turn_.begin();
  // A ShareFetch that renews locks cannot fetch.
  if (is_open() && has_renewals()) co_await send_acknowledgements(Ending::stays_open);
  CO_TRY(Fetched fetched, co_await send(fetch_request(partitions)));
  for (const auto& topic : fetched.response.responses) {
    for (const auto& one : topic.partitions) {
      note_result(one.acknowledge_error_code, one.acknowledge_error_message);
    }
  }
  co_return fetched;
}

runtime::Task<> ShareSession::acknowledge(Ending ending) {
  const runtime::Turn::Held turn = co_await turn_.begin();
  if (has_acknowledgements() || ending == Ending::closes) co_await send_acknowledgements(ending);
}

runtime::Task<> ShareSession::send_acknowledgements(Ending ending) {
  protocol::ShareAcknowledgeRequest request{
      .share_session_epoch = ending == Ending::closes ? -1 : epoch_,
      .is_renew_ack = has_renewals()};
  for (const auto& [id, types] : pending_) add_share_partition(request.topics, id, types);
  const bool has_any = !std::exchange(pending_, {}).empty();
  if (!is_open()) {
    if (has_any) note_result(ErrorCode::share_session_not_found, "the share session has ended");
    co_return;
  }
  acknowledgements_in_flight_ = has_any;
  const auto response = co_await send(std::move(request));
  if (!response) co_return;
  for (const auto& topic : response->response.responses) {
    for (const auto& one : topic.partitions) note_result(one.error_code, one.error_message);
  }
}

}  // namespace cairn::client
