// SPDX-License-Identifier: Apache-2.0
// A controller alone on a simulated machine, with a subscriber to its images. The machine may be
// killed or lose its power, and begins a new life on the same disk. Invariant: one process at a
// time. Owner: a test.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include <cairn/controller/controller.hpp>

#include "simulation/world/world.hpp"
#include "tests/unit/config/testing.hpp"

namespace cairn::controller::testing {

using runtime::Task;

/// A machine with a controller on its second shard and a subscriber on its first.
class Stage {
 public:
  explicit Stage(std::uint64_t seed = 1, config::testing::Pairs pairs = {})
      : world_(seed), config_(config::testing::server(pairs)) {
    boot();
    EXPECT_TRUE(run(disk().create_directory("/data")));  // LogDirectories' work in a node
    EXPECT_TRUE(run(disk().sync_directory("/")));
  }
  ~Stage() {
    if (process_ != nullptr) world_.kill("node");
  }

  void boot() {
    process_ = &world_.start("node", 2);
    Identity identity;
    identity.cluster_id = "abcdefghijklmnopqrstuw";
    identity.directory = Uuid{1, 1234};
    identity.metadata_directory = "/data";
    identity.incarnation = Uuid::random(world_.random());
    identity.controller_endpoints = {{"CONTROLLER", "127.0.0.1", 9093, 0}};
    controller_ = std::make_shared<Controller>(process_->shard(1), process_->disk(1),
                                               process_->network(1), config_, identity);
    seen_ = std::make_shared<std::vector<std::shared_ptr<const metadata::Image>>>();
    controller_->subscribe(process_->shard(0),
                           [seen = seen_](auto image) { return note(seen, std::move(image)); });
    process_->own(controller_);
  }
  /// Both ends forget the controller: on to the next life.
  void crash() { end(&world::World::crash); }
  void kill() { end(&world::World::kill); }

  template <class T>
  T run(Task<T> task) {
    auto out = std::make_shared<std::optional<T>>();
    process_->shard(1).tasks().spawn(store(std::move(task), out));
    EXPECT_TRUE(world_.run_until([&] { return out->has_value(); })) << "the task never ended";
    return std::move(**out);
  }
  void run(Task<> task) { run(unit(std::move(task))); }
  template <class T>
  std::shared_ptr<std::optional<T>> start(Task<T> task) {
    auto out = std::make_shared<std::optional<T>>();
    process_->shard(1).tasks().spawn(store(std::move(task), out));
    return out;
  }

  void serve(std::vector<DirectoryId> directories = {Uuid{1, 1234}}) {
    const auto started = run(controller_->start());
    ASSERT_TRUE(started) << started.error().why;
    LocalBroker broker;
    broker.endpoints = {{"PLAINTEXT", "127.0.0.1", 9092, 0}};
    broker.log_dirs = std::move(directories);
    ASSERT_TRUE(run(controller_->register_local(broker)));
    ASSERT_TRUE(run(controller_->unfence_local()));
  }
  static protocol::CreateTopicsRequest creation(const std::string& name, std::int32_t partitions) {
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = partitions;
    topic.replication_factor = 1;
    return request;
  }
  ErrorCode create(const std::string& name, std::int32_t partitions = 1) {
    return run(controller_->create_topics(creation(name, partitions))).topics.at(0).error_code;
  }

  world::World& world() { return world_; }
  world::SimClock& clock() { return process_->clock(1); }
  runtime::Disk& disk() { return process_->disk(1); }
  Controller& controller() { return *controller_; }
  const metadata::Image& image() const { return *controller_->image(); }
  const auto& seen() const { return *seen_; }
  bool exists(const std::string& path) {
    return world_.machine("node").content("/data/__cluster_metadata-0/" + path).has_value();
  }

 private:
  static Task<> note(std::shared_ptr<std::vector<std::shared_ptr<const metadata::Image>>> seen,
                     std::shared_ptr<const metadata::Image> image) {
    seen->push_back(std::move(image));
    co_return;
  }
  template <class T>
  static Task<> store(Task<T> task, std::shared_ptr<std::optional<T>> out) {
    out->emplace(co_await std::move(task));
  }
  static Task<bool> unit(Task<> task) {
    co_await std::move(task);
    co_return true;
  }
  void end(void (world::World::*how)(const std::string&)) {
    controller_.reset();
    (world_.*how)("node");
    process_ = nullptr;
    boot();
  }

  world::World world_;
  config::ServerConfig config_;
  world::Process* process_ = nullptr;
  std::shared_ptr<Controller> controller_;
  std::shared_ptr<std::vector<std::shared_ptr<const metadata::Image>>> seen_;
};

}  // namespace cairn::controller::testing
