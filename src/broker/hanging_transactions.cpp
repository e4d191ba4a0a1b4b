// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/broker/broker.hpp>
#include <cairn/broker/hanging_transactions.hpp>
#include <cairn/coordinator/marker_writer.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>

namespace cairn::broker {

using runtime::Task;
using transaction::Statement;

namespace {

/// Allows for a coordinator that is late, and for markers in flight.
constexpr Duration longest_grace = std::chrono::minutes(5);
constexpr Duration longest_pause = std::chrono::minutes(1);
constexpr Duration coordinator_call_timeout = std::chrono::seconds(10);

/// The leader and leader epoch of each partition of `__transaction_state`.
std::vector<std::pair<BrokerId, Epoch>> coordinators(const metadata::Image& image) {
  std::vector<std::pair<BrokerId, Epoch>> leaders;
  const auto* topic = image.topic(coordinator::transactions_topic);
  for (std::int32_t i = 0; topic && i < topic->partition_count(); ++i) {
    const auto* partition = topic->partition(PartitionIndex(i));
    leaders.emplace_back(partition->leader, partition->leader_epoch);
  }
  return leaders;
}

bool lists(const protocol::DescribeTransactionsResponse::TransactionState& described,
           const TopicPartition& partition) {
  return std::ranges::any_of(described.topics, [&](const auto& topic) {
    return topic.topic == partition.topic &&
           std::ranges::find(topic.partitions, partition.partition.value()) !=
               topic.partitions.end();
  });
}

template <class Request>
Task<Result<typename Request::Response>> call_broker(Broker& broker, const metadata::Broker& whom,
                                                     Request request) {
  const auto peer = broker.other_coordinators.peer(whom);
  if (peer == nullptr) co_return fail(ErrorCode::network_exception, "coordinator address unknown");
  co_return co_await peer->call_by(std::move(request), std::nullopt,
                                   broker.now() + coordinator_call_timeout);
}

/// Queries one broker's coordinator about the producer. An error means that the state is unknown.
Task<Result<std::vector<Statement>>> question(Broker& broker, const metadata::Broker& whom,
                                              const TopicPartition& partition, ProducerId id) {
  const bool is_here = whom.id == broker.node_id() && broker.shards.size() == 1;
  protocol::ListTransactionsRequest listing;
  listing.producer_id_filters.push_back(id.value());
  protocol::ListTransactionsResponse listed;
  if (is_here) {
    listed = broker.transactions.list(listing);
  } else {
    CO_TRY(listed, co_await call_broker(broker, whom, std::move(listing)));
  }
  if (listed.error_code != ErrorCode::none) co_return fail(listed.error_code, "listing failed");
  std::vector<Statement> statements;
  for (const auto& one : listed.transaction_states) {
    protocol::DescribeTransactionsResponse::TransactionState description;
    if (is_here) {
      description = broker.transactions.describe(one.transactional_id);
    } else {
      protocol::DescribeTransactionsRequest wanted;
      wanted.transactional_ids.push_back(one.transactional_id);
      CO_TRY(auto described, co_await call_broker(broker, whom, std::move(wanted)));
      if (described.transaction_states.empty()) co_return fail(ErrorCode::unknown_server_error);
      description = std::move(described.transaction_states.front());
    }
    if (description.error_code != ErrorCode::none)
      co_return fail(description.error_code, "lookup failed");
    const auto state = transaction::state_named(description.transaction_state);
    if (!state) co_return fail(ErrorCode::unknown_server_error, "unknown transaction state");
    statements.push_back({.state = *state,
                          .producer = {ProducerId(description.producer_id),
                                       ProducerEpoch(description.producer_epoch)},
                          .lists_partition = lists(description, partition)});
  }
  co_return statements;
}

}  // namespace

HangingTransactions::HangingTransactions(Metrics& metrics)
    : ended_(metrics.counter("cairn_hanging_transactions_ended_total",
                             "Hanging transactions that a partition leader committed or aborted to "
                             "unblock read_committed consumers.")) {
  metrics.observe("kafka_server_replicamanager_partitionswithlatetransactionscount",
                  "Transactions open for longer than the maximum transaction timeout in partitions "
                  "led by this broker.",
                  {}, [this] { return static_cast<double>(late_); });
}

Task<> HangingTransactions::watch(Broker& broker) {
  const Duration longest = broker.config.transaction.max_timeout;
  while (co_await broker.shard.clock().sleep_for(std::min(longest_pause, longest))) {
    for (Late& late : look(broker)) co_await end(broker, std::move(late));
  }
}

std::vector<HangingTransactions::Late> HangingTransactions::look(Broker& broker) {
  const Duration longest = broker.config.transaction.max_timeout;
  const Duration timeout = longest + std::min(longest_grace, longest);
  std::map<Open, Seen> open;
  std::vector<Late> late;
  broker.partitions.for_each([&](const std::shared_ptr<partition::Partition>& partition) {
    const log::ProducerState& producers = partition->producers();
    if (!partition->leads() || !producers.first_unstable_offset()) return;
    for (const log::ProducerEntry& entry : producers.entries()) {
      if (!entry.transaction_first_offset) continue;
      Open one{partition->id(), entry.id, *entry.transaction_first_offset};
      const auto known = open_.find(one);
      const Instant since = known == open_.end() ? broker.now() : known->second.since;
      const Seen seen{since, entry.epoch, entry.coordinator_epoch};
      if (broker.now() - since >= timeout) late.emplace_back(one, seen);
      open.emplace(std::move(one), seen);
    }
  });
  open_ = std::move(open);
  late_ = late.size();
  return late;
}

Task<> HangingTransactions::end(Broker& broker, Late late) {
  const auto& [open, seen] = late;
  const auto image = broker.image();
  const auto queried = coordinators(*image);
  std::vector<Statement> statements;
  for (const auto& [id, whom] : image->brokers) {
    const auto leads = [&id](const auto& leader) { return leader.first == id; };
    if (std::ranges::none_of(queried, leads)) continue;
    const auto described = co_await question(broker, whom, open.partition, open.producer);
    if (!described) co_return;  // retried in the next check
    std::ranges::copy(*described, std::back_inserter(statements));
  }
  const bool all_responded = std::ranges::all_of(
      queried, [&](const auto& leader) { return image->broker(leader.first) != nullptr; });
  if (!all_responded || coordinators(*broker.image()) != queried) co_return;
  const machine::Producer producer{open.producer, seen.epoch};
  const auto outcome = transaction::end_of_hanging(producer, statements);
  if (!outcome) co_return;
  const machine::Marker marker{.producer = producer,
                               .outcome = *outcome,
                               .coordinator_epoch = std::max(seen.coordinator_epoch, 0)};
  std::vector<TopicPartition> to{open.partition};
  const auto errors =
      co_await broker.markers.write(marker, std::move(to), broker.now() + coordinator_call_timeout);
  const bool commits = *outcome == machine::Outcome::commit;
  logging::warn("hanging transaction {} partition={} producer={} epoch={} first_offset={} error={}",
                commits ? "committed" : "aborted", open.partition, producer.id, producer.epoch,
                open.first_offset, to_string(errors.front()));
  if (errors.front() == ErrorCode::none) ended_.add();
}

}  // namespace cairn::broker
