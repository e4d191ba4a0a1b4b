// SPDX-License-Identifier: Apache-2.0
// Admin: transactional IDs, and the producer state of partitions.
#include <algorithm>

#include <cairn/base/internal_topics.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/client/undecided_offsets.hpp>
#include <cairn/protocol/commit_epoch_tag.hpp>
#include <cairn/protocol/messages/describe_producers.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>
#include <cairn/protocol/messages/init_producer_id.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>
#include <cairn/protocol/messages/write_txn_markers.hpp>

#include "admin_state.hpp"
#include "in_versions.hpp"
#include "list_offsets.hpp"

namespace cairn::client {

namespace {

using protocol::DescribeProducersRequest;
using protocol::ListTransactionsRequest;
using protocol::ListTransactionsResponse;
using runtime::Task;

/// Requires a request version that supports the filter, because an older one would ignore it.
Task<Result<ListTransactionsResponse>> list_transactions_once(Cluster& cluster, BrokerId broker,
                                                              TransactionFilter filter,
                                                              Instant deadline) {
  ListTransactionsRequest request;
  request.state_filters = filter.states;
  for (const ProducerId id : filter.producers) request.producer_id_filters.push_back(id.value());
  if (filter.open_for) request.duration_filter = filter.open_for->count();
  if (!filter.pattern.empty()) {
    request.transactional_id_pattern = filter.pattern;
    const InVersions<ListTransactionsRequest, 2> with_pattern{request};
    co_return co_await cluster.call(broker, Channel::control, with_pattern, deadline);
  }
  if (filter.open_for) {
    const InVersions<ListTransactionsRequest, 1> with_duration{request};
    co_return co_await cluster.call(broker, Channel::control, with_duration, deadline);
  }
  co_return co_await cluster.call(broker, Channel::control, std::move(request), deadline);
}

Task<> list_of(Cluster& cluster, BrokerId broker, TransactionFilter filter, Instant deadline,
               TransactionListings& out) {
  Backoff backoff(cluster.options());
  while (true) {
    const auto response = co_await list_transactions_once(cluster, broker, filter, deadline);
    const Error error = response ? error_of(response->error_code) : response.error();
    if (error.code == ErrorCode::none) {
      for (const auto& each : response->transaction_states) {
        out.all.push_back({.id = each.transactional_id,
                           .coordinator = broker,
                           .producer = ProducerId(each.producer_id),
                           .state = each.transaction_state});
      }
      co_return;
    }
    const bool again = response && is_retriable(error.code);  // the coordinator is loading
    if (again && co_await cluster.pause(backoff, deadline)) continue;
    out.untold.emplace(broker, error);
    co_return;
  }
}

/// Marks the replicas of leaderless __transaction_state partitions, whose IDs no broker lists.
void add_leaderless(const TopicMetadata& states, Untold& untold) {
  for (const auto& partition : states.partitions) {
    if (partition.leader != no_broker) continue;
    for (const BrokerId replica : partition.replicas) {
      untold.try_emplace(replica,
                         Error{ErrorCode::coordinator_not_available,
                               "it stores transactional IDs that currently have no coordinator"});
    }
  }
}

bool has_same_leaders(const TopicMetadata& before, const TopicMetadata& after) {
  const auto leader_of = [](const PartitionMetadata& partition) {
    return std::pair(partition.leader, partition.leader_epoch);
  };
  return std::ranges::equal(before.partitions, after.partitions, {}, leader_of, leader_of);
}

/// Whether the listing is complete: every __transaction_state partition kept its leader, and that
/// leader responded.
bool is_whole(const TopicMetadata& before, const TopicMetadata& after, const Untold& untold) {
  const bool is_known = after.error == ErrorCode::none ||
                        after.error == ErrorCode::unknown_topic_or_partition;  // no IDs exist yet
  return is_known && has_same_leaders(before, after) &&
         std::ranges::none_of(after.partitions, [&](const PartitionMetadata& partition) {
           return partition.leader == no_broker || untold.contains(partition.leader);
         });
}

TransactionDescription to_description(
    const protocol::DescribeTransactionsResponse::TransactionState& reported,
    BrokerId coordinator) {
  TransactionDescription out{
      .id = reported.transactional_id,
      .error = reported.error_code,
      .message = meaning_of(reported.error_code),
      .coordinator = coordinator,
      .producer = ProducerId(reported.producer_id),
      .epoch = ProducerEpoch(reported.producer_epoch),
      .state = reported.transaction_state,
      .timeout = milliseconds(reported.transaction_timeout_ms),
      .started = reported.transaction_start_time_ms,
      .partitions = {},
      .has_commit_raised_epoch = protocol::has_commit_raised_epoch(reported)};
  for (const auto& topic : reported.topics) {
    for (const std::int32_t index : topic.partitions) {
      out.partitions.push_back({topic.topic, PartitionIndex(index)});
    }
  }
  std::ranges::sort(out.partitions);
  return out;
}

}  // namespace

Task<Result<TransactionListings>> Admin::list_transactions(TransactionFilter filter) {
  auto& cluster = state_->cluster;
  const Instant deadline = cluster.api_deadline();
  const std::vector<std::string> state_topic(1, std::string(internal_topics::transactions_topic));
  for (Backoff backoff(cluster.options());;) {
    CO_TRY(co_await cluster.refresh(deadline));
    CO_TRY(const auto before, co_await describe_topics(state_topic));
    TransactionListings out;
    std::vector<Task<>> queries;
    for (const auto& [id, node] : cluster.metadata().brokers()) {
      queries.push_back(list_of(cluster, id, filter, deadline, out));
    }
    co_await runtime::do_all(cluster.shard().context(), std::move(queries));
    for (const auto& [broker, error] : out.untold) {  // a permanent error fails the whole call
      if (!passes(error.code)) co_return std::unexpected(error);
    }
    CO_TRY(const auto after, co_await describe_topics(state_topic));
    // A partition that has moved between two responses is in neither of them.
    if (out.untold.empty() && !has_same_leaders(before.front(), after.front())) {
      if (co_await cluster.pause(backoff, deadline)) continue;
      co_return fail(ErrorCode::coordinator_not_available,
                     "the transaction coordinators keep moving");
    }
    out.is_whole = is_whole(before.front(), after.front(), out.untold);
    add_leaderless(after.front(), out.untold);
    std::ranges::sort(out.all, {}, &TransactionListing::id);
    co_return out;
  }
}

Task<Result<std::vector<TransactionDescription>>> Admin::describe_transactions(
    std::vector<std::string> ids) {
  std::vector<TransactionDescription> out;
  for (const auto& id : ids) {
    CO_TRY(const BrokerId coordinator,
           co_await state_->cluster.find_coordinator(CoordinatorKind::transaction, id,
                                                     state_->cluster.api_deadline()));
    auto request = protocol::describe_with_commit_epochs({id});
    const auto error_in = [](const protocol::DescribeTransactionsResponse& response) {
      return response.transaction_states.empty() ? ErrorCode::none
                                                 : response.transaction_states.front().error_code;
    };
    CO_TRY(const auto response, co_await state_->ask_coordinator(id, std::move(request), error_in,
                                                                 CoordinatorKind::transaction));
    for (const auto& reported : response.transaction_states) {
      out.push_back(to_description(reported, coordinator));
    }
  }
  co_return out;
}

Task<Result<TransactionOwner>> Admin::end_transaction(std::string id) {
  protocol::InitProducerIdRequest request;
  request.transactional_id = id;
  request.transaction_timeout_ms = state_->timeout_ms();  // this producer writes no records
  CO_TRY(const auto response,
         co_await state_->ask_coordinator(
             std::move(id), std::move(request),
             [](const auto& result) { return result.error_code; }, CoordinatorKind::transaction));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  co_return TransactionOwner{ProducerId(response.producer_id),
                             ProducerEpoch(response.producer_epoch)};
}

namespace {

std::vector<ActiveProducer> producers_in(
    const protocol::DescribeProducersResponse::PartitionResponse& reported) {
  std::vector<ActiveProducer> out;
  for (const auto& each : reported.active_producers) {
    out.push_back({.id = ProducerId(each.producer_id),
                   .epoch = each.producer_epoch,
                   .last_sequence = each.last_sequence,
                   .last_write = each.last_timestamp,
                   .coordinator_epoch = each.coordinator_epoch,
                   .open_since = Offset(each.current_txn_start_offset)});
  }
  return out;
}

Task<> query_producers(Cluster& cluster, BrokerId broker, Partitions partitions, Instant deadline,
                       ProducersByPartition& found) {
  constexpr std::size_t at_once = 500;  // there may be many producers on each
  for (std::size_t first = 0; first < partitions.size(); first += at_once) {
    DescribeProducersRequest request;
    const auto last = std::min(first + at_once, partitions.size());
    for (std::size_t i = first; i < last; i++) {
      const TopicPartition& partition = partitions[i];
      if (request.topics.empty() || request.topics.back().name != partition.topic) {
        request.topics.emplace_back().name = partition.topic;
      }
      request.topics.back().partition_indexes.push_back(partition.partition.value());
    }
    const auto response =
        co_await cluster.call(broker, Channel::control, std::move(request), deadline);
    const Error no_response =
        response ? error_of(ErrorCode::unknown_topic_or_partition) : response.error();
    for (std::size_t i = first; i < last; i++) {
      found.insert_or_assign(partitions[i], std::unexpected(no_response));
    }
    if (!response) continue;
    for (const auto& topic : response->topics) {
      for (const auto& reported : topic.partitions) {
        Result<std::vector<ActiveProducer>> producers = producers_in(reported);
        if (reported.error_code != ErrorCode::none) {
          producers = std::unexpected(error_of(reported.error_code));
        }
        found.insert_or_assign({topic.name, PartitionIndex(reported.partition_index)},
                               std::move(producers));
      }
    }
  }
}

}  // namespace

Task<Result<ProducersByPartition>> Admin::describe_producers(Partitions partitions,
                                                             BrokerId replica) {
  auto& cluster = state_->cluster;
  const Instant deadline = cluster.api_deadline();
  const Instant believed_at = cluster.now() + news_of_topics;
  Backoff backoff(cluster.options());
  ProducersByPartition found;
  std::ranges::sort(partitions);
  for (const auto& partition : partitions) cluster.follow(partition.topic);
  while (true) {
    CO_TRY(co_await cluster.refresh(deadline));
    std::map<BrokerId, Partitions> by_broker;
    for (const auto& partition : partitions) {
      const bool is_known = cluster.metadata().partition(partition) != nullptr;
      const BrokerId broker = replica == no_broker ? cluster.metadata().leader(partition) : replica;
      if (broker != no_broker) by_broker[broker].push_back(partition);
      found.insert_or_assign(
          partition, std::unexpected(error_of(is_known ? ErrorCode::leader_not_available
                                                       : ErrorCode::unknown_topic_or_partition)));
    }
    std::vector<Task<>> queries;
    for (auto& [broker, requested] : by_broker) {
      queries.push_back(query_producers(cluster, broker, std::move(requested), deadline, found));
    }
    co_await runtime::do_all(cluster.shard().context(), std::move(queries));
    std::erase_if(partitions, [&](const TopicPartition& partition) {
      const ErrorCode code = code_of(found.at(partition));
      const bool is_believed =
          code == ErrorCode::unknown_topic_or_partition && cluster.now() >= believed_at;
      return replica != no_broker || is_believed || !passes(code);
    });
    if (partitions.empty() || !co_await cluster.pause(backoff, deadline)) co_return found;
  }
}

namespace {

/// With no_broker, it looks for the leaders, and retries for about the time of an election.
Task<FoundOffsets> query_ends(Cluster& cluster, BrokerId leader, Timestamps wanted,
                              Isolation isolation, Instant deadline) {
  if (leader != no_broker)
    co_return co_await ask_leader(cluster, leader, std::move(wanted), isolation, deadline);
  constexpr std::chrono::seconds longest_retry(3);
  deadline = std::min<Instant>(cluster.api_deadline(), cluster.now() + longest_retry);
  Result<FoundOffsets> found = co_await list_offsets(cluster, wanted, isolation, deadline);
  if (found) co_return *std::move(found);
  FoundOffsets failed;
  for (const auto& [partition, timestamp] : wanted)
    failed.emplace(partition, std::unexpected(found.error()));
  co_return failed;
}

/// Reads the high watermark before the last stable offset, so that records appended in between do
/// not look like an open transaction.
Task<> compare_offsets(Cluster& cluster, BrokerId leader, Partitions partitions, Instant deadline,
                       UndecidedOffsets& undecided) {
  Timestamps wanted;
  for (auto& partition : partitions)
    wanted.emplace(std::move(partition), special_timestamp::latest);
  const FoundOffsets ends =
      co_await query_ends(cluster, leader, wanted, Isolation::read_uncommitted, deadline);
  for (const auto& [partition, end] : ends) {
    if (!end) undecided.emplace(partition, std::unexpected(end.error()));
    if (!end || end->offset <= Offset(0)) wanted.erase(partition);
  }
  if (wanted.empty()) co_return;
  const FoundOffsets stable =
      co_await query_ends(cluster, leader, wanted, Isolation::read_committed, deadline);
  for (const auto& [partition, timestamp] : wanted) {
    const Result<TimestampedOffset>& found = stable.at(partition);
    if (!found) {
      undecided.emplace(partition, std::unexpected(found.error()));
    } else if (found->offset < ends.at(partition)->offset) {
      undecided.emplace(partition, found->offset);
    }
  }
}

}  // namespace

Task<Result<UndecidedOffsets>> find_undecided(Cluster& cluster,
                                              std::map<BrokerId, Partitions> by_leader) {
  const Instant deadline = cluster.api_deadline();
  CO_TRY(co_await cluster.refresh(deadline));
  UndecidedOffsets undecided;
  std::vector<Task<>> queries;
  for (auto& [leader, partitions] : by_leader) {
    const BrokerId known = cluster.metadata().broker(leader) ? leader : no_broker;
    queries.push_back(compare_offsets(cluster, known, std::move(partitions), deadline, undecided));
  }
  co_await runtime::do_all(cluster.shard().context(), std::move(queries));
  Partitions again;  // their leaders may be new, or have changed
  for (const auto& [partition, offset] : undecided) {
    if (!offset && is_retriable(offset.error().code)) again.push_back(partition);
  }
  if (!again.empty() && cluster.now() < deadline) {
    for (const TopicPartition& partition : again) undecided.erase(partition);
    co_await compare_offsets(cluster, no_broker, std::move(again), deadline, undecided);
  }
  std::erase_if(undecided, [](const auto& one) {
    return code_of(one.second) == ErrorCode::unknown_topic_or_partition ||
           (!one.second && MUTANT("REP5"));
  });
  co_return undecided;
}

Task<Result<std::map<TopicPartition, Offset>>> Admin::undecided_offsets(
    std::map<BrokerId, Partitions> by_leader) {
  CO_TRY(const UndecidedOffsets found,
         co_await find_undecided(state_->cluster, std::move(by_leader)));
  std::map<TopicPartition, Offset> undecided;
  for (const auto& [partition, offset] : found) {
    if (!offset) co_return std::unexpected(offset.error());
    undecided.emplace(partition, *offset);
  }
  co_return undecided;
}

Task<Result<>> Admin::end_hanging(TopicPartition partition, ActiveProducer producer,
                                  machine::Outcome outcome) {
  protocol::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = producer.id.value();
  marker.producer_epoch = static_cast<std::int16_t>(producer.epoch);
  marker.transaction_result = outcome == machine::Outcome::commit;
  marker.coordinator_epoch = std::max(producer.coordinator_epoch, 0);  // -1: it never had a marker
  auto& topic = marker.topics.emplace_back();
  topic.name = partition.topic;
  topic.partition_indexes.push_back(partition.partition.value());
  auto& cluster = state_->cluster;
  const Instant deadline = cluster.api_deadline();
  Backoff backoff(cluster.options());
  cluster.follow(partition.topic);
  while (true) {
    CO_TRY(co_await cluster.refresh(deadline));
    const BrokerId leader = cluster.metadata().leader(partition);
    Error error = error_of(ErrorCode::leader_not_available);
    if (leader != no_broker) {
      const auto response = co_await cluster.call(leader, Channel::control, request, deadline);
      if (!response) {
        error = response.error();
      } else if (response->markers.empty() || response->markers.front().topics.empty() ||
                 response->markers.front().topics.front().partitions.empty()) {
        co_return fail(ErrorCode::unknown_server_error, "the broker's response is empty");
      } else {
        error = error_of(response->markers.front().topics.front().partitions.front().error_code);
      }
    }
    if (error.code == ErrorCode::none) co_return Result<>{};
    if (!passes(error.code) || !co_await cluster.pause(backoff, deadline)) {
      co_return std::unexpected(error);
    }
  }
}

}  // namespace cairn::client
