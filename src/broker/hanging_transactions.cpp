// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/broker/broker.hpp>
#include <cairn/broker/hanging_transactions.hpp>
#include <cairn/coordinator/marker_writer.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/protocol/commit_epoch_tag.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>
#include <cairn/transaction/probe_ids.hpp>

namespace cairn::broker {

using runtime::Task;
using transaction::Statement;

namespace {

/// Allows for a coordinator that is late, and for markers in flight.
constexpr Duration longest_grace = std::chrono::minutes(5);
constexpr Duration longest_pause = std::chrono::minutes(1);
constexpr Duration coordinator_call_timeout = std::chrono::seconds(10);

using Description = protocol::DescribeTransactionsResponse::TransactionState;
/// The leader and leader epoch of each partition of `__transaction_state`.
using Leaders = std::vector<std::pair<BrokerId, Epoch>>;

Leaders coordinators(const metadata::Image& image) {
  Leaders leaders;
  const auto* topic = image.topic(coordinator::transactions_topic);
  for (std::int32_t i = 0; topic && i < topic->partition_count(); ++i) {
    const auto* partition = topic->partition(PartitionIndex(i));
    leaders.emplace_back(partition->leader, partition->leader_epoch);
  }
  return leaders;
}

bool lists(const Description& described, const TopicPartition& partition) {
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

bool is_local(const Broker& broker, const metadata::Broker& whom) {
  return whom.id == broker.node_id() && broker.shards.size() == 1;
}

/// One description for each ID.
Task<Result<std::vector<Description>>> describe_at(Broker& broker, const metadata::Broker& whom,
                                                   std::vector<std::string> ids) {
  protocol::DescribeTransactionsResponse described;
  if (is_local(broker, whom)) {
    for (const std::string& id : ids)
      described.transaction_states.push_back(broker.transactions.describe(id));
  } else {
    auto wanted = protocol::describe_with_commit_epochs(ids);
    CO_TRY(described, co_await call_broker(broker, whom, std::move(wanted)));
  }
  if (described.transaction_states.size() != ids.size())
    co_return fail(ErrorCode::unknown_server_error, "a description is missing");
  co_return std::move(described.transaction_states);
}

/// A transactional ID of each partition of `__transaction_state` that the broker leads.
std::vector<std::string> ids_led_by(BrokerId broker, const Leaders& leaders,
                                    std::span<const std::string> ids) {
  std::vector<std::string> led;
  for (std::size_t i = 0; i < leaders.size(); ++i) {
    if (leaders[i].first == broker) led.push_back(ids[i]);
  }
  return led;
}

/// A listing omits a partition without an error if the broker has not learned that it leads it. The
/// description of an ID succeeds only at a coordinator that has loaded the ID's partition.
Task<Result<>> confirm_coordinator(Broker& broker, const metadata::Broker& whom,
                                   std::vector<std::string> ids) {
  CO_TRY(const auto descriptions, co_await describe_at(broker, whom, std::move(ids)));
  for (const Description& one : descriptions) {
    if (one.error_code != ErrorCode::none &&
        one.error_code != ErrorCode::transactional_id_not_found)
      co_return fail(one.error_code, "the coordinator is not ready");
  }
  co_return Result<>();
}

/// Queries one broker's coordinator about the producer. An error means that the state is unknown.
Task<Result<std::vector<Statement>>> question(Broker& broker, const metadata::Broker& whom,
                                              const TopicPartition& partition, ProducerId id) {
  protocol::ListTransactionsRequest listing;
  listing.producer_id_filters.push_back(id.value());
  protocol::ListTransactionsResponse listed;
  if (is_local(broker, whom)) {
    listed = broker.transactions.list(listing);
  } else {
    CO_TRY(listed, co_await call_broker(broker, whom, std::move(listing)));
  }
  if (listed.error_code != ErrorCode::none) co_return fail(listed.error_code, "listing failed");
  std::vector<std::string> ids;
  ids.reserve(listed.transaction_states.size());
  for (const auto& one : listed.transaction_states) ids.push_back(one.transactional_id);
  CO_TRY(const auto descriptions, co_await describe_at(broker, whom, std::move(ids)));
  std::vector<Statement> statements;
  for (const Description& description : descriptions) {
    if (description.error_code != ErrorCode::none)
      co_return fail(description.error_code, "lookup failed");
    const auto state = transaction::state_named(description.transaction_state);
    if (!state) co_return fail(ErrorCode::unknown_server_error, "unknown transaction state");
    statements.push_back(
        {.state = *state,
         .producer = {ProducerId(description.producer_id),
                      ProducerEpoch(description.producer_epoch)},
         .lists_partition = lists(description, partition),
         .has_commit_raised_epoch = protocol::has_commit_raised_epoch(description)});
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
  const auto all_probes = transaction::probe_ids(static_cast<std::int32_t>(queried.size()));
  std::vector<Statement> statements;
  for (const auto& [id, whom] : image->brokers) {
    const std::vector<std::string> probes = ids_led_by(id, queried, all_probes);
    if (probes.empty()) continue;
    if (!co_await confirm_coordinator(broker, whom, probes)) co_return;
    const auto described = co_await question(broker, whom, open.partition, open.producer);
    if (!described) co_return;  // retried in the next check
    if (!co_await confirm_coordinator(broker, whom, probes)) co_return;  // it may have resigned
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
