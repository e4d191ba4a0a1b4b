// SPDX-License-Identifier: Apache-2.0
#include <cairn/broker/shares.hpp>
#include <cairn/coordinator/lost_brokers.hpp>

#include "share_partition.hpp"

namespace cairn::broker {
namespace {

Counter* acknowledgement_counter(Metrics& metrics, const char* type) {
  return &metrics.counter(
      "kafka_server_sharegroupmetrics_recordacknowledgements_total",
      "Records acknowledged by share consumers, by type: Accept, Release, Reject or Renew.",
      {{"acktype", type}});
}

}  // namespace

ShareMetrics::ShareMetrics(Metrics& metrics)
    : fetch_requests(metrics.counter(
          "kafka_server_brokertopicmetrics_totalsharefetchrequests_total", "ShareFetch requests.")),
      acknowledge_requests(
          metrics.counter("kafka_server_brokertopicmetrics_totalshareacknowledgementrequests_total",
                          "ShareAcknowledge requests.")),
      acknowledgements{
          acknowledgement_counter(metrics, "Accept"), acknowledgement_counter(metrics, "Release"),
          acknowledgement_counter(metrics, "Reject"), acknowledgement_counter(metrics, "Renew")},
      lock_timeouts(
          metrics.counter("kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total",
                          "Records of share groups whose lock expired.")),
      dead_letters(metrics.counter("kafka_server_sharegroupmetrics_deadletterqueuerecordcount",
                                   "Records written to dead-letter topics.")),
      failed_dead_letters(metrics.counter(
          "cairn_share_dead_letters_failed_total",
          "Records that were archived although their dead-letter record could not be written.")),
      load_time(metrics.histogram("kafka_server_sharegroupmetrics_partitionloadtimems",
                                  "Time to load a share partition on its leader.")) {}

Shares::Shares(Broker& broker, runtime::Network& network)
    : broker_(broker),
      coordinator_(broker.shard, config::share_broker_settings(broker.config)),
      sessions_(
          static_cast<std::size_t>(config::share_broker_settings(broker.config).max_sessions)),
      metrics_(broker.metrics),
      coordinators_(broker.shard, network, broker.node_id(), "share-state"),
      leaders_(broker.shard, network, broker.node_id(), "share-leaders"),
      tasks_(broker.shard.context()) {}

Shares::~Shares() = default;

void Shares::apply(std::shared_ptr<const metadata::Image> image) {
  coordinator::give_up_lost_brokers(coordinators_, *broker_.image(), *image);
  coordinator::give_up_lost_brokers(leaders_, *broker_.image(), *image);
  coordinator_.apply(std::move(image));
}

runtime::Task<> Shares::stop() {
  tasks_.cancel();
  co_await coordinator_.stop();
  co_await tasks_.join();
  co_await coordinators_.stop();
  co_await leaders_.stop();
}

void Shares::expose(Metrics& metrics) {
  coordinator_.expose(metrics);
  metrics.observe("kafka_server_sharesessioncache_sharesessionscount", "Open share sessions.", {},
                  [this] { return static_cast<double>(sessions_.size()); });
  metrics.observe("kafka_server_sharesessioncache_sharepartitionscount",
                  "Share partitions loaded on this broker.", {},
                  [this] { return static_cast<double>(partitions_.size()); });
  metrics.observe("kafka_server_sharepartitionmetrics_inflightmessagecount",
                  "Records between the start and end offsets of the loaded share partitions.", {},
                  [this] {
                    std::int64_t sum = 0;
                    for (const auto& [key, partition] : partitions_) sum += partition->in_flight();
                    return static_cast<double>(sum);
                  });
}

void Shares::spawn(runtime::Task<> task) {
  if (!tasks_.stopping()) tasks_.spawn(std::move(task));
}

Result<std::shared_ptr<SharePartition>> Shares::open(const share::ShareKey& key) {
  if (tasks_.stopping()) return fail(ErrorCode::not_leader_or_follower, "The broker is stopping.");
  if (auto known = find(key); known && known->check()) return known;
  const PartitionIndex index(key.partition);
  auto partition = broker_.partitions.find(key.topic, index);
  if (!partition) return fail(broker_.partitions.why_missing(key.topic, index));
  TRY(partition->check_leader());
  TRY(partition->check_restored(ErrorCode::not_leader_or_follower));
  auto opened = std::make_shared<SharePartition>(broker_, key, std::move(partition));
  partitions_[key] = opened;
  tasks_.spawn(SharePartition::run(opened));
  return opened;
}

std::shared_ptr<SharePartition> Shares::find(const share::ShareKey& key) const {
  const auto found = partitions_.find(key);
  return found != partitions_.end() ? found->second : nullptr;
}

void Shares::end_session(const share::SessionKey& key) {
  if (tasks_.stopping()) return;
  for (Broker* each : broker_.shards) {
    runtime::post(each->shard, [&partitions = each->shares->partitions_, key] {
      auto next = partitions.lower_bound({.group = key.group, .topic = {}});
      for (; next != partitions.end() && next->first.group == key.group; ++next) {
        next->second->release(key.member);
      }
    });
  }
}

void Shares::disconnect(share::ShareSessions::ConnectionId connection) {
  if (tasks_.stopping()) return;
  Broker& first = *broker_.shards.front();
  runtime::post(first.shard, [&shares = *first.shares, connection] {
    for (const auto& key : shares.sessions_.disconnect(connection)) shares.end_session(key);
  });
}

}  // namespace cairn::broker
