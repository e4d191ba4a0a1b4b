// SPDX-License-Identifier: Apache-2.0
// Every key without effect is either restricted to values that Cairn implements, or has a reason
// here why ignoring it loses no data and weakens no protection.
#include <set>
#include <sstream>

#include <cairn/config/unsupported.hpp>

#include "testing.hpp"

namespace cairn::config {
namespace {

constexpr const char* harmless_keys = R"(
# Assignments are always computed on the coordinator's shard.
consumer.assignor.offload.enable group.consumer.assignor.offload.enable

# Threads, index files and Java loading of Kafka's tiered storage. Cairn has no custom metadata.
remote.log.index.file.cache.total.size.bytes remote.log.index.file.cache.ttl.ms
remote.log.manager.copy.quota.window.num remote.log.manager.copy.quota.window.size.seconds
remote.log.manager.expiration.thread.pool.size remote.log.manager.fetch.quota.window.num
remote.log.manager.fetch.quota.window.size.seconds remote.log.manager.follower.thread.pool.size
remote.log.manager.task.retry.backoff.max.ms remote.log.manager.task.retry.backoff.ms
remote.log.manager.task.retry.jitter remote.log.manager.thread.pool.size
remote.log.metadata.custom.metadata.max.bytes remote.log.metadata.manager.class.path
remote.log.metadata.manager.impl.prefix remote.log.metadata.manager.listener.name
remote.log.reader.max.pending.tasks remote.log.reader.threads remote.log.storage.manager.class.path
remote.log.storage.manager.impl.prefix
# Java plug-ins and threads of share and streams groups. Each type has one built-in assignor, and
# Kafka 4.4.0 assigns no warm-up tasks either.
group.share.assignor.offload.enable group.share.assignors group.share.dlq.manager.class.name
group.share.persister.class.name group.streams.assignor.offload.enable group.streams.assignors
group.streams.max.warmup.replicas group.streams.num.warmup.replicas
group.streams.topology.description.plugin.class share.assignor.offload.enable
share.coordinator.append.linger.ms share.coordinator.cached.buffer.max.bytes
share.coordinator.threads share.fetch.purgatory.purge.interval.requests streams.assignor.name
streams.assignor.offload.enable streams.num.warmup.replicas

# APIs that are not advertised (two-phase commit, client telemetry): clients are refused.
interval.ms match metrics
telemetry.max.bytes transaction.two.phase.commit.enable unstable.api.versions.enable
unstable.feature.versions.enable

# How a node obtains its own ticket or token. Without one it is refused by its peers.
sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin sasl.kerberos.ticket.renew.jitter
sasl.kerberos.ticket.renew.window.factor sasl.login.refresh.buffer.seconds
sasl.login.refresh.min.period.seconds sasl.login.refresh.window.jitter
sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms sasl.oauthbearer.assertion.algorithm
sasl.oauthbearer.assertion.claim.aud sasl.oauthbearer.assertion.claim.exp.seconds
sasl.oauthbearer.assertion.claim.iss sasl.oauthbearer.assertion.claim.jti.include
sasl.oauthbearer.assertion.claim.nbf.seconds sasl.oauthbearer.assertion.claim.sub
sasl.oauthbearer.assertion.file sasl.oauthbearer.assertion.private.key.file
sasl.oauthbearer.assertion.private.key.passphrase sasl.oauthbearer.assertion.template.file

# Read by plug-ins only, which are refused.
sasl.oauthbearer.scope.claim.name

# Store types are detected, ssl.enabled.protocols limits versions, and OpenSSL supplies random
# numbers. The checks of a new certificate's names guard against mistakes, not against clients.
ssl.allow.dn.changes ssl.allow.san.changes ssl.keystore.type ssl.protocol
ssl.secure.random.implementation ssl.truststore.type

# Read before the option table is.
config.providers

# Threads, buffers, timers and metrics of Kafka's implementation.
add.partitions.to.txn.retry.backoff.max.ms add.partitions.to.txn.retry.backoff.ms
alter.log.dirs.replication.quota.window.num alter.log.dirs.replication.quota.window.size.seconds
background.threads controller.performance.always.log.threshold.ms
controller.performance.sample.period.ms controller.quorum.append.linger.ms
controller.quorum.election.backoff.max.ms controller.socket.timeout.ms
delete.records.purgatory.purge.interval.requests early.start.listeners
fetch.purgatory.purge.interval.requests group.coordinator.append.linger.ms
group.coordinator.background.threads group.coordinator.cached.buffer.max.bytes
group.coordinator.threads internal.metadata.delete.delay.millis internal.metadata.log.segment.bytes
internal.metadata.max.batch.size.in.bytes kafka.metrics.polling.interval.secs
kafka.metrics.reporters log.dir.failure.timeout.ms metric.reporters metrics.num.samples
metrics.recording.level metrics.sample.window.ms num.io.threads num.network.threads
num.replica.alter.log.dirs.threads producer.purgatory.purge.interval.requests queued.max.requests
replica.socket.receive.buffer.bytes replication.quota.window.num
replication.quota.window.size.seconds server.max.startup.time.ms
socket.connection.setup.timeout.max.ms socket.connection.setup.timeout.ms
transaction.abort.timed.out.transaction.cleanup.interval.ms
)";

TEST(IgnoredKeys, are_all_classified) {
  std::set<std::string> classified;
  std::istringstream lines(harmless_keys);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line.starts_with('#') ? "" : line);
    for (std::string key; words >> key;) classified.insert(key);
  }
  std::set<std::string> ignored;
  for (const Scope scope :
       {Scope::broker, Scope::topic, Scope::group, Scope::client_metrics, Scope::quota}) {
    for (const Option& option : options(scope)) {
      if (option.effect == Effect::none && !is_restricted(option)) ignored.emplace(option.name);
    }
  }
  for (const auto& key : ignored) EXPECT_TRUE(classified.contains(key)) << key << " needs a reason";
  for (const auto& key : classified) EXPECT_TRUE(ignored.contains(key)) << key << " has an effect";
}

TEST(IgnoredKeys, that_name_a_plug_in_stop_the_start) {
  for (const Option& option : options(Scope::broker)) {
    if (!is_restricted(option)) continue;
    const Problems problems = testing::problems_of({{std::string(option.name), "example.Custom"}});
    ASSERT_EQ(problems.size(), 1u) << option.name;
    EXPECT_TRUE(problems.front().contains(option.name)) << problems.front();
  }
  testing::server(
      {{"principal.builder.class",
        "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"}});
}

}  // namespace
}  // namespace cairn::config
