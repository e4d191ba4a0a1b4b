// SPDX-License-Identifier: Apache-2.0
// Each disk operation of a store in a folder fails in turn. What the store then confirms, also to a
// repeated call, survives a power loss.
#include "tier_stage.hpp"

namespace cairn::remote::folder_sweep_test {
namespace {

using runtime::Task;
using ::testing::HasSubstr;

struct Folder {
  explicit Folder(std::uint64_t seed) : simulation(seed) {
    EXPECT_TRUE(run(process.disk().create_directory("/store")));
    EXPECT_TRUE(run(process.disk().sync_directory("/")));
    for (const char* key : {"a/old", "a/upload.1.partial", "a/upload.other"})
      EXPECT_TRUE(run(store->put_bytes(key, to_bytes("old"))));
    machine.faults().fails = [this](std::string_view, const std::string&) {
      return faults.fails();
    };
  }
  template <class T>
  Result<T> run(Task<Result<T>> task) {
    return run_task(simulation, process, std::move(task));
  }

  world::World simulation;
  world::Process& process = simulation.start("node");
  world::SimMachine& machine = simulation.machine("node");
  NoServer server;
  CallFaults faults;
  std::unique_ptr<ObjectStore> store = open_store({.location = config::FolderLocation{"/store"}},
                                                  {process.shard(), process.disk(), server});
};

using Change = std::function<Result<>(Folder&)>;

/// `content` is what `key` must have after the change. An empty one stands for no object.
void expect_durable(const Change& change, const std::string& key, std::string_view content) {
  constexpr std::uint64_t power_losses = 8;
  for (std::uint64_t run = 0; !::testing::Test::HasFailure(); ++run) {
    const auto step = static_cast<int>(run / power_losses);
    Folder folder(run);
    folder.faults = {.first = step, .end = step + 1};
    const Result<> changed = change(folder);
    const bool has_met_fault = std::exchange(folder.faults, {}).calls > step;
    if (!changed) {
      EXPECT_THAT(changed.error().message(), HasSubstr("the folder /store cannot be used"));
      EXPECT_TRUE(change(folder)) << step;
    }
    folder.simulation.crash("node");
    EXPECT_EQ(folder.machine.content("/store/" + key).value_or(Bytes()), to_bytes(content)) << step;
    if (!has_met_fault) break;
  }
}

TEST(FolderSweep, a_written_object_is_durable) {
  const auto put = [](Folder& one) { return one.run(one.store->put_bytes("b/c", to_bytes("x"))); };
  expect_durable(put, "b/c", "x");
}

TEST(FolderSweep, a_shared_object_is_durable) {
  const auto put = [](Folder& one) {
    return one.run(one.store->put_shared("a/old", to_bytes("x"), BrokerId(1), IfMissing::fail));
  };
  expect_durable(put, "a/old", "x");
}

/// The backup takes an object that exists for the result of an earlier attempt, and builds on it.
TEST(FolderSweep, an_object_is_durable_if_its_creation_succeeds_or_finds_it) {
  for (const std::string key : {"a/new", "b/new"}) {
    const auto create = [&key](Folder& one) {
      const Result<> created = one.run(one.store->create(key, as_bytes("x")));
      return !created && runtime::is_already_there(created.error()) ? Result<>() : created;
    };
    expect_durable(create, key, "x");
  }
}

TEST(FolderSweep, a_deletion_is_durable) {
  expect_durable([](Folder& one) { return one.run(one.store->remove("a/old", 3)); }, "a/old", "");
}

/// A leftover may have records that the operator must erase.
TEST(FolderSweep, the_removal_of_leftovers_is_durable_and_spares_objects) {
  const auto clean = [](Folder& one) { return one.run(one.store->remove_unfinished("a/")); };
  expect_durable(clean, "a/upload.1.partial", "");
  expect_durable(clean, "a/upload.other", "old");
}

TEST(FolderSweep, a_failed_read_is_no_missing_object_and_a_failed_listing_no_empty_one) {
  Folder folder(1);
  for (const int step : {0, 1}) {
    folder.faults = {.first = step, .end = step + 1};
    EXPECT_EQ(code_of(folder.run(folder.store->get("a/old", {}))), ErrorCode::network_exception);
  }
  folder.faults = {.end = 1};
  EXPECT_EQ(code_of(folder.run(folder.store->list("a/"))), ErrorCode::network_exception);
}

TEST(FolderSweep, no_call_leaves_the_folder_or_works_without_it) {
  Folder folder(1);
  const auto codes = [&folder](ObjectStore& store, const std::string& key) {
    return std::set{code_of(folder.run(store.get(key, {}))),
                    code_of(folder.run(store.put_bytes(key, Bytes(1)))),
                    code_of(folder.run(store.put_shared(key, {}, BrokerId(1), IfMissing::create))),
                    code_of(folder.run(store.create(key, {}))),
                    code_of(folder.run(store.remove(key, 1))),
                    code_of(folder.run(store.remove_unfinished(key))),
                    code_of(folder.run(store.list(key + "/")))};
  };
  EXPECT_EQ(codes(*folder.store, "a/../../b"), std::set{ErrorCode::corrupt_message});
  EXPECT_EQ(codes(*folder.store, std::string("a\0b", 3)), std::set{ErrorCode::corrupt_message});
  const auto unmounted = open_store({.location = config::FolderLocation{"/unmounted"}},
                                    {folder.process.shard(), folder.process.disk(), folder.server});
  EXPECT_EQ(codes(*unmounted, "a/b"), std::set{ErrorCode::network_exception});
}

TEST(FolderSweep, a_folder_does_not_pass_its_files_off_as_earlier_versions) {
  Folder folder(1);
  EXPECT_EQ(code_of(folder.run(folder.store->list_as_of("a/", {}))), ErrorCode::invalid_config);
}

}  // namespace
}  // namespace cairn::remote::folder_sweep_test
