// SPDX-License-Identifier: Apache-2.0
// Several processes create objects in one folder, and are suspended or killed meanwhile.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/remote/object_store.hpp>

#include "run_task.hpp"
#include "simulation/world/world.hpp"

namespace cairn::remote::folder_uploads_test {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class UntrustedServer final : public runtime::HttpClient {
 public:
  runtime::Task<Result<runtime::HttpReply>> send(const runtime::HttpCall&) override {
    co_return invalid("the server's certificate is not trusted");
  }
};

class FolderUploads : public ::testing::Test {
 protected:
  using Outcome = std::optional<Result<>>;

  FolderUploads() { EXPECT_TRUE(run(process.disk().create_directory("/data/a"))); }

  template <class T>
  Result<T> run(runtime::Task<Result<T>> task) {
    return run_task(simulation, process, std::move(task));
  }
  std::unique_ptr<ObjectStore> open(std::string root = "/data") const {
    return open_store({.location = config::FolderLocation{std::move(root)}}, seams);
  }
  void start(ObjectStore& store, std::string key, std::string_view content, Outcome& outcome) {
    process.shard().tasks().spawn(
        keep_result(store.create(std::move(key), as_bytes(content)), outcome));
  }
  world::SimMachine& machine() { return simulation.machine("node"); }
  std::vector<std::string> uploads() {
    std::vector<std::string> files = machine().files_below("/data/a/");
    std::erase_if(files, [](const std::string& name) { return !name.contains("upload"); });
    return files;
  }
  void leave(const std::string& name) {
    ASSERT_TRUE(run(runtime::write_file(process.disk(), "/data/a/" + name, Bytes(3),
                                        runtime::Durability::synced)));
  }
  /// As Cairn 0.4.0 holds it during a write.
  std::unique_ptr<runtime::DirectoryLock> lock() {
    return run(process.disk().lock("/data/a/lock.partial")).value();
  }

  world::World simulation{1};
  world::Process& process = simulation.start("node");
  UntrustedServer server;
  RemoteSeams seams{process.shard(), process.disk(), server};
  std::unique_ptr<ObjectStore> one = open(), other = open();
};

TEST_F(FolderUploads, run_in_parallel_and_are_not_listed_before_they_end) {
  auto held = lock();
  std::array<Outcome, 3> outcomes;
  for (std::size_t i = 0; i < outcomes.size(); ++i)
    start(*one, "a/" + std::to_string(i), "content", outcomes.at(i));
  simulation.run_for(1s);
  EXPECT_EQ(uploads().size(), outcomes.size());
  EXPECT_THAT(run(other->list("a/")).value(), IsEmpty());
  held.reset();
  simulation.run_for(1s);
  for (const Outcome& outcome : outcomes) EXPECT_TRUE(outcome && *outcome);
  EXPECT_EQ(run(other->list("a/")).value().size(), outcomes.size());
  EXPECT_THAT(uploads(), IsEmpty());
}

TEST_F(FolderUploads, only_one_of_a_name_succeeds_FLD3) {
  Outcome first, second;
  start(*one, "a/b", "first", first);
  start(*other, "a/b", "second", second);
  simulation.run_for(1s);
  ASSERT_TRUE(first && second);
  ASSERT_NE(first->has_value(), second->has_value());
  EXPECT_TRUE(runtime::is_already_there((*first ? *second : *first).error()));
  EXPECT_EQ(run(one->get("a/b", std::nullopt)).value(), to_bytes(*first ? "first" : "second"));
  EXPECT_THAT(uploads(), IsEmpty());
}

TEST_F(FolderUploads, keep_what_an_older_release_writes_under_its_lock_FLD3) {
  auto held = lock();
  Outcome outcome;
  start(*one, "a/b", "content", outcome);
  simulation.run_for(1s);
  leave("b");
  held.reset();
  simulation.run_for(1s);
  ASSERT_TRUE(outcome && !*outcome);
  EXPECT_TRUE(runtime::is_already_there(outcome->error()));
  EXPECT_EQ(run(one->get("a/b", std::nullopt)).value(), Bytes(3));
}

TEST_F(FolderUploads, the_next_process_removes_those_of_killed_ones_FLD4) {
  leave("upload.partial");
  leave("upload.0123456789abcdef.partial");
  EXPECT_TRUE(run(one->create("a/b", as_bytes("content"))));
  EXPECT_THAT(uploads(), IsEmpty());
}

TEST_F(FolderUploads, a_cleanup_is_durable_and_keeps_the_objects_and_the_lock) {
  ASSERT_TRUE(run(one->create("a/b", as_bytes("content"))));
  leave("upload.0123456789abcdef.partial");
  for (const char* path : {"/", "/data/a"}) ASSERT_TRUE(run(process.disk().sync_directory(path)));
  EXPECT_TRUE(run(one->remove_unfinished("a/")));
  EXPECT_TRUE(run(one->remove_unfinished("absent/")));
  EXPECT_FALSE(run(open("/unmounted")->remove_unfinished("a/")));
  simulation.crash("node");
  EXPECT_THAT(machine().files_below("/data/a/"), ElementsAre("/data/a/b", "/data/a/lock.partial"));
}

TEST_F(FolderUploads, one_whose_file_was_removed_is_repeated_FLD5) {
  auto held = lock();
  Outcome outcome;
  start(*one, "a/b", "content", outcome);
  simulation.run_for(1s);
  ASSERT_TRUE(run(other->remove_unfinished("a/")));
  held.reset();
  simulation.run_for(1s);
  ASSERT_TRUE(outcome && *outcome);
  EXPECT_EQ(run(one->get("a/b", std::nullopt)).value(), to_bytes("content"));
}

TEST_F(FolderUploads, a_failed_one_leaves_no_file) {
  machine().faults().space = machine().used() + 2;
  EXPECT_EQ(code_of(run(one->create("a/b", as_bytes("content")))), ErrorCode::network_exception);
  EXPECT_THAT(machine().files_below("/data/a/"), IsEmpty());
}

TEST_F(FolderUploads, errors_name_the_settings_of_the_caller) {
  seams.setting_names = {.url = "URL!", .ca_file = "CA!", .instance_metadata = "METADATA!"};
  const auto message_of = [this](const std::unique_ptr<ObjectStore>& store) {
    const Result<> created = run(store->create("a/b", as_bytes("content")));
    return created ? std::string() : std::string(created.error().message());
  };
  EXPECT_THAT(message_of(open("/unmounted")), HasSubstr("correct URL!"));
  config::S3Location s3{.bucket = "bucket", .endpoint = "https://store.invalid"};
  EXPECT_THAT(message_of(open_store({.location = s3}, seams)), HasSubstr("on EC2 METADATA!"));
  s3.access_key_id = s3.secret_access_key = "key";
  EXPECT_THAT(message_of(open_store({.location = s3}, seams)), HasSubstr("endpoint and CA!"));
}

}  // namespace
}  // namespace cairn::remote::folder_uploads_test
