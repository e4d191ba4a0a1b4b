// SPDX-License-Identifier: Apache-2.0
#include "importer.hpp"

#include <cairn/protocol/backup_tags.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using runtime::Task;

namespace {

constexpr std::size_t largest_import = std::size_t{4} << 20, partitions_per_import = 500;

bool may_pass(ErrorCode code) {
  return is_retriable(code) || code == ErrorCode::broker_not_available;
}

BytesView next_batches(ImportedPartition& partition) {
  if (!partition.log || partition.log->chunks().empty()) return {};
  return partition.log->chunks().front().batches;
}

std::string_view remedy_for(ErrorCode code) {
  switch (code) {
    case ErrorCode::cluster_authorization_failed:
      return "the user needs ClusterAction on the cluster";
    case ErrorCode::topic_authorization_failed:
      return "the user needs Write on the topic";
    case ErrorCode::invalid_record:
    case ErrorCode::unsupported_version:
      return "every broker needs Cairn 0.4.0 or later";
    case ErrorCode::offset_out_of_range:
    case ErrorCode::policy_violation:
      return "check that no other restore writes the topic";
    case ErrorCode::kafka_storage_error:
      return "free or add disk space on the brokers; `cairn doctor` names the disk";
    default:
      return "run `cairn doctor`";
  }
}

}  // namespace

Task<Result<>> Importer::flush(std::vector<ImportedPartition*> partitions) {
  const Duration patience = 2 * cluster_.options().api_timeout;
  Instant deadline = cluster_.now() + patience;
  client::Backoff backoff(cluster_.options());
  while (!partitions.empty()) {
    failure_ = {};
    std::map<BrokerId, std::vector<ImportedPartition*>> by_leader;
    for (ImportedPartition* partition : std::exchange(partitions, {}))
      by_leader[cluster_.metadata().leader(partition->target)].push_back(partition);
    std::vector<Task<std::vector<ImportedPartition*>>> sends;
    for (auto& [leader, led] : by_leader) sends.push_back(send(leader, std::move(led)));
    const auto all_left = co_await gather(cluster_.shard().context(), std::move(sends));
    for (const auto& left : all_left) partitions.insert(partitions.end(), left.begin(), left.end());
    if (std::exchange(has_advanced_, false)) {
      deadline = cluster_.now() + patience;
      backoff.reset();
    }
    if (failure_) continue;
    if (!may_pass(failure_.error().code)) co_return failure_;
    if (!co_await cluster_.pause(backoff, deadline)) co_return failure_;
    (void)co_await cluster_.refresh(cluster_.call_deadline());
  }
  co_return Result<>();
}

Task<std::vector<ImportedPartition*>> Importer::send(BrokerId leader,
                                                     std::vector<ImportedPartition*> partitions) {
  const auto timeout =
      std::chrono::floor<std::chrono::milliseconds>(cluster_.options().request_timeout);
  protocol::ProduceRequest request{.acks = -1,
                                   .timeout_ms = static_cast<std::int32_t>(timeout.count() / 2)};
  protocol::set_backup_tag(request.unknown_tags);
  std::map<std::pair<TopicId, std::int32_t>, ImportedPartition*> sent;
  std::vector<ImportedPartition*> left;
  std::size_t bytes = 0;
  for (ImportedPartition* partition : partitions) {
    if (bytes >= largest_import || sent.size() == partitions_per_import) {
      left.push_back(partition);
      continue;
    }
    if (request.topic_data.empty() || request.topic_data.back().topic_id != partition->topic_id)
      request.topic_data.push_back(
          {.name = partition->target.topic, .topic_id = partition->topic_id});
    const std::int32_t index = partition->target.partition.value();
    // The connection may still be sending the request when its call has timed out.
    auto records = protocol::Records::owning(to_bytes(next_batches(*partition)));
    bytes += records.size();
    request.topic_data.back().partition_data.push_back({index, std::move(records)});
    sent[{partition->topic_id, index}] = partition;
  }
  const auto response = co_await cluster_.call(leader, client::Channel::data, std::move(request),
                                               cluster_.call_deadline());
  const protocol::ProduceResponse nothing;
  for (const auto& topic : (response ? *response : nothing).responses) {
    for (const auto& one : topic.partition_responses) {
      const auto asked = sent.extract({topic.topic_id, one.index});
      if (!asked.empty() && note(*asked.mapped(), one)) left.push_back(asked.mapped());
    }
  }
  for (const auto& [key, partition] : sent) {
    left.push_back(partition);
    if (response) {
      note_failure(*partition, ErrorCode::unsupported_version, "the leader ignored the import");
    } else {
      note_failure(*partition, response.error().code,
                   leader == no_broker ? "it has no leader" : response.error().message());
    }
  }
  co_return left;
}

/// Returns whether the partition has more to send.
bool Importer::note(ImportedPartition& partition,
                    const protocol::ProduceResponse::PartitionProduceResponse& response) {
  if (response.error_code != ErrorCode::none) {
    note_failure(partition, response.error_code, response.error_message.value_or(""));
    return true;
  }
  if (!protocol::has_backup_tag(response.unknown_tags)) {
    note_failure(partition, ErrorCode::unsupported_version, "the leader ignored the import");
    return true;
  }
  has_advanced_ = true;
  partition.log_end = Offset(response.base_offset);
  if (!partition.log) return false;
  std::deque<backup::PlainLog::Chunk>& chunks = partition.log->chunks();
  while (!chunks.empty() && chunks.front().to <= partition.log_end) chunks.pop_front();
  return !chunks.empty();
}

void Importer::note_failure(const ImportedPartition& partition, ErrorCode code,
                            std::string_view why) {
  if (!failure_ && (may_pass(code) || !may_pass(failure_.error().code))) return;
  failure_ = fail(code, "a partition cannot be imported",
                  fmt::format("{} cannot be written ({}{}{}); {}", partition.target,
                              to_string(code), why.empty() ? "" : ": ", why, remedy_for(code)));
}

}  // namespace cairn::backup_client
