// SPDX-License-Identifier: Apache-2.0
// The clients of a run of the kind `operator`: a producer, and an operator that sends arbitrary
// administrative requests and ignores the responses. Invariant: the ledger knows of every
// acknowledged record, and of every DeleteRecords request before it is sent. Owner: the run.
#pragma once

#include <cairn/client/admin.hpp>

#include "operator_plan.hpp"
#include "record_ledger.hpp"

namespace cairn::simulation {

client::ClientOptions operator_options(const QuorumCluster& cluster);

class OperatorClients {
 public:
  using Requests = std::function<runtime::Task<>(client::Admin&)>;

  /// Draws which kinds of request the run has.
  OperatorClients(world::World& world, QuorumCluster& cluster, RecordLedger& ledger,
                  const OperatorPlan& plan);

  /// Creates the plan's topics and __consumer_offsets.
  bool create_topics();
  void start();
  void stop_operator() { world_.kill("operator"); }
  void stop_producer() { world_.kill("producer"); }
  /// Later records get timestamps that are this old.
  void backdate_records(std::chrono::milliseconds age) { record_age_ = age; }

  /// Runs the cluster until the requests have ended.
  void send(const Requests& requests);
  /// Returns false if `is_done` does not come true within a minute.
  bool repeat(const Requests& requests, const std::function<bool()>& is_done);
  /// Repeats the change until the metadata has it. An empty topic means the whole cluster, and an
  /// empty value the default.
  bool configure(const std::string& topic, const std::map<std::string, std::string>& settings);
  /// Repeats the request until the topic is deleted.
  bool remove(const std::string& topic);

  std::size_t request_count() const { return request_count_; }
  std::string words() const;

 private:
  using Request = runtime::Task<> (OperatorClients::*)(client::Admin&, std::string topic);
  struct Kind {
    std::string_view name;
    Request request;
  };

  runtime::Task<> produce(world::Process& process);
  runtime::Task<> operate(world::Process& process);
  bool create(const std::string& topic, const Settings& settings);
  std::string draw_topic();
  std::optional<TopicPartition> draw_partition(const std::string& topic);

  runtime::Task<> create_topic(client::Admin& admin, std::string topic);
  runtime::Task<> delete_topic(client::Admin& admin, std::string topic);
  runtime::Task<> protect(client::Admin& admin, std::string topic);
  runtime::Task<> add_partition(client::Admin& admin, std::string topic);
  runtime::Task<> delete_records(client::Admin& admin, std::string topic);
  runtime::Task<> set_retention(client::Admin& admin, std::string topic);
  runtime::Task<> set_local_retention(client::Admin& admin, std::string topic);
  runtime::Task<> set_other_setting(client::Admin& admin, std::string topic);
  runtime::Task<> switch_tiering(client::Admin& admin, std::string topic);
  runtime::Task<> switch_copying(client::Admin& admin, std::string topic);
  runtime::Task<> reassign(client::Admin& admin, std::string topic);
  runtime::Task<> elect(client::Admin& admin, std::string topic);
  runtime::Task<> rebuild_metadata(client::Admin& admin, std::string topic);
  runtime::Task<> replace_metadata(client::Admin& admin, std::string topic);

  world::World& world_;
  QuorumCluster& cluster_;
  RecordLedger& ledger_;
  const OperatorPlan& plan_;
  Random random_;
  std::vector<Kind> kinds_;
  std::chrono::milliseconds record_age_{0};
  std::size_t request_count_ = 0;
};

}  // namespace cairn::simulation
