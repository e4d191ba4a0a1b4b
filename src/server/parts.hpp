// SPDX-License-Identifier: Apache-2.0
// What a node is made of, in the order of its making; destroyed in reverse. A part is null until
// its turn in start() has come. Owner: Node.
#pragma once

#include <optional>

#include <cairn/broker/initial_users.hpp>
#include <cairn/broker/listener_service.hpp>
#include <cairn/controller/controller.hpp>
#include <cairn/server/node.hpp>

#include "control_side.hpp"
#include "data_side.hpp"
#include "disk_monitor.hpp"
#include "exposure.hpp"
#include "node_security.hpp"
#include "remote_side.hpp"
#include "watched_disks.hpp"
#include "web_side.hpp"

namespace cairn::server {

using StartResult = std::expected<void, std::string>;

struct DescriptorShares;

struct Node::Parts {
  Parts(const Seams& with, config::ServerConfig configured);

  runtime::Task<StartResult> start();
  void interrupt();
  runtime::Task<> stop(Duration patience);

  config::ServerConfig config;
  WatchedDisks watched;
  Seams seams;  // with the watched disks
  transport::ConnectionDescriptors descriptors;
  std::vector<std::unique_ptr<DataSide>> shards;
  DataSide& data;  // the first of them, on whose shard the node itself runs
  NodeSecurity protection;
  std::unique_ptr<controller::Controller> controller;
  std::unique_ptr<DiskMonitor> disks;
  std::unique_ptr<RemoteSide> remote;    // of a broker with remote storage
  std::unique_ptr<ControlSide> control;  // of a node with the controller role
  std::unique_ptr<broker::InitialUsers> initial_users;
  metadata::Image
      stored_rules;  // ACLs and users on disk, for controller listeners until the quorum
  struct Sockets {
    std::vector<ControlSide::Socket> for_clients, for_controllers;
  };
  Sockets bound;  // and not served yet
  std::vector<BoundListener> listeners;
  std::string machine_name;  // once it was asked for
  std::unique_ptr<Acceptors> acceptors;
  std::unique_ptr<WebSide> web;
  runtime::Latch failed;
  NodeState state = NodeState::starting;
  BrokerEpoch broker_epoch = no_broker_epoch;
  std::vector<DirectoryId> registered_directories;
  std::string cluster_id;
  bool lacks_metadata = false;  // it lay on a disk that is new, beside others that are not
  struct Startup {
    bool under_way = false;
    bool interrupted = false;
    bool controller_runs = false;
    std::string given_up;  // why, if that was while it started
  };
  Startup startup;
  runtime::TaskGroup tasks;

 private:
  Parts(const Seams& with, config::ServerConfig configured, const DescriptorShares& shares);
  runtime::Task<StartResult> take_steps();
  runtime::Task<StartResult> lock_and_format();
  runtime::Task<storage::StartResult<storage::MetaProperties>> metadata_identity();
  runtime::Task<bool> has_lost_metadata(const storage::MetaProperties& formatted);
  runtime::Task<StartResult> bind_listeners();
  runtime::Task<StartResult> make_controller(DirectoryId metadata_id);
  runtime::Task<StartResult> find_cluster();
  runtime::Task<StartResult> start_controller();
  runtime::Task<StartResult> join_cluster();
  runtime::Task<> narrow(protocol::ApiRanges to);
  std::string why_no_controller(const Error& error) const;
  StartResult open_listeners();
  void start_accepting();
  runtime::Task<StartResult> start_http(console::Settings settings);
  void start_vitals();
  runtime::Task<> close_logs();
  /// All at the same time, each on its shard.
  template <class Work>
  auto on_each_shard(Work work) {
    return runtime::call_on_each(data.shard(), shards, std::move(work));
  }
  std::string load_failure() const;
  void introduce(DataSide& side) const;
  runtime::Task<> deliver(std::shared_ptr<const metadata::Image> image);
  runtime::Task<StartResult> protect();  // parts_security.cpp, as are the next seven
  runtime::Task<StartResult> read_stored_metadata();
  std::shared_ptr<const config::ServerConfig> effective_by(const metadata::Image& image) const;
  runtime::Task<StartResult> check_metadata();
  void introduce_self();
  void renew_protection();
  runtime::Task<> create_initial_users();
  runtime::Task<> retry_initial_users();
  runtime::Task<> watch_directories();
  runtime::Task<> watch_metadata_log();
  void give_up(std::string_view why);
  void report_failed_directories();  // report_places.cpp, as what follows
  void report_cordoned_directories();
  runtime::Task<> report_places(DataSide& side);
  runtime::Task<std::string> own_name();
  runtime::Task<std::vector<metadata::Endpoint>> advertised();
  std::vector<metadata::Endpoint> controller_endpoints() const;
  void open_control();
  runtime::Task<> deliver_to_control(std::shared_ptr<const metadata::Image> image);
  runtime::Task<Result<>> start_in_cluster();
  runtime::Task<> stop_control(Duration patience);
};

}  // namespace cairn::server
