// SPDX-License-Identifier: Apache-2.0
// The order of a survey: the cluster and the quorum through every address; the followers of the
// metadata log; the topics from one of those; and last the disks of each broker.
#include <algorithm>

#include <cairn/config/status_keys.hpp>
#include <cairn/survey/metadata_followers.hpp>
#include <cairn/survey/stop_surveyor.hpp>
#include <cairn/survey/surveyor.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

using diagnosis::StopFacts;
using runtime::Task;

/// What the broker at one address reports. Its client knows no other address.
struct BrokerView {
  std::unique_ptr<client::Admin> admin;
  Result<client::ClusterDescription> cluster;
  Result<client::QuorumDescription> quorum;

  /// A replaced leader has a lower epoch than its successor.
  auto freshness() const {
    const bool has_leader = cluster && quorum && quorum->leader != no_broker;
    return std::tuple(cluster.has_value(), has_leader, has_leader ? quorum->epoch : no_epoch,
                      quorum.has_value());
  }
};

Task<> fill_view(BrokerView& view) {
  view.cluster = co_await view.admin->describe_cluster();
  if (view.cluster) view.quorum = co_await view.admin->describe_quorum_as_known();
}

std::set<TopicPartition> writable_replicas(const protocol::DescribeLogDirsResponse& response,
                                           const diagnosis::BrokerFacts& broker) {
  std::set<TopicPartition> replicas;
  for (const auto& directory : response.results) {
    const status::Directory* const health = broker.health_of(directory.log_dir);
    const log::DiskState state = health == nullptr ? log::DiskState::healthy : health->state;
    if (directory.error_code != ErrorCode::none || broker.is_full(directory.log_dir) ||
        (state != log::DiskState::healthy && state != log::DiskState::slow))
      continue;
    for (const auto& topic : directory.topics) {
      for (const auto& one : topic.partitions) {
        if (!one.is_future_key) replicas.insert({topic.name, PartitionIndex(one.partition_index)});
      }
    }
  }
  return replicas;
}

/// Kafka's report is empty, so only DescribeLogDirs shows its failed directories.
Task<> add_disks(Inquiry& inquiry, BrokerId id, Result<>& outcome) {
  std::vector<std::string> keys = {std::string(config::status_node_key)};
  auto report = co_await query_report(inquiry.cluster, id, std::move(keys));
  if (!report && code_of(report) != ErrorCode::cluster_authorization_failed) {
    outcome = std::unexpected(report.error());
    co_return;
  }
  diagnosis::BrokerFacts& broker = inquiry.facts.brokers[id];
  const bool has_report = report.has_value();
  if (has_report) broker.report = *std::move(report);
  outcome = co_await add_directories(inquiry, id);
  if (has_report) co_return;
  // The report needs DescribeConfigs. Without it, only ample space shows that a disk is not full.
  for (const diagnosis::DirectoryFacts& one : broker.directories) {
    if (one.total_bytes <= 0 || one.is_low())
      broker.report.full_directories.push_back({.path = one.path});
  }
}

Task<Result<>> add_all_disks(Inquiry& inquiry, StopFacts& facts) {
  diagnosis::ClusterStatus& status = facts.status;
  std::map<BrokerId, Result<>> outcomes;
  std::vector<Task<>> steps;
  for (const client::BrokerNode& broker : status.cluster.brokers) {
    if (!status.silent.contains(broker.id))
      steps.push_back(add_disks(inquiry, broker.id, outcomes[broker.id]));
  }
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(steps));
  std::map<BrokerId, const status::Report*> reports;
  for (const auto& [id, outcome] : outcomes) {
    if (code_of(outcome) == ErrorCode::cluster_authorization_failed) co_return outcome;
    if (!outcome) {
      status.silent[id] = outcome.error().message();
      continue;
    }
    reports[id] = &inquiry.facts.brokers.at(id).report;
    facts.writable[id] = writable_replicas(inquiry.log_dirs.at(id), inquiry.facts.brokers.at(id));
  }
  status.storage = diagnosis::merge_storage(status.cluster, reports);
  co_return Result<>();
}

/// Metadata omits the topics that the user may not describe, and one of them could suffer.
Task<Result<>> check_all_topics_visible(client::Admin& admin, diagnosis::ClusterStatus status) {
  std::erase_if(status.cluster.brokers, [&status](const client::BrokerNode& one) {
    return status.silent.contains(one.id);
  });
  CO_TRY(const auto hidden, co_await query_hidden_topics(admin, status));
  std::vector<std::string> without_settings;
  for (const client::TopicMetadata& topic : status.topics) {
    if (!status.min_isr.contains(topic.name)) without_settings.push_back(topic.name);
  }
  const auto settings = co_await query_min_isr(admin.cluster(), std::move(without_settings));
  if (hidden.empty() && code_of(settings) != ErrorCode::topic_authorization_failed)
    co_return Result<>();
  co_return fail(ErrorCode::topic_authorization_failed,
                 "the command needs the Describe and DescribeConfigs permissions on all topics");
}

/// The surveyor is connected only to `source` while it reads the topics.
Task<Result<>> add_partitions(Surveyor& surveyor, BrokerId source, StopFacts& facts) {
  CO_TRY(StatusSurvey seen, co_await surveyor.survey_status(Selection()));
  if (seen.status.quorum && facts.status.quorum &&
      seen.status.quorum->epoch != facts.status.quorum->epoch)
    facts.followers = fail(ErrorCode::not_leader_or_follower, "the quorum has lost its leader");
  seen.status.silent = std::move(facts.status.silent);
  facts.status = std::move(seen.status);
  facts.source = source;
  Inquiry inquiry{surveyor.admin().cluster()};
  CO_TRY(co_await add_all_disks(inquiry, facts));
  const auto reporting = std::ranges::find_if(inquiry.facts.brokers, [&facts](const auto& one) {
    return one.second.report.node() != nullptr && facts.follows_metadata(one.first);
  });
  if (reporting != inquiry.facts.brokers.end()) {
    CO_TRY(co_await add_balancer_status(inquiry, reporting->first));
  }
  facts.status.awaits_share = balance::State::decode(inquiry.balancer).awaits_share();
  co_return co_await check_all_topics_visible(surveyor.admin(), facts.status);
}

/// One survey. stop() it before it is destroyed.
class StopInquiry {
 public:
  StopInquiry(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options)
      : shard_(shard), network_(network), options_(std::move(options)) {}

  Task<Result<StopFacts>> run(std::vector<client::BrokerNode> known_brokers) {
    for (const runtime::Endpoint& address : options_.bootstrap) views_[address];
    co_await contact(std::move(known_brokers));
    CO_TRY(const client::ClusterDescription first, best_view().cluster);
    co_await contact(first.brokers);
    const BrokerView& best = best_view();
    StopFacts facts;
    facts.status.cluster = *best.cluster;
    facts.status.quorum = best.quorum;
    if (code_of(best.quorum) == ErrorCode::cluster_authorization_failed)
      co_return std::unexpected(best.quorum.error());
    co_await contact(facts.status.cluster.brokers);
    if (facts.status.is_as_last_known()) {
      co_await contact(facts.status.cluster.fenced);
    } else if (best.quorum) {
      facts.followers = co_await find_metadata_followers(*best.admin);
    }
    note_failures(facts);
    const client::BrokerNode* const source = choose_source(facts);
    if (source == nullptr) co_return facts;
    Surveyor surveyor(shard_, network_, options_for(source->endpoint));
    const Result<> added = co_await add_partitions(surveyor, source->id, facts);
    co_await surveyor.stop();
    CO_TRY(added);
    co_return facts;
  }

  Task<> stop() {
    for (auto& [address, view] : views_) co_await view.admin->stop();
  }

  std::vector<Result<>> contacts() const {
    std::vector<Result<>> outcomes;
    for (const auto& [address, view] : views_)
      outcomes.push_back(view.cluster ? Result<>() : std::unexpected(view.cluster.error()));
    return outcomes;
  }

  /// Without any response, it has the most informative error.
  const BrokerView& best_view() const {
    const auto rank = [](const auto& entry) {
      const BrokerView& view = entry.second;
      return std::pair(view.freshness(),
                       view.cluster || !runtime::is_refused(view.cluster.error()));
    };
    return std::ranges::max_element(views_, {}, rank)->second;
  }

 private:
  client::ClientOptions options_for(const runtime::Endpoint& address) const {
    client::ClientOptions options = options_;
    options.bootstrap = {address};
    return options;
  }

  /// Queries these brokers, and every other address that has not been queried yet.
  Task<> contact(std::vector<client::BrokerNode> brokers) {
    for (const client::BrokerNode& broker : brokers) views_[broker.endpoint];
    std::vector<Task<>> queries;
    for (auto& [address, view] : views_) {
      if (view.admin) continue;
      view.admin = std::make_unique<client::Admin>(shard_, network_,
                                                   with_short_timeouts(options_for(address)));
      queries.push_back(fill_view(view));
    }
    co_await runtime::do_all(shard_.context(), std::move(queries));
  }

  void note_failures(StopFacts& facts) const {
    const client::ClusterDescription& cluster = facts.status.cluster;
    for (const client::BrokerNode& broker : cluster.brokers) {
      const BrokerView& view = views_.at(broker.endpoint);
      if (!view.cluster) facts.status.silent[broker.id] = view.cluster.error().message();
    }
    for (const client::BrokerNode& broker : cluster.fenced) {
      const auto found = views_.find(broker.endpoint);
      if (found == views_.end() || found->second.cluster) continue;
      if (runtime::is_refused(found->second.cluster.error())) facts.refusing.insert(broker.id);
    }
  }

  /// Null if no reachable broker has current metadata.
  static const client::BrokerNode* choose_source(const StopFacts& facts) {
    if (facts.status.is_as_last_known()) return nullptr;
    for (const client::BrokerNode& broker : facts.status.cluster.brokers) {
      if (!facts.status.silent.contains(broker.id) && facts.follows_metadata(broker.id))
        return &broker;
    }
    return nullptr;
  }

  runtime::Shard& shard_;
  runtime::Network& network_;
  client::ClientOptions options_;
  std::map<runtime::Endpoint, BrokerView> views_;
};

}  // namespace

StopSurveyor::StopSurveyor(runtime::Shard& shard, runtime::Network& network,
                           client::ClientOptions options)
    : shard_(shard), network_(network), options_(std::move(options)) {
  ASSERT(!options_.bootstrap.empty(), "a survey needs a bootstrap address");
}

Task<Result<StopFacts>> StopSurveyor::survey() {
  StopInquiry inquiry(shard_, network_, options_);
  Result<StopFacts> facts = co_await inquiry.run(known_brokers_);
  co_await inquiry.stop();
  contacts_ = inquiry.contacts();
  if (const auto& cluster = inquiry.best_view().cluster) known_brokers_ = cluster->brokers;
  if (code_of(facts) != ErrorCode::cluster_authorization_failed) co_return facts;
  co_return fail(ErrorCode::cluster_authorization_failed,
                 "the command needs the Describe permission on the cluster");
}

}  // namespace cairn::survey
