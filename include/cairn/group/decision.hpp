// SPDX-License-Identifier: Apache-2.0
// The words that a group machine and the protocols of its groups share: who asks, and the answers
// with what they write. Values without behaviour; a machine hands its Decision over to the actor of
// the coordinator module, which executes it.
#pragma once

#include <map>
#include <string>
#include <variant>

#include <cairn/base/result.hpp>
#include <cairn/group/consumer/partition_set.hpp>
#include <cairn/machine/decision.hpp>
#include <cairn/protocol/messages/consumer_group_describe.hpp>
#include <cairn/protocol/messages/consumer_group_heartbeat.hpp>
#include <cairn/protocol/messages/create_topics.hpp>
#include <cairn/protocol/messages/delete_groups.hpp>
#include <cairn/protocol/messages/heartbeat.hpp>
#include <cairn/protocol/messages/join_group.hpp>
#include <cairn/protocol/messages/leave_group.hpp>
#include <cairn/protocol/messages/offset_commit.hpp>
#include <cairn/protocol/messages/offset_delete.hpp>
#include <cairn/protocol/messages/share_group_describe.hpp>
#include <cairn/protocol/messages/share_group_heartbeat.hpp>
#include <cairn/protocol/messages/streams_group_describe.hpp>
#include <cairn/protocol/messages/streams_group_heartbeat.hpp>
#include <cairn/protocol/messages/sync_group.hpp>
#include <cairn/protocol/messages/txn_offset_commit.hpp>

namespace cairn::group {

using machine::Now, machine::RequestId, machine::When;

/// The marker is in the log, and what it decided counts.
struct TransactionEnded {};

/// What the share coordinators must do for a share group (share/protocol.hpp).
struct ShareStateWork {
  enum class Kind : std::uint8_t { initialize, remove };
  using Offsets = std::map<PartitionId, Offset>;

  std::string group{};
  Kind kind = Kind::initialize;
  std::int32_t state_epoch = 0;
  Offsets offsets{};  // the partitions, each with its start offset or no_offset; empty: no work
};

struct ShareHeartbeat {
  protocol::ShareGroupHeartbeatResponse response;
  ShareStateWork work{};
};

struct StreamsHeartbeat {
  protocol::StreamsGroupHeartbeatResponse response;
  /// The broker creates these internal topics with the client's permissions.
  std::vector<protocol::CreateTopicsRequest::CreatableTopic> missing_topics{};
  std::int32_t interval_after_failure_ms = 0;  // the heartbeat interval if it cannot
};

/// An Error is a request of a share group or streams group that was rejected.
using Reply = std::variant<
    protocol::JoinGroupResponse, protocol::SyncGroupResponse, protocol::HeartbeatResponse,
    protocol::LeaveGroupResponse, protocol::OffsetCommitResponse, protocol::OffsetDeleteResponse,
    protocol::DeleteGroupsResponse::DeletableGroupResult, protocol::TxnOffsetCommitResponse,
    protocol::ConsumerGroupHeartbeatResponse,
    protocol::ConsumerGroupDescribeResponse::DescribedGroup, TransactionEnded, ShareHeartbeat,
    ShareStateWork, protocol::ShareGroupDescribeResponse::DescribedGroup, StreamsHeartbeat,
    protocol::StreamsGroupDescribeResponse::DescribedGroup, Error>;
using Decision = machine::Decision<Reply>;

/// Once what the decision writes is committed; at once if it writes nothing.
inline void answer_once_stored(Decision& out, RequestId to, Reply reply) {
  out.answer(to, std::move(reply), out.records.empty() ? When::at_once : When::once_committed);
}

inline protocol::ConsumerGroupHeartbeatResponse heartbeat_failure(const Error& error) {
  return {.error_code = error.code, .error_message = error.message()};
}

/// The client of a request, and the version that it speaks.
struct Caller {
  std::string client_id;
  std::string client_host;  // "127.0.0.1"
  std::int16_t version = 0;
  std::optional<std::string> principal = {};  // nothing: no ACL applies to the client
};

/// Who commits offsets. A member names itself and its generation; an administrator, or a consumer
/// that assigns itself, does not.
struct Committer {
  std::string_view member_id;
  const std::optional<std::string>& instance_id;
  std::int32_t generation;
  bool in_transaction;
  std::int16_t version;  // of the request

  bool is_member() const { return generation >= 0 || !member_id.empty() || instance_id; }
};

}  // namespace cairn::group
