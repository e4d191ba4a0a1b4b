// SPDX-License-Identifier: Apache-2.0
#include "clients.hpp"

#include <cairn/base/required.hpp>

#include "reader.hpp"

namespace cairn::sweeps {
namespace {

using runtime::Task;

const std::string group_name = "readers";
constexpr std::size_t value_bytes = 130;  // a sector then holds parts of three or four batches

Task<> keep_result(Task<Result<>> task, std::shared_ptr<std::optional<Result<>>> result) {
  *result = co_await std::move(task);
}

Task<Result<>> repeat_until_done(runtime::Clock& clock, std::function<Task<Result<>>()> attempt) {
  const Instant deadline = clock.now() + step_limit;
  for (;;) {
    const Result<> done = co_await attempt();
    if (done || !is_retriable(done.error().code) || clock.now() >= deadline) co_return done;
    co_await clock.sleep_for(milliseconds(200));
  }
}

Task<Result<>> keep_no_local_segment(client::Admin& admin) {
  client::Configs change{{"local.retention.bytes", "1"}};
  CO_TRY(
      const client::Answered response,
      co_await admin.alter_configs(client::ResourceKind::topic, tiered.topic, std::move(change)));
  if (response.error != ErrorCode::none) co_return fail(response.error);
  co_return Result<>();
}

Task<Result<>> create_all(client::Admin& admin, int nodes) {
  std::vector<BrokerId> replicas;
  for (int id = victim; id <= nodes; ++id) replicas.emplace_back(id);
  const std::vector<BrokerId> reversed(replicas.rbegin(), replicas.rend());
  const std::string segment_bytes = "internal.segment.bytes";
  const client::Configs of_plain{{segment_bytes, "2500"}, {"index.interval.bytes", "400"}};
  const client::Configs of_compacted{{segment_bytes, "1500"}, {"cleanup.policy", "compact"}};
  const client::Configs of_tiered{{segment_bytes, "1500"},
                                  {"remote.storage.enable", "true"},
                                  {"local.retention.bytes", "2000"}};
  std::vector<client::NewTopic> topics{
      {led.topic, -1, -1, {{0, replicas}, {1, reversed}}, of_plain},
      {compacted.topic, -1, -1, {{0, replicas}}, of_compacted},
      {tiered.topic, -1, -1, {{0, replicas}}, of_tiered}};
  CO_TRY(const auto responses, co_await admin.create_topics(std::move(topics)));
  for (const client::Answered& response : responses) {
    // The response to an earlier attempt may have been lost.
    const bool exists = response.error == ErrorCode::topic_already_exists;
    if (response.error != ErrorCode::none && !exists) co_return fail(response.error);
  }
  co_return Result<>();
}

Task<Result<>> commit_offset(client::Admin& admin, Advance& offset) {
  offset.requested = offset.requested + 1;
  client::CommittedOffsets offsets;
  offsets[led].offset = offset.requested;
  CO_TRY(const auto errors, co_await admin.alter_group_offsets(group_name, std::move(offsets)));
  if (errors.at(led) != ErrorCode::none) co_return fail(errors.at(led));
  offset.acknowledged = offset.requested;
  co_return Result<>();
}

Task<Result<>> delete_before(client::Admin& admin, TopicPartition partition, Advance& start) {
  std::map<TopicPartition, Offset> before{{partition, start.requested}};
  CO_TRY(const auto starts, co_await admin.delete_records(std::move(before)));
  CO_TRY(start.acknowledged, starts.at(partition));
  co_return Result<>();
}

Task<Result<>> prefer_victim(client::Admin& admin, std::shared_ptr<const metadata::Image> image) {
  client::Placements placements;
  for (const auto& [id, topic] : image->topics) {
    for (const auto& [index, state] : topic->partitions) {
      if (state.replicas.front() == BrokerId(victim)) continue;
      std::vector<BrokerId> replicas(state.replicas.begin(), state.replicas.end());
      std::ranges::sort(replicas);
      placements[{topic->name, index}] = std::move(replicas);
    }
  }
  if (!placements.empty()) {
    CO_TRY(co_await admin.alter_reassignments(std::move(placements)));
  }
  CO_TRY(co_await admin.elect_leaders(client::Election::preferred, std::nullopt));
  co_return Result<>();
}

Task<Result<>> read_all(client::Admin& admin, std::shared_ptr<Readout> readout) {
  (void)co_await admin.cluster().refresh(admin.cluster().call_deadline());
  for (const TopicPartition& one : all_partitions) co_await read_partition(admin, one, *readout);
  const auto writer = co_await admin.describe_transactions(std::vector<std::string>(1, "writer"));
  const ErrorCode error = writer ? writer->front().error : writer.error().code;
  if (error != ErrorCode::none && error != ErrorCode::transactional_id_not_found) {
    readout->errors[transaction_states] = error;
  }
  const auto offsets = co_await admin.group_offsets(group_name);
  if (!offsets) readout->errors[group_offsets] = offsets.error().code;
  if (offsets && offsets->contains(led)) readout->group_offset = offsets->at(led).offset;
  co_return Result<>();
}

client::ProducerOptions transactional_options(const std::string& id) {
  client::ProducerOptions options;
  options.transactional_id = id;
  return options;
}

}  // namespace

struct Clients::Connections {
  Connections(world::Process& process, const client::ClientOptions& options, const std::string& id)
      : shard(process.shard()),
        admin(shard, process.network(), options),
        producer(shard, process.network(), options, {}),
        transactional(shard, process.network(), options, transactional_options(id)) {}

  runtime::Shard& shard;
  client::Admin admin;
  client::Producer producer, transactional;
};

Clients::Clients(Testbed& testbed) : testbed_(testbed) { restart(); }

Clients::~Clients() { testbed_.world().kill(client_host); }

void Clients::restart(const std::string& transactional_id) {
  testbed_.world().kill(client_host);
  world::Process& process = testbed_.world().start(client_host);
  const client::ClientOptions options{.bootstrap = testbed_.cluster().brokers(),
                                      .request_timeout = seconds(3),
                                      .api_timeout = seconds(20)};
  auto connections = std::make_shared<Connections>(process, options, transactional_id);
  connections_ = connections.get();
  process.own(std::move(connections));
}

void Clients::create_topics() {
  retry("creating the topics",
        [this] { return create_all(connections_->admin, testbed_.cluster().size()); });
}

void Clients::append(int rounds, const std::vector<TopicPartition>& partitions) {
  for (int i = 0; i < rounds; ++i) {
    run("producing", send_from(connections_->producer, add_round(partitions, Visibility::visible)));
  }
}

void Clients::append_tombstone() {
  ledger_.records.push_back({compacted, "deleted", "doomed"});
  run("producing", send_from(connections_->producer, ledger_.records.size() - 1));
  ledger_.records.push_back({compacted, "deleted", ""});
  run("producing a tombstone", send_from(connections_->producer, ledger_.records.size() - 1));
}

void Clients::transact(Ending ending, const std::vector<TopicPartition>& partitions) {
  run("a transaction", run_transaction(ending, partitions));
}

void Clients::commit_group_offset() {
  retry("committing an offset",
        [this] { return commit_offset(connections_->admin, ledger_.group_offset); });
}

void Clients::delete_records(const TopicPartition& partition, Offset before) {
  Advance& start = ledger_.log_starts[partition];
  start.requested = before;
  retry("deleting records",
        [this, partition, &start] { return delete_before(connections_->admin, partition, start); });
}

void Clients::elect_victim() {
  retry("an election",
        [this] { return prefer_victim(connections_->admin, testbed_.cluster().newest_image()); });
}

void Clients::lower_local_retention() {
  retry("changing a topic", [this] { return keep_no_local_segment(connections_->admin); });
}

Readout Clients::read() {
  const auto readout = std::make_shared<Readout>();
  run("reading", read_all(connections_->admin, readout));
  return *readout;
}

void Clients::run(std::string_view what, Task<Result<>> task) {
  if (!testbed_.problems().empty()) return;
  const auto result = std::make_shared<std::optional<Result<>>>();
  connections_->shard.tasks().spawn(keep_result(std::move(task), result));
  if (!testbed_.run_until([&result] { return result->has_value(); }, 3 * step_limit)) {
    testbed_.problems().push_back(fmt::format("{} does not end", what));
  } else if (const Result<>& ended = required(*result); !ended) {
    testbed_.problems().push_back(fmt::format(
        "{} fails: {} ({})", what, to_string(ended.error().code), ended.error().message()));
  }
}

void Clients::retry(std::string_view what, std::function<Task<Result<>>()> attempt) {
  run(what, repeat_until_done(connections_->shard.clock(), std::move(attempt)));
}

/// Returns the index of the round's first record in the ledger.
std::size_t Clients::add_round(const std::vector<TopicPartition>& partitions,
                               Visibility visibility) {
  const std::size_t first = ledger_.records.size();
  for (const TopicPartition& partition : partitions) {
    const std::size_t number = ledger_.records.size();
    // Some keys of the compacted topic are never overwritten, so its cleaned segments matter.
    const bool repeats = partition == compacted && number % 3 != 0;
    std::string value = fmt::format("v{}", number);
    value.resize(value_bytes, '.');
    ledger_.records.push_back(
        {partition, repeats ? "k" : fmt::format("k{}", number), std::move(value), visibility});
  }
  return first;
}

Task<Result<>> Clients::send_from(client::Producer& producer, std::size_t first) {
  std::vector<client::Delivery> deliveries;
  for (std::size_t i = first; i < ledger_.records.size(); ++i) {
    const SentRecord& sent = ledger_.records[i];
    client::ProducerRecord record;
    record.topic = sent.partition.topic;
    record.partition = sent.partition.partition;
    record.key = as_bytes(sent.key);
    if (!sent.value.empty()) record.value = as_bytes(sent.value);
    CO_TRY(client::Delivery delivery, co_await producer.send(record));
    deliveries.push_back(std::move(delivery));
  }
  for (std::size_t i = 0; i < deliveries.size(); ++i) {
    CO_TRY(const client::Delivered delivered, co_await deliveries[i].wait());
    ledger_.records[first + i].is_acknowledged = true;
    ledger_.records[first + i].offset = delivered.offset;
  }
  co_return Result<>();
}

Task<Result<>> Clients::run_transaction(Ending ending, std::vector<TopicPartition> partitions) {
  client::Producer& producer = connections_->transactional;
  CO_TRY(co_await producer.begin());
  const std::size_t first = add_round(partitions, Visibility::hidden);
  const auto expect = [&](Visibility visibility) {
    for (SentRecord& one : std::span(ledger_.records).subspan(first)) one.visibility = visibility;
  };
  CO_TRY(co_await send_from(producer, first));
  if (ending == Ending::none) co_return Result<>();
  if (ending == Ending::abort) co_return co_await producer.abort();
  expect(Visibility::either);
  CO_TRY(co_await producer.commit());
  expect(Visibility::visible);
  co_return Result<>();
}

}  // namespace cairn::sweeps
