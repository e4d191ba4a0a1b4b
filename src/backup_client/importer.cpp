// SPDX-License-Identifier: Apache-2.0
#include "importer.hpp"

#include <ranges>

#include <cairn/base/assert.hpp>
#include <cairn/protocol/backup_tags.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using runtime::Task;

namespace {

constexpr std::size_t largest_import = std::size_t{4} << 20, partitions_per_import = 500;
/// A leader appends the next request of a connection while the previous ones await their flush.
constexpr std::size_t pipelined_imports = 16, pipelined_import_bytes = std::size_t{16} << 20;

bool may_pass(ErrorCode code) {
  return is_retriable(code) || code == ErrorCode::broker_not_available;
}

/// A broker of 0.4.0 takes its log directory offline if it rolls a segment without timestamps that
/// is not flushed yet. So no chunk is sent behind one that may be such a segment.
bool may_send(const ImportedPartition& partition, std::size_t depth) {
  const auto& chunks = partition.unacknowledged;
  if (depth >= chunks.size()) return false;
  return std::ranges::all_of(chunks | std::views::take(depth), [](const auto& chunk) {
    const auto first = record::BatchIterator(chunk.batches.view()).next();
    return first && first->max_timestamp() >= 0;
  });
}

/// Returns whether it had any.
bool drop_markers(ImportedPartition& partition) {
  bool had_markers = false;
  for (ImportedPartition::Unacknowledged& chunk : partition.unacknowledged) {
    std::optional<Bytes> plain = backup::without_markers(chunk.batches.view());
    if (!plain) continue;
    chunk.batches = protocol::Records::owning(*std::move(plain));
    had_markers = true;
  }
  return had_markers;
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
  ASSERT(space_ != nullptr, "an import watches the free space");
  const Duration timeout = 2 * cluster_.options().api_timeout;
  Instant deadline = cluster_.now() + timeout;
  client::Backoff backoff(cluster_.options());
  for (ImportedPartition* partition : partitions) take_chunks(*partition);
  const auto has_bytes = [](const ImportedPartition* one) {
    return !one->unacknowledged.empty() && !one->unacknowledged.front().batches.empty();
  };
  while (!partitions.empty()) {
    if (allowance_ <= 0 && std::ranges::any_of(partitions, has_bytes)) {
      const Instant began = cluster_.now();
      CO_TRY(allowance_, co_await space_->await_space());
      deadline += cluster_.now() - began;
    }
    failure_ = {};
    std::map<BrokerId, std::vector<ImportedPartition*>> by_leader;
    for (ImportedPartition* partition : partitions)
      by_leader[cluster_.metadata().leader(partition->target)].push_back(partition);
    std::vector<Task<>> sends;
    for (const auto& [leader, led] : by_leader) {
      std::vector<Request> requests = requests_for(led);
      for (Request& request : requests) sends.push_back(send(leader, std::move(request)));
    }
    co_await remote::run_together(cluster_.shard().context(), std::move(sends));
    std::erase_if(partitions, [](const auto* one) { return one->unacknowledged.empty(); });
    if (std::exchange(has_advanced_, false)) {
      deadline = cluster_.now() + timeout;
      backoff.reset();
    }
    if (failure_) continue;
    if (!may_pass(failure_.error().code)) co_return failure_;
    if (!co_await cluster_.pause(backoff, deadline)) co_return failure_;
    (void)co_await cluster_.refresh(cluster_.call_deadline());
  }
  co_return Result<>();
}

/// A chunk without batches reads the log end.
void Importer::take_chunks(ImportedPartition& partition) const {
  if (partition.log) {
    for (backup::PlainLog::Chunk& chunk : partition.log->chunks())
      partition.unacknowledged.push_back(
          {protocol::Records::owning(std::move(chunk.batches)), chunk.to});
    partition.log->chunks().clear();
  }
  if (drops_markers_) drop_markers(partition);
  if (partition.unacknowledged.empty())
    partition.unacknowledged.push_back({protocol::Records::owning({}), no_offset});
}

/// For one leader, in the order in which they are sent. Each has at most one chunk of a partition.
std::vector<Importer::Request> Importer::requests_for(
    std::span<ImportedPartition* const> partitions) {
  std::vector<Request> requests;
  std::size_t all_bytes = 0, bytes = 0;
  for (std::size_t depth = 0; depth < pipelined_imports; ++depth) {
    bool begins_request = true;
    for (ImportedPartition* partition : partitions) {
      if (!may_send(*partition, depth)) continue;
      const protocol::Records& batches = partition->unacknowledged[depth].batches;
      if (!batches.empty() && (allowance_ <= 0 || all_bytes >= pipelined_import_bytes)) continue;
      if (std::exchange(begins_request, false) || bytes >= largest_import ||
          requests.back().size() == partitions_per_import) {
        if (requests.size() == pipelined_imports) return requests;
        requests.emplace_back();
        bytes = 0;
      }
      requests.back().push_back({partition, batches, depth == 0});
      bytes += batches.size();
      all_bytes += batches.size();
      allowance_ -= static_cast<std::int64_t>(batches.size());
    }
  }
  return requests;
}

Task<> Importer::send(BrokerId leader, Request parts) {
  const auto timeout =
      std::chrono::floor<std::chrono::milliseconds>(cluster_.options().request_timeout);
  protocol::ProduceRequest request{.acks = -1,
                                   .timeout_ms = static_cast<std::int32_t>(timeout.count() / 2)};
  protocol::set_backup_tag(request.unknown_tags);
  std::map<std::pair<TopicId, std::int32_t>, const Part*> sent;
  for (const Part& part : parts) {
    const ImportedPartition& partition = *part.partition;
    if (request.topic_data.empty() || request.topic_data.back().topic_id != partition.topic_id)
      request.topic_data.push_back(
          {.name = partition.target.topic, .topic_id = partition.topic_id});
    const std::int32_t index = partition.target.partition.value();
    request.topic_data.back().partition_data.push_back({index, part.batches});
    sent[{partition.topic_id, index}] = &part;
  }
  const auto response = co_await cluster_.call(leader, client::Channel::data, std::move(request),
                                               cluster_.call_deadline());
  const protocol::ProduceResponse nothing;
  for (const auto& topic : (response ? *response : nothing).responses) {
    for (const auto& one : topic.partition_responses) {
      const auto asked = sent.extract({topic.topic_id, one.index});
      if (!asked.empty()) note(*asked.mapped(), one);
    }
  }
  for (const auto& [key, part] : sent) {
    if (response) {
      note_failure(*part, ErrorCode::unsupported_version, "the leader ignored the import");
    } else {
      note_failure(*part, response.error().code,
                   leader == no_broker ? "it has no leader" : response.error().message());
    }
  }
}

void Importer::note(const Part& part,
                    const protocol::ProduceResponse::PartitionProduceResponse& response) {
  ImportedPartition& partition = *part.partition;
  if (response.error_code == ErrorCode::invalid_record && part.is_first &&
      drop_markers(partition)) {
    drops_markers_ = true;
    return;
  }
  if (response.error_code != ErrorCode::none)
    return note_failure(part, response.error_code, response.error_message.value_or(""));
  if (!protocol::has_backup_tag(response.unknown_tags))
    return note_failure(part, ErrorCode::unsupported_version, "the leader ignored the import");
  has_advanced_ = true;
  partition.log_start = Offset(response.log_start_offset);
  // Responses to chunks may arrive in any order. Only a read of the log end shows a shorter log.
  const Offset end(response.base_offset);
  partition.log_end = part.batches.empty() ? end : std::max(partition.log_end, end);
  auto& chunks = partition.unacknowledged;
  while (!chunks.empty() && chunks.front().to <= partition.log_end) chunks.pop_front();
}

/// A later chunk also fails whenever an earlier one does. It is the first of a later round.
void Importer::note_failure(const Part& part, ErrorCode code, std::string_view why) {
  if (!part.is_first) return;
  if (!failure_ && (may_pass(code) || !may_pass(failure_.error().code))) return;
  failure_ = fail(code, "a partition cannot be imported",
                  fmt::format("{} cannot be written ({}{}{}); {}", part.partition->target,
                              to_string(code), why.empty() ? "" : ": ", why, remedy_for(code)));
}

}  // namespace cairn::backup_client
