// SPDX-License-Identifier: Apache-2.0
// A program written against the client library of release 5b542d8. Without arguments it runs the
// checks that need no cluster.
#include <boost/asio/steady_timer.hpp>

#include <cairn/client/access_admin.hpp>
#include <cairn/client/security.hpp>
#include <cairn/client/token_admin.hpp>
#include <cairn/transport/sign_of_life.hpp>

#include "common.hpp"

namespace released {
namespace {

using runtime::Endpoint;

Task<> call_transactions(Producer& producer, Consumer& consumer) {
  is<std::optional<FailedRead>>(consumer.failed_read());
  const Result<GroupMetadata> group = consumer.group_metadata();
  is<Result<>>(co_await producer.init_transactions());
  is<Result<>>(co_await producer.begin());
  is<Result<>>(co_await producer.send_offsets(CommittedOffsets{}, *group));
  is<Result<>>(co_await producer.commit());
  is<Result<>>(co_await producer.abort());
  is<Remedy>(producer.remedy());
}

Task<> call_newer_admin(Admin& admin) {
  const Partitions partitions{first};
  is<Result<Answered>>(co_await admin.create_partitions("topic", 2, {}));
  is<ByPartition<ErrorCode>>(co_await admin.delete_group_offsets("group", partitions));
  is<Result<TransactionListings>>(co_await admin.list_transactions());
  is<Result<TransactionListings>>(co_await admin.list_transactions(TransactionFilter{}));
  is<Result<std::vector<TransactionDescription>>>(co_await admin.describe_transactions(Names{}));
  is<Result<ProducersByPartition>>(co_await admin.describe_producers(partitions));
  is<Result<ProducersByPartition>>(co_await admin.describe_producers(partitions, broker));
  is<ByPartition<Offset>>(co_await admin.undecided_offsets({}));
  is<Result<TransactionOwner>>(co_await admin.end_transaction("id"));
  is<Result<>>(co_await admin.end_hanging(first, ActiveProducer{}, machine::Outcome::abort));
  is<Result<QuorumDescription>>(co_await admin.describe_quorum_as_known());
  is<Result<Answered>>(co_await admin.add_voter(broker, DirectoryId{}, {}));
  is<Result<Answered>>(co_await admin.remove_voter(broker, DirectoryId{}));
  is<Result<std::vector<Feature>>>(co_await admin.describe_features());
  is<Result<Answered>>(co_await admin.update_features({}, FeatureChange::upgrade));
  is<Result<Answered>>(
      co_await admin.update_features({}, FeatureChange::upgrade, Admin::Effect::validate_only));
  is<Result<ReplicaSizes>>(co_await admin.replica_sizes({}, partitions));

  Cluster& cluster = admin.cluster();
  const Instant due = cluster.now() + news_of_topics;
  const AwaitedAnswer awaited(cluster, broker, due, [] { return true; });
  is<Result<BrokerId>>(co_await cluster.find_coordinator(CoordinatorKind::transaction, "id", due));
}

Task<> call_access_admin(AccessAdmin& admin) {
  const ScramUser user{"user", 1, 4096};
  is<Result<std::vector<AccessRule>>>(co_await admin.rules(AccessRule{}));
  is<Result<std::vector<Answered>>>(co_await admin.add_rules({}));
  is<Result<std::size_t>>(co_await admin.remove_rules(AccessRule{}));
  is<Result<std::vector<ScramUser>>>(co_await admin.users());
  is<Result<Answered>>(co_await admin.set_password(user, security::Secret{"password"}));
  is<Result<Answered>>(co_await admin.remove_password(user));
  is<Result<std::vector<ClientQuota>>>(co_await admin.quotas());
  is<Result<Answered>>(co_await admin.alter_quota(ClientQuota{}));
  co_await admin.stop();
}

Task<> call_token_admin(TokenAdmin& admin) {
  const TokenAdmin::Period period = minutes(1);
  const Result<DelegationToken> token = co_await admin.create(std::nullopt, Names{}, period);
  is<Result<WallTime>>(co_await admin.renew(token->hmac, period));
  is<Result<WallTime>>(co_await admin.expire(token->hmac, std::nullopt));
  is<Result<std::vector<DelegationToken>>>(co_await admin.list());
  co_await admin.stop();
}

Task<> call_all(runtime::Shard& shard) {
  runtime::asio::Network network(shard.context());
  co_await call_common(shard, network, {});
  Producer producer(shard, network, {}, {.transactional_id = "id"});
  Consumer consumer(shard, network, {}, {});
  is<ProcessorOptions>({Guarantee::exactly_once, 4, seconds(5), &producer});
  co_await call_transactions(producer, consumer);
  Admin admin(shard, network, {});
  co_await call_newer_admin(admin);
  AccessAdmin access(shard, network, {});
  co_await call_access_admin(access);
  TokenAdmin tokens(shard, network, {});
  co_await call_token_admin(tokens);
}

class OwnListener : public runtime::Listener {
 public:
  Result<> open() override {
    port_ = 1;
    return {};
  }
  Task<Result<std::unique_ptr<runtime::Stream>>> accept() override { co_return nullptr; }
  Endpoint local() const override { return {"own", port_}; }
  void close() override {}

 private:
  std::uint16_t port_ = 0;
};

class OwnNetwork : public runtime::Network {
 public:
  Task<Result<std::unique_ptr<runtime::Listener>>> bind(Endpoint) override {
    co_return std::make_unique<OwnListener>();
  }
  Task<Result<std::unique_ptr<runtime::Stream>>> connect(Endpoint) override { co_return nullptr; }
  std::unique_ptr<runtime::Stream> receive(std::unique_ptr<runtime::Departed>) override {
    return nullptr;
  }
};

void check_errors_and_fields() {
  Error error = fail(ErrorCode::network_exception, Cause::refused).error();
  expect(runtime::is_refused(error));
  auto& [code, why, cause] = error;
  code = ErrorCode::request_timed_out;
  expect(error.code == code && error.why == why && error.cause == cause);

  const PolledRecords polled{first, {}, Offset{1}, no_epoch, Offset{1}, true, nullptr};
  expect(polled.has_append_time);
  static_assert(static_cast<int>(MetricKind::histogram) == 3);
}

Task<> check_security(runtime::Shard& shard) {
  runtime::asio::Pool pool;
  runtime::asio::Disk disk(shard.context(), pool);
  const security::Keys unset = [](std::string_view) { return std::optional<std::string>(); };
  const std::expected<transport::ConnectionSecurity, std::string> plain =
      co_await load_security(disk, unset);
  expect(plain && !plain->tls && !plain->login);
  ClientOptions options;
  options.security = *plain;
}

Task<> check_all(runtime::Shard& shard) {
  co_await check_common(shard);
  check_errors_and_fields();
  co_await check_security(shard);

  OwnNetwork network;
  const auto listener = co_await network.listen({});
  expect(listener && (*listener)->local().port == 1);

  runtime::Turn turn;
  for (int i = 0; i < 2; ++i) const runtime::Turn::Held held = co_await turn.begin();

  boost::asio::steady_timer timer(shard.context(), milliseconds(1));
  co_await timer.async_wait(runtime::use_task);
  is<bool>(shard.context().is_run_by_asio());
  shard.metrics().gauge("lag", "The largest lag.", {}, MetricKind::greatest).set(1);
  shard.metrics().observe("age", "The largest age.", {}, [] { return 1.0; }, MetricKind::greatest);
}

}  // namespace
}  // namespace released

int main(int argc, char**) {
  using namespace released;
  if (argc > 1) call_shard_thread();
  runtime::asio::run_until_done(argc > 1 ? call_all : check_all, runtime::asio::Loop::asio);
}
