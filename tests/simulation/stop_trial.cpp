// SPDX-License-Identifier: Apache-2.0
#include "stop_trial.hpp"

#include <cairn/base/log.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/survey/stop_surveyor.hpp>

#include "workload.hpp"

namespace cairn::simulation {
namespace {

constexpr const char* stop_topic = "stops";
constexpr std::int32_t stop_partitions = 3;
/// Longer than a broker's session, after which the controller replaces a leader at the latest.
constexpr std::chrono::seconds time_for_writes{30};

runtime::Task<> request_stop_topic(client::Admin& admin) {
  std::vector<client::NewTopic> topics(1);
  topics[0].name = stop_topic;
  topics[0].partitions = stop_partitions;
  topics[0].replication_factor = 3;
  topics[0].configs["min.insync.replicas"] = "2";
  (void)co_await admin.create_topics(std::move(topics));
}

/// Sets `objection` to an empty string for a yes. The operator accepts the unavoidable outage of a
/// partition, because other topics may have one replica, but not that of the quorum.
runtime::Task<> ask_about_stop(world::Process& process, client::ClientOptions options, BrokerId id,
                               std::optional<std::string>& objection) {
  survey::StopSurveyor surveyor(process.shard(), process.network(), std::move(options));
  const Result<diagnosis::StopFacts> facts = co_await surveyor.survey();
  objection = facts ? "" : facts.error().message();
  if (!facts) co_return;
  for (const diagnosis::StopRisk& risk : diagnosis::stop_risks(*facts, {id})) {
    if (risk.is_unavoidable && risk.kind != diagnosis::StopRisk::Kind::quorum) continue;
    objection = describe(risk);
    break;
  }
}

runtime::Task<> write_each_partition(world::Process& process, client::ClientOptions options,
                                     bool& has_written) {
  client::ProducerOptions settings;
  settings.idempotent = false;
  client::Producer producer(process.shard(), process.network(), std::move(options), settings);
  for (std::int32_t index = 0; index < stop_partitions;) {
    client::ProducerRecord record;
    record.topic = stop_topic;
    record.partition = PartitionIndex(index);
    record.value = as_bytes("after the stop");
    auto delivery = co_await producer.send(record);
    if (!delivery) break;
    const auto delivered = co_await delivery->wait();
    if (!delivered) break;
    has_written = ++index == stop_partitions;
  }
  co_await process.clock().sleep_for(time_for_writes);  // the producer ends with its process
}

}  // namespace

bool StopTrial::create_topic() {
  return clients_.repeat(request_stop_topic,
                         [this] { return cluster_.newest_image()->topic(stop_topic) != nullptr; });
}

std::optional<Violation> StopTrial::run() {
  Random& random = world_.random();
  const bool has_one_voter = cluster_.roles(2) == Roles::broker;
  const int target = draw_node();
  const bool is_undisturbed = random.chance(0.15);
  if (!is_undisturbed) {
    if (random.chance(0.8)) fail_node(draw_node());
    for (int id = 1; id <= cluster_.size(); ++id) {
      if (random.chance(id == target ? 0.5 : 0.2))
        world_.fabric().cut("can-stop", QuorumCluster::host(id));
    }
  }
  bool is_permitted = false;
  for (int attempt = 0; attempt < 3 && !is_permitted; ++attempt) {
    cluster_.run_for(std::chrono::milliseconds(random.chance(0.3) ? 0 : random.between(0, 3'000)));
    is_permitted = may_stop(target);
  }
  if (!is_permitted) {
    if (!is_undisturbed || (has_one_voter && target == 1)) return std::nullopt;
    return Violation{"I70",
                     fmt::format("node {} of a healthy cluster may not stop: {}", target, answer_)};
  }
  if (cluster_.node(target).up()) cluster_.node(target).stop();
  cluster_.run_until([&] { return !cluster_.node(target).up() || cluster_.node(target).ended(); },
                     std::chrono::seconds(10));
  if (cluster_.node(target).up()) cluster_.kill(target);
  if (accepts_writes()) return std::nullopt;
  return Violation{"I70", fmt::format("writes fail after the permitted stop of node {}", target)};
}

/// Node 1 is the only voter of most clusters, and can then never stop.
int StopTrial::draw_node() {
  Random& random = world_.random();
  return static_cast<int>(random.between(random.chance(0.5) ? 1 : 2, cluster_.size()));
}

/// Writes survive each of these faults, unless the node is the only voter. An isolated node still
/// responds to the command, with old metadata.
void StopTrial::fail_node(int id) {
  const bool is_only_voter = id == 1 && cluster_.roles(2) == Roles::broker;
  const std::uint64_t kind = world_.random().below(is_only_voter ? 2 : 4);
  logging::debug("operator: node {} fails in way {}", id, kind);
  if (kind == 0) cluster_.kill(id);
  if (kind == 1) cluster_.crash(id);
  if (kind == 2) cluster_.node(id).stop();
  if (kind == 3) cluster_.isolate(id);
  world_.fabric().cut("writer", QuorumCluster::host(id));
}

bool StopTrial::may_stop(int id) {
  std::optional<std::string> objection;
  start_client(world_, "can-stop", [&](world::Process& process) {
    return ask_about_stop(process, operator_options(cluster_), BrokerId(id), objection);
  });
  cluster_.run_until([&objection] { return objection.has_value(); }, std::chrono::minutes(1));
  world_.kill("can-stop");
  answer_ = objection.value_or("the command did not end");
  logging::debug("operator: can-stop {}: {}", id, answer_.empty() ? "yes" : answer_);
  return answer_.empty();
}

bool StopTrial::accepts_writes() {
  bool has_written = false;
  start_client(world_, "writer", [&](world::Process& process) {
    return write_each_partition(process, operator_options(cluster_), has_written);
  });
  cluster_.run_until([&has_written] { return has_written; }, time_for_writes);
  world_.kill("writer");
  return has_written;
}

}  // namespace cairn::simulation
