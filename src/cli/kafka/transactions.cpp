// SPDX-License-Identifier: Apache-2.0
// kafka-transactions
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>

#include "clients.hpp"
#include "columns.hpp"
#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::ActiveProducer;
using client::Admin;
using runtime::Task;

namespace {

constexpr Option transactions_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    {"duration-filter", Takes::number,
     "List: only transactions open for more than this many milliseconds"},
    {"transactional-id-pattern", Takes::text,
     "List: only transactional IDs that match this regular expression"},
    {"transactional-id", Takes::text, "Describe: the transactional ID"},
    {"transactionalId", Takes::text, "forceTerminateTransaction: the transactional ID"},
    {"topic", Takes::text, "Describe-producers, find-hanging, abort: the topic"},
    {"partition", Takes::integer, "Describe-producers, find-hanging, abort: the partition"},
    {"broker-id", Takes::integer, "Describe-producers, find-hanging: this broker's replicas"},
    {"max-transaction-timeout", Takes::integer,
     "Find-hanging: maximum transaction timeout in minutes; default: 15"},
    {"start-offset", Takes::number, "Abort: the first offset of the transaction"},
    {"producer-id", Takes::number, "Abort: the producer ID, instead of --start-offset"},
    {"producer-epoch", Takes::integer, "Abort, with --producer-id"},
    {"coordinator-epoch", Takes::integer, "Abort, with --producer-id"},
};

std::string check_transactions(const Given& given) {
  const std::string& command = given.words().front();
  Rules rules(given);
  rules.needs("bootstrap-server");
  if (command == "describe") rules.needs("transactional-id");
  if (command == "forceTerminateTransaction") rules.needs("transactionalId");
  if (command == "describe-producers" || command == "abort")
    rules.needs("topic").needs("partition");
  if (command == "abort" && !given.has("start-offset")) {
    rules.demand(given.has("producer-id"),
                 "The transaction to abort must be identified either with --start-offset (for "
                 "brokers on 3.0 or above) or with --producer-id, --producer-epoch, and "
                 "--coordinator-epoch (for older brokers)");
    for (const auto* name : {"producer-epoch", "coordinator-epoch"}) {
      rules.demand(given.has(name), fmt::format("Missing required argument --{}", name));
    }
  }
  if (command == "find-hanging") {
    rules.demand(!given.has("partition") || given.has("topic"),
                 "The --partition argument requires --topic to be provided");
    rules.demand(given.has("topic") || given.has("broker-id"),
                 "The `find-hanging` command requires either --topic or --broker-id to limit the "
                 "scope of the search");
  }
  return rules.complaint();
}

int complain_of(const std::string& doing, const Error& error) {
  return complain(fmt::format("{}: {}. Enable debug logging for additional detail.", doing,
                              message_of(error.code)));
}

/// A table whose columns fit their content. A tab follows every column, including the last.
class Rows {
 public:
  explicit Rows(std::initializer_list<const char*> names) : table_(columns_of(names)) {}
  void add(std::vector<std::string> row) {
    row.emplace_back();
    table_.add(std::move(row));
  }
  void print() const { say("{}", table_.text('\t')); }

 private:
  static std::vector<Column> columns_of(std::initializer_list<const char*> names) {
    std::vector<Column> columns;
    for (const char* name : names) columns.push_back({name, 0, true});
    columns.push_back({""});
    return columns;
  }

  Columns table_;
};

template <class Value>
std::string or_none(const Value& value, const Value& absent) {
  return value == absent ? "None" : fmt::format("{}", value);
}

Task<int> list_transactions(Admin& admin, Given given) {
  client::TransactionFilter filter{.pattern = given.text("transactional-id-pattern")};
  const auto duration = given.number("duration-filter");
  if (duration && *duration >= 0) filter.open_for = std::chrono::milliseconds(*duration);
  const auto found = co_await admin.list_transactions(std::move(filter));
  if (!found) co_return complain_of("Failed to list transactions", found.error());
  Rows rows({"TransactionalId", "Coordinator", "ProducerId", "TransactionState"});
  for (const auto& each : found->all) {
    rows.add({each.id, fmt::to_string(each.coordinator.value()),
              fmt::to_string(each.producer.value()), each.state});
  }
  rows.print();
  for (const auto& [broker, error] : found->untold) {
    complain(fmt::format("WARN Broker {} does not tell of its transactions: {}", broker,
                         exception_text(error.code)));
  }
  co_return 0;
}

Task<int> describe_transaction(Admin& admin, Given given) {
  const std::string id = given.text("transactional-id");
  const std::string doing =
      fmt::format("Failed to describe transaction state of transactional-id `{}`", id);
  const auto described = co_await admin.describe_transactions({id});
  if (!described) co_return complain_of(doing, described.error());
  if (described->empty()) co_return complain_of(doing, {ErrorCode::transactional_id_not_found});
  const auto& found = described->front();
  if (found.error != ErrorCode::none) co_return complain_of(doing, {found.error});
  const bool is_open = found.started != no_timestamp;
  const std::int64_t now_ms = to_timestamp(admin.cluster().shard().clock().wall());
  std::vector<std::string> partitions;
  for (const auto& partition : found.partitions) partitions.push_back(fmt::format("{}", partition));
  Rows rows({"CoordinatorId", "TransactionalId", "ProducerId", "ProducerEpoch", "TransactionState",
             "TransactionTimeoutMs", "CurrentTransactionStartTimeMs", "TransactionDurationMs",
             "TopicPartitions"});
  rows.add({fmt::to_string(found.coordinator.value()), id, fmt::to_string(found.producer.value()),
            fmt::to_string(found.epoch.value()), found.state, fmt::to_string(found.timeout.count()),
            or_none(found.started, std::int64_t{no_timestamp}),
            is_open ? fmt::to_string(now_ms - found.started) : "None",
            fmt::format("{}", fmt::join(partitions, ","))});
  rows.print();
  co_return 0;
}

TopicPartition partition_given(const Given& given) {
  return {given.text("topic"),
          PartitionIndex(static_cast<std::int32_t>(given.number("partition").value_or(0)))};
}

BrokerId broker_of(const Given& given) {
  const auto id = given.number("broker-id");
  return id ? BrokerId(static_cast<std::int32_t>(*id)) : no_broker;
}

Task<Result<std::vector<ActiveProducer>>> producers_of(Admin& admin, TopicPartition partition,
                                                       BrokerId broker = no_broker) {
  CO_TRY(auto by_partition, co_await admin.describe_producers({partition}, broker));
  co_return std::move(by_partition.at(partition));
}

Task<int> describe_producers(Admin& admin, Given given) {
  const TopicPartition partition = partition_given(given);
  const BrokerId broker = broker_of(given);
  const auto producers = co_await producers_of(admin, partition, broker);
  if (!producers) {
    const std::string whom = broker == no_broker ? "leader" : fmt::format("broker {}", broker);
    co_return complain_of(
        fmt::format("Failed to describe producers for partition {} on {}", partition, whom),
        producers.error());
  }
  Rows rows({"ProducerId", "ProducerEpoch", "LatestCoordinatorEpoch", "LastSequence",
             "LastTimestamp", "CurrentTransactionStartOffset"});
  for (const auto& each : *producers) {
    rows.add({fmt::to_string(each.id.value()), fmt::to_string(each.epoch),
              fmt::to_string(each.coordinator_epoch), fmt::to_string(each.last_sequence),
              fmt::to_string(each.last_write), or_none(each.open_since, no_offset)});
  }
  rows.print();
  co_return 0;
}

/// The partitions to search. With --broker-id, only those with a replica on that broker.
Task<Result<PartitionsByLeader>> scope_of(Admin& admin, Given given) {
  std::vector<client::TopicMetadata> topics;
  if (given.has("topic")) {
    CO_TRY(topics, co_await admin.describe_topics({given.text("topic")}));
    if (topics.front().error != ErrorCode::none) co_return fail(topics.front().error);
  } else {
    CO_TRY(topics, co_await admin.list_topics());
  }
  const BrokerId broker = broker_of(given);
  for (auto& topic : topics) {
    std::erase_if(topic.partitions, [&](const client::PartitionMetadata& partition) {
      const bool is_there =
          broker == no_broker || std::ranges::count(partition.replicas, broker) > 0;
      const bool is_meant =
          !given.has("partition") || partition_given(given).partition == partition.index;
      return !is_there || !is_meant;
    });
  }
  co_return by_leader(topics);
}

Task<int> find_hanging(Admin& admin, Given given) {
  auto scope = co_await scope_of(admin, given);
  if (!scope) co_return complain_of("Failed to describe topics", scope.error());
  const auto found = co_await find_open_transactions(admin, *std::move(scope));
  if (!found) co_return complain_of("Failed to list transactions", found.error());
  if (!found->is_judged) {  // an unavailable coordinator may own a transaction
    co_return complain_of("Failed to list transactions", {ErrorCode::coordinator_not_available});
  }
  if (!found->completeness)
    co_return complain_of("Failed to describe producers", found->completeness.error());
  constexpr std::int64_t minute_ms = 60'000;
  const std::int64_t longest_ms = given.number("max-transaction-timeout").value_or(15) * minute_ms;
  const std::int64_t now_ms = to_timestamp(admin.cluster().shard().clock().wall());
  Rows rows({"Topic", "Partition", "ProducerId", "ProducerEpoch", "CoordinatorEpoch", "StartOffset",
             "LastTimestamp", "Duration(min)"});
  for (const auto& open : found->all) {
    const std::int64_t open_ms = now_ms - open.producer.last_write;
    if (open.fate != OpenTransaction::Fate::hanging || open_ms <= longest_ms) continue;
    rows.add({open.partition.topic, fmt::to_string(open.partition.partition.value()),
              fmt::to_string(open.producer.id.value()), fmt::to_string(open.producer.epoch),
              fmt::to_string(open.producer.coordinator_epoch),
              fmt::to_string(open.producer.open_since.value()),
              fmt::to_string(open.producer.last_write), fmt::to_string(open_ms / minute_ms)});
  }
  rows.print();
  co_return 0;
}

/// Like Kafka's tool, this does not verify that the transaction is hanging.
Task<int> abort_transaction(Admin& admin, Given given) {
  const TopicPartition partition = partition_given(given);
  ActiveProducer producer;
  if (const auto start = given.number("start-offset")) {
    const auto producers = co_await producers_of(admin, partition);
    if (!producers) {
      co_return complain_of(
          fmt::format("Failed to validate producer state for partition {}", partition),
          producers.error());
    }
    const auto found = std::ranges::find(*producers, Offset(*start), &ActiveProducer::open_since);
    if (found == producers->end()) {
      co_return complain(
          fmt::format("Could not find any open transactions starting at offset {} on partition {}",
                      *start, partition));
    }
    producer = *found;
  } else {
    producer.id = ProducerId(required(given.number("producer-id")));
    producer.epoch = static_cast<std::int32_t>(required(given.number("producer-epoch")));
    producer.coordinator_epoch =
        static_cast<std::int32_t>(required(given.number("coordinator-epoch")));
  }
  const auto done = co_await admin.end_hanging(partition, producer, machine::Outcome::abort);
  if (done) co_return 0;
  co_return complain_of(
      fmt::format("Failed to abort transaction AbortTransactionSpec(topicPartition={}, "
                  "producerId={}, producerEpoch={}, coordinatorEpoch={})",
                  partition, producer.id, producer.epoch, std::max(producer.coordinator_epoch, 0)),
      done.error());
}

Task<int> force_terminate(Admin& admin, Given given) {
  const std::string id = given.text("transactionalId");
  const auto owner = co_await admin.end_transaction(id);
  if (owner) co_return 0;
  co_return complain_of(fmt::format("Failed to force terminate transactionalId `{}`", id),
                        owner.error());
}

Task<int> run_transactions_tool(Session&, Admin& admin, Given given) {
  const std::string command = given.words().front();
  if (command == "list") co_return co_await list_transactions(admin, std::move(given));
  if (command == "describe") co_return co_await describe_transaction(admin, std::move(given));
  if (command == "describe-producers") {
    co_return co_await describe_producers(admin, std::move(given));
  }
  if (command == "find-hanging") co_return co_await find_hanging(admin, std::move(given));
  if (command == "abort") co_return co_await abort_transaction(admin, std::move(given));
  co_return co_await force_terminate(admin, std::move(given));
}

}  // namespace

const Tool transactions_tool{
    .name = "kafka-transactions",
    .what = "finds and ends transactions",
    .instead = "cairn transaction",
    .commands = "list|describe|describe-producers|find-hanging|abort|forceTerminateTransaction",
    .options = transactions_options,
    .main_class = "TransactionsCommand",
    .check = check_transactions,
    .run_with_admin = run_transactions_tool};

}  // namespace cairn::cli::kafka
