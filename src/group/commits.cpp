// SPDX-License-Identifier: Apache-2.0
// Requests that commit offsets, with or without a transaction (KIP-98, KIP-447), and that read or
// delete them.
#include <cairn/group/group_machine.hpp>
#include <cairn/group/offset_commits.hpp>

namespace cairn::group {
namespace {

// From these versions on, a missing group has its own error code.
constexpr std::int16_t first_plain_with_not_found = 9, first_transactional_with_not_found = 6;

/// The length Kafka measures: UTF-16 units of a text in UTF-8.
std::size_t java_length(std::string_view text) {
  std::size_t units = 0;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    units += (byte & 0xC0) != 0x80;
    units += byte >= 0xF0;
  }
  return units;
}

template <class Request>
Committer committer_of(const Request& request, std::int16_t version) {
  return {request.member_id, request.group_instance_id, request.generation_id_or_member_epoch,
          std::same_as<Request, protocol::TxnOffsetCommitRequest>, version};
}

/// Other types of groups pass.
Result<> check_exclusive(const Group* group, const auto& check) {
  if (const auto* consumer = std::get_if<ConsumerGroup>(group)) return check(*consumer);
  if (const auto* streams = std::get_if<StreamsGroup>(group)) return check(*streams);
  return {};
}

}  // namespace

template <class Request>
Result<> GroupMachine::may_commit(const Request& request, const Committer& who,
                                  ErrorCode if_unknown) const {
  const Group* const group = find(request.group_id);
  if (who.in_transaction && !who.is_member() && !std::get_if<ShareGroup>(group)) return {};
  if (!group) return who.generation < 0 ? Result<>() : fail(if_unknown, "the group does not exist");
  TRY(cairn::group::may_commit(*group, who));
  return check_exclusive(group, [&](const auto& exclusive) -> Result<> {
    for (const auto& topic : request.topics) {
      for (const auto& one : topic.partitions) {
        TRY(exclusive.may_use(who.member_id, who.generation,
                              exclusive.unit_of(topic, one.partition_index)));
      }
    }
    return {};
  });
}

/// With fast rebalances, a member's epoch often rises while its request is in flight. An older
/// epoch then passes as it does in a commit.
GroupMachine::FetchedGroup GroupMachine::fetch_offsets(const OffsetTable::AskedGroup& request,
                                                       Offset end, Stability wanted) const {
  const auto may_fetch = [&](const auto& group) -> Result<> {
    if (!request.member_id && request.member_epoch < 0) return {};
    const std::string member = request.member_id.value_or("");
    TRY(group.validate(member, std::nullopt));
    const bool is_older = request.member_epoch < group.assignment(member).epoch;
    if (!is_older || !config_.consumer.fast_rebalance || !request.topics) {
      return group.may_use(member, request.member_epoch, std::nullopt);
    }
    for (const auto& topic : *request.topics) {
      for (const std::int32_t index : topic.partition_indexes) {
        TRY(group.may_use(member, request.member_epoch, group.unit_of(topic, index)));
      }
    }
    return {};
  };
  const Result<> allowed = check_exclusive(find(request.group_id), may_fetch);
  if (allowed) return offsets_.fetch(request, end, wanted);
  return {.group_id = request.group_id, .error_code = allowed.error().code};
}

/// Adds the record of a committed offset. `common`: the fields that the request's offsets share.
template <class Topic, class Partition>
ErrorCode GroupMachine::take_offset(Decision& out, const std::string& group, const Topic& topic,
                                    const Partition& partition, CommittedOffset common) const {
  if (partition.committed_metadata) {
    const auto longest = static_cast<std::size_t>(config_.offset_metadata_max_bytes);
    if (java_length(*partition.committed_metadata) > longest) {
      return ErrorCode::offset_metadata_too_large;
    }
    common.metadata = *partition.committed_metadata;
  }
  common.offset = Offset(partition.committed_offset);
  common.leader_epoch = Epoch(partition.committed_leader_epoch);
  common.topic_id = topic.topic_id;
  out.records.push_back(
      offset_commit_record(group, {topic.name, PartitionIndex(partition.partition_index)}, common));
  return ErrorCode::none;
}

Decision GroupMachine::commit_offsets(RequestId id, std::int16_t version,
                                      const protocol::OffsetCommitRequest& request, Now now) {
  Decision out;
  const auto valid =
      may_commit(request, committer_of(request, version),
                 version >= first_plain_with_not_found ? ErrorCode::group_id_not_found
                                                       : ErrorCode::illegal_generation);
  CommittedOffset common{.commit_timestamp = to_timestamp(now.wall)};
  if (request.retention_time_ms != -1) {
    common.expire_timestamp = common.commit_timestamp + request.retention_time_ms;
  }
  auto reply = answer_commit<protocol::OffsetCommitResponse>(
      request, [&](const auto& topic, const auto& partition) {
        return valid ? take_offset(out, request.group_id, topic, partition, common)
                     : valid.error().code;
      });
  const ClassicGroup* group = valid ? find_classic(request.group_id) : nullptr;
  if (group) classic_.heard(request.group_id, *group, request.member_id, now);
  answer_once_stored(out, id, std::move(reply));
  return out;
}

Decision GroupMachine::commit_in_transaction(RequestId id, std::int16_t version,
                                             const protocol::TxnOffsetCommitRequest& request,
                                             Now now) {
  Decision out;
  auto valid =
      may_commit(request, committer_of(request, version),
                 version >= first_transactional_with_not_found ? ErrorCode::group_id_not_found
                                                               : ErrorCode::illegal_generation);
  if (code_of(valid) == ErrorCode::stale_member_epoch &&
      version < first_transactional_with_not_found) {
    valid = fail(ErrorCode::illegal_generation, valid.error());
  }
  const CommittedOffset common{.commit_timestamp = to_timestamp(now.wall)};
  auto reply = answer_commit<protocol::TxnOffsetCommitResponse>(
      request, [&](const auto& topic, const auto& partition) {
        return valid ? take_offset(out, request.group_id, topic, partition, common)
                     : valid.error().code;
      });
  out.producer = {ProducerId(request.producer_id), ProducerEpoch(request.producer_epoch)};
  answer_once_stored(out, id, std::move(reply));
  return out;
}

Decision GroupMachine::end_transaction(RequestId id, const machine::Marker& marker) const {
  Decision out;
  out.marker = marker;
  // After the marker is confirmed, the producer may fetch the offsets that it committed.
  out.answer(id, TransactionEnded{}, When::once_committed);
  return out;
}

Decision GroupMachine::delete_offsets(RequestId id,
                                      const protocol::OffsetDeleteRequest& request) const {
  Decision out;
  protocol::OffsetDeleteResponse reply;
  const Group* const group = find(request.group_id);
  if (!group || std::holds_alternative<ShareGroup>(*group)) {
    reply.error_code = ErrorCode::group_id_not_found;
  } else if (!offsets_may_be_deleted(*group)) {
    reply.error_code = ErrorCode::non_empty_group;  // the members may be using these offsets
  } else {
    for (const auto& topic : request.topics) {
      auto& topic_reply = reply.topics.emplace_back();
      topic_reply.name = topic.name;
      const bool subscribed = is_subscribed(*group, topic.name);
      for (const auto& partition : topic.partitions) {
        const TopicPartition place{topic.name, PartitionIndex(partition.partition_index)};
        auto& one = topic_reply.partitions.emplace_back();
        one.partition_index = partition.partition_index;
        if (subscribed) {
          one.error_code = ErrorCode::group_subscribed_to_topic;
        } else if (offsets_.holds(request.group_id, place)) {
          out.records.push_back(offset_commit_tombstone(request.group_id, place));
        }
      }
    }
  }
  answer_once_stored(out, id, std::move(reply));
  return out;
}

}  // namespace cairn::group
