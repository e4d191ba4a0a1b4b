// SPDX-License-Identifier: Apache-2.0
// The owner mark of a store that is emptied or corrupted while a broker reads and renews it.
#include "store_owner.hpp"

#include <gmock/gmock.h>

#include <cairn/base/crc32c.hpp>

#include "run_task.hpp"
#include "tests/unit/metadata/cluster.hpp"

namespace cairn::remote::store_owner_test {
namespace {

using runtime::HttpReply;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// A bucket with at most one object.
class MarkServer final : public runtime::HttpClient {
 public:
  runtime::Task<Result<HttpReply>> send(const runtime::HttpCall& call) override {
    if (before_request) before_request();
    const bool is_conditional = call.headers.contains("if-match");
    if (is_conditional && status_of_conditions) co_return HttpReply{*status_of_conditions};
    if (!mark && (is_conditional || call.method == "GET"))
      co_return HttpReply{.status = 404, .body = to_bytes("<Error><Code>NoSuchKey</Code></Error>")};
    const std::string etag = fmt::to_string(crc32c(mark.value_or(Bytes())));
    if (call.method == "GET") co_return HttpReply{200, {{"etag", etag}}, mark.value_or(Bytes())};
    if (is_conditional && call.headers.at("if-match") != etag) co_return HttpReply{412};
    mark = to_bytes(call.body);
    co_return HttpReply{200};
  }

  std::optional<Bytes> mark;
  std::optional<int> status_of_conditions;
  std::function<void()> before_request;
};

const config::RemoteStorageConfig in_bucket{
    .location = config::S3Location{.bucket = "bucket",
                                   .endpoint = "https://store.invalid",
                                   .access_key_id = "id",
                                   .secret_access_key = "secret"}};
const config::RemoteStorageConfig in_folder{.location = config::FolderLocation{"/store"}};

/// Broker 1, which has written the mark and has to add broker 2 to it.
struct Renewal {
  explicit Renewal(const config::RemoteStorageConfig& config)
      : store(open_store(config, seams)), owner(seams, *store, config, {BrokerId(1), "/data"}) {
    for (const char* folder : {"/store", "/data"})
      EXPECT_TRUE(run_task(simulation, process, process.disk().create_directory(folder)));
    owner.adopt(cluster.image, "cluster", 0);
    EXPECT_EQ(confirm(), "own");
    cluster.add_broker(2);
    owner.adopt(cluster.image, "cluster", 0);
  }
  std::string confirm() { return outcome_of(owner); }
  std::string outcome_of(StoreOwner& one) {
    const Result<Ownership> found = run_task(simulation, process, one.confirm());
    if (!found) return found.error().message();
    return *found == Ownership::own ? "own" : "foreign";
  }
  std::size_t marked_brokers() const {
    return tiering::decode_owner_mark(server.mark.value_or(Bytes())).value().brokers.size();
  }

  world::World simulation{1};
  world::Process& process = simulation.start("node");
  metadata::testing::Cluster cluster;
  MarkServer server;
  RemoteSeams seams{process.shard(), process.disk(), server};
  std::unique_ptr<ObjectStore> store;
  StoreOwner owner;
};

TEST(OwnerMark, is_not_written_into_a_bucket_that_is_emptied_during_its_renewal) {
  for (int step = 0;; ++step) {
    SCOPED_TRACE(step);
    Renewal renewal(in_bucket);
    const std::optional<Bytes> right_mark = renewal.server.mark;
    int requests = 0;
    renewal.server.before_request = [&] {
      if (requests++ == step) renewal.server.mark.reset();
    };
    const std::string outcome = renewal.confirm();
    if (requests <= step) break;
    EXPECT_THAT(outcome, HasSubstr("has vanished"));
    EXPECT_THAT(renewal.confirm(), HasSubstr("has vanished"));
    EXPECT_FALSE(renewal.server.mark);
    renewal.server.mark = right_mark;
    EXPECT_EQ(renewal.confirm(), "own");
    EXPECT_EQ(renewal.marked_brokers(), 2U);
  }
}

TEST(OwnerMark, is_not_written_into_a_folder_that_is_emptied_during_its_renewal) {
  for (int step = 0;; ++step) {
    SCOPED_TRACE(step);
    Renewal renewal(in_folder);
    world::SimMachine& machine = renewal.simulation.machine("node");
    int operations = 0;
    machine.faults().fails = [&](std::string_view, const std::string&) {
      if (operations++ != step) return false;
      for (const std::string& file : machine.files_below("/store/")) machine.damage(file, {});
      return false;
    };
    renewal.confirm();
    if (operations <= step) break;
    EXPECT_THAT(renewal.confirm(), HasSubstr("has vanished"));
    EXPECT_THAT(machine.files_below("/store/"), IsEmpty());
  }
}

TEST(OwnerMark, is_renewed_in_a_bucket_that_rejects_conditional_writes) {
  for (const int status : {400, 404, 412, 501}) {
    Renewal renewal(in_bucket);
    renewal.server.status_of_conditions = status;
    EXPECT_EQ(renewal.confirm(), "own") << status;
    EXPECT_EQ(renewal.marked_brokers(), 2U) << status;
  }
}

TEST(OwnerMark, returns_for_a_broker_that_had_read_it_but_not_yet_written_to_it) {
  Renewal renewal(in_bucket);
  ASSERT_EQ(renewal.confirm(), "own");
  StoreOwner second(renewal.seams, *renewal.store, in_bucket, {BrokerId(2), "/none"});
  second.adopt(renewal.cluster.image, "cluster", 0);
  const std::optional<Bytes> right_mark = renewal.server.mark;
  renewal.server.before_request = [&renewal, requests = 0]() mutable {
    if (++requests == 2) renewal.server.mark.reset();
  };
  EXPECT_THAT(renewal.outcome_of(second), HasSubstr("has vanished"));
  renewal.server.mark = right_mark;
  EXPECT_EQ(renewal.outcome_of(second), "own");
}

TEST(OwnerMark, is_replaced_after_a_corruption_only_by_a_broker_that_owned_it) {
  Renewal renewal(in_bucket);
  renewal.server.mark = to_bytes("corrupt");
  StoreOwner second(renewal.seams, *renewal.store, in_bucket, {BrokerId(2), "/none"});
  second.adopt(renewal.cluster.image, "cluster", 0);
  EXPECT_THAT(renewal.outcome_of(second), HasSubstr("stop all other copies"));
  EXPECT_EQ(renewal.server.mark, to_bytes("corrupt"));
  EXPECT_EQ(renewal.confirm(), "own");
  EXPECT_EQ(renewal.outcome_of(second), "own");
}

TEST(OwnerMark, proves_no_ownership_while_the_store_returns_it_corrupt) {
  Renewal renewal(in_bucket);
  renewal.server.before_request = [&renewal] { renewal.server.mark = to_bytes("corrupt"); };
  EXPECT_THAT(renewal.confirm(), HasSubstr("wrong checksum"));
}

}  // namespace
}  // namespace cairn::remote::store_owner_test
