// SPDX-License-Identifier: Apache-2.0
#include "shared_fetch_session.hpp"

#include <algorithm>
#include <utility>

#include <cairn/base/mutant.hpp>
#include <cairn/protocol/fetch_epoch.hpp>
#include <cairn/replication/fetch_sessions.hpp>

namespace cairn::broker {

using protocol::FetchRequest;
using replication::FetchSessions;

namespace {

FetchRequest without_topics(FetchRequest& request) {
  auto topics = std::exchange(request.topics, {});
  FetchRequest rest = request;
  request.topics = std::move(topics);
  return rest;
}

}  // namespace

Result<Parts<FetchRequest>> SharedFetchSession::begin(FetchRequest request,
                                                      const ShardOwners& owners) {
  const std::int32_t epoch = request.session_epoch;
  const bool goes_on = epoch != FetchSessions::final_epoch && epoch != FetchSessions::initial_epoch;
  if (goes_on && (id_ == 0 || request.session_id != id_)) {
    return fail(ErrorCode::fetch_session_id_not_found, "no such fetch session");
  }
  if (goes_on && epoch != epoch_) {
    return fail(ErrorCode::invalid_fetch_session_epoch, "not the session's next epoch");
  }
  shares_.resize(static_cast<std::size_t>(owners.count()));
  if (!goes_on) id_ = 0;
  error_ = ErrorCode::none;
  // A topic that is not known yet may turn out to be another shard's.
  is_kept_ = std::ranges::all_of(request.topics, [&](const FetchRequest::FetchTopic& topic) {
    return topic.topic_id.is_zero() || owners.knows(topic.topic_id) || MUTANT("S3");
  });

  FetchRequest unnamed = without_topics(request);
  Parts<FetchRequest> parts;
  if (!request.topics.empty()) parts = split(std::move(request), owners);
  if (!goes_on) {
    for (const auto& part : parts) share_of(part.shard).epoch = epoch;
    unnamed.max_wait_ms = 0;  // it only ends what a shard has
  }
  for (int shard = 0; shard < owners.count(); ++shard) {
    const auto asked = std::ranges::find(parts, shard, &Part<FetchRequest>::shard);
    if (share_of(shard).id == 0 || asked != parts.end()) continue;
    if (!goes_on) share_of(shard).epoch = FetchSessions::final_epoch;
    parts.push_back({.shard = shard, .request = unnamed});
  }
  if (parts.empty()) parts.push_back({.shard = owners.here(), .request = std::move(unnamed)});
  for (auto& part : parts) {
    part.request.session_id = share_of(part.shard).id;
    part.request.session_epoch = share_of(part.shard).epoch;
  }
  return parts;
}

void SharedFetchSession::hear(int shard, const protocol::FetchResponse& answer) {
  if (answer.error_code != ErrorCode::none) {
    error_ = answer.error_code;
    return;
  }
  Share& share = share_of(shard);
  const bool was_to_end = share.epoch == FetchSessions::final_epoch;
  share = {.id = answer.session_id,
           .epoch = answer.session_id == 0 ? 0 : protocol::next_fetch_epoch(share.epoch)};
  if (share.id == 0 && !was_to_end) is_kept_ = false;
}

/// A client that is told of an error, or whose session has not found room on one of the shards,
/// begins anew; begin() then ends what the other shards still have.
void SharedFetchSession::end(protocol::FetchResponse& answer) {
  if (error_ != ErrorCode::none) {
    id_ = 0;
    answer = {.error_code = error_};
    return;
  }
  const auto kept = std::ranges::find_if(shares_, [](const Share& one) { return one.id != 0; });
  if (!is_kept_ || kept == shares_.end()) {
    answer.session_id = std::exchange(id_, 0);
    return;
  }
  epoch_ = id_ == 0 ? 1 : protocol::next_fetch_epoch(epoch_);
  if (id_ == 0) id_ = kept->id;
  answer.session_id = id_;
}

}  // namespace cairn::broker
