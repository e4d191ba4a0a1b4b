// SPDX-License-Identifier: Apache-2.0
// A consumer group (KIP-848) of native consumers. In half of the seeds, some members use the
// classic protocol, so the group is converted in both directions.
#include <cairn/base/log.hpp>
#include <cairn/client/consumer.hpp>
#include <cairn/protocol/messages/consumer_group_heartbeat.hpp>
#include <cairn/protocol/messages/heartbeat.hpp>
#include <cairn/protocol/messages/sync_group.hpp>

#include "group_run.hpp"
#include "ownership_checker.hpp"
#include "tapped_network.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

struct ConsumerChoices {
  bool has_classic_members = false;
  bool commits_automatically = false;
};

GroupPlan draw_consumer_group_plan(Random& random, ConsumerChoices& choices) {
  GroupPlan plan =
      draw_group_plan(random, "consumer", static_cast<std::int32_t>(random.between(4, 6)));
  choices = {.has_classic_members = random.chance(0.5),
             .commits_automatically = random.chance(0.3)};
  plan.cluster.settings["group.min.session.timeout.ms"] = "1000";
  if (random.chance(0.25)) {
    plan.cluster.settings["cairn.group.consumer.fast.rebalance.enable"] = "false";
    plan.words += ", Kafka's rebalance timing";
  }
  if (choices.has_classic_members) plan.words += ", classic members";
  if (choices.commits_automatically) plan.words += ", automatic commits";
  if (choices.has_classic_members && !plan.sessions_may_expire) {
    // A classic member sends no heartbeats while its JoinGroup waits on a dead connection. Its
    // session then expires even though the fault was short, as in Kafka.
    ClusterFaults& faults = plan.cluster.faults;
    faults.kills = faults.kills || faults.crashes;
    faults.crashes = faults.all_at_once = faults.half_open = faults.lost_disks = false;
  }
  return plan;
}

class OwnershipListener : public client::RebalanceListener {
 public:
  OwnershipListener(OwnershipChecker& checker, world::Process& process, int member)
      : checker_(checker), process_(process), member_(member) {}

  /// Changes whenever a position may have been set anew (I5).
  int session() const { return session_; }

  runtime::Task<> assigned(std::vector<TopicPartition> partitions) override {
    ++session_;
    checker_.note_assignment(member_);
    for (const TopicPartition& one : partitions) {
      logging::debug("member {} acquires {}", member_, one);
      checker_.acquire(member_, one.partition.value(), process_.clock().now());
    }
    co_return;
  }
  /// The delay exposes a coordinator that does not wait for the release.
  runtime::Task<> revoked(std::vector<TopicPartition> partitions) override {
    if (!co_await process_.clock().sleep_for(1ms * process_.shard().random().between(0, 500))) {
      co_return;
    }
    co_await lost(std::move(partitions));
  }
  runtime::Task<> lost(std::vector<TopicPartition> partitions) override {
    for (const TopicPartition& one : partitions) {
      logging::debug("member {} releases {}", member_, one);
      checker_.release(member_, one.partition.value());
    }
    co_return;
  }

 private:
  OwnershipChecker& checker_;
  world::Process& process_;
  int member_;
  int session_ = 0;
};

template <class Response>
ErrorCode error_in(const TappedResponse& response) {
  const auto decoded = protocol::decode<Response>(response.body, response.version);
  ASSERT(decoded.has_value(), "the broker writes valid responses");
  return decoded->error_code;
}

class ConsumerGroupRun : private ConsumerChoices, public GroupRun {
 public:
  explicit ConsumerGroupRun(const RunOptions& options)
      : GroupRun(options,
                 [this](Random& random) { return draw_consumer_group_plan(random, *this); }),
        ownership_(plan_.expiry(), plan_.rebalance_timeout) {}

 private:
  runtime::Task<> take_part(world::Process& process, const Member& member) override {
    Random& random = process.shard().random();
    OwnershipListener listener(ownership_, process, member.id);
    runtime::Network& network = tapped_network(
        process, [this, id = member.id](const TappedResponse& one) { on_response(id, one); });
    client::Consumer consumer(process.shard(), network, options_of(member), draw_options(random));
    const Result<> subscribed = consumer.subscribe({group_topic}, &listener);
    if (!subscribed) note_failure(member, "subscribe", subscribed.error());
    while (!member.closes) {
      const auto polled = co_await consumer.poll(1s);
      if (co_await runtime::cancelled()) co_return;
      if (!polled) {
        note_failure(member, "poll", polled.error());
        break;
      }
      note_records(member, listener.session(), *polled);
      // A stall between the poll and the commit is what makes a removed member commit.
      if (plan_.sessions_may_expire && !is_healed_ && random.chance(0.2)) stall(member);
      if (!co_await process.clock().sleep_for(1ms * random.between(0, 300))) co_return;
      if (!commits_automatically && random.chance(0.7)) co_await commit(member, consumer);
    }
    const Result<> closed = co_await consumer.close();
    static_cast<void>(closed);  // the last commit can fail during a fault
  }

  client::ConsumerOptions draw_options(Random& random) const {
    client::ConsumerOptions options;
    options.group_id = group_name;
    options.offset_reset = client::OffsetReset::earliest;
    options.auto_commit = commits_automatically;
    options.auto_commit_interval = 1s;
    options.max_poll_interval = plan_.rebalance_timeout;
    if (has_classic_members && random.chance(0.5)) {
      options.assignors = {client::AssignorKind::cooperative_sticky};
      options.session_timeout = plan_.session_timeout;
      options.heartbeat_interval = 1s;
    } else {
      options.group_protocol = client::GroupProtocol::consumer;
      if (random.chance(0.3)) options.remote_assignor = "range";
    }
    return options;
  }

  void note_records(const Member& member, int session,
                    const std::vector<client::PolledRecords>& polled) {
    for (const client::PolledRecords& part : polled) {
      for (const record::RecordView& record : part.records) {
        const std::string value(as_text(*record.value));
        history_.polled.push_back(
            {member.id, session, part.partition, record.offset, value, ++history_.step});
        consumed_.insert(value);
      }
    }
  }

  runtime::Task<> commit(const Member& member, client::Consumer& consumer) {
    client::CommittedOffsets offsets;
    const std::size_t first = history_.commits.size();
    for (const TopicPartition& partition : consumer.assignment()) {
      const std::optional<Offset> position = consumer.position(partition);
      if (!position) continue;
      offsets[partition].offset = *position;
      history_.commits.push_back(
          {.group = group_name, .of = partition, .offset = *position, .invoked = ++history_.step});
    }
    const std::size_t end = history_.commits.size();
    const Instant began = world_.now();
    const Result<> committed = co_await consumer.commit(std::move(offsets));
    if (co_await runtime::cancelled()) co_return;
    for (std::size_t index = first; index < end; ++index) {
      Commit& one = history_.commits[index];
      one.completed = ++history_.step;
      if (!committed) continue;
      one.outcome = Outcome::ok;
      ownership_.note_commit(member.id, one.of.partition.value(), began);
    }
  }

  // ---- sessions ----

  void on_response(int member, const TappedResponse& response) {
    using protocol::ApiKey;
    ErrorCode error = ErrorCode::none;
    if (response.key == ApiKey::consumer_group_heartbeat) {
      error = error_in<protocol::ConsumerGroupHeartbeatResponse>(response);
    } else if (response.key == ApiKey::heartbeat) {
      error = error_in<protocol::HeartbeatResponse>(response);
    } else if (response.key == ApiKey::sync_group) {
      error = error_in<protocol::SyncGroupResponse>(response);
    } else {
      if (response.key == ApiKey::join_group) ownership_.note_rejoin(member, world_.now());
      return;
    }
    if (error == ErrorCode::none && is_current_coordinator(response.broker, response.requested)) {
      ownership_.renew(member, response.requested);
    }
  }

  void on_member_end(int id) override { ownership_.release_all(id); }

  // ---- the end ----

  std::string why_unstable() override {
    constexpr std::size_t fewest_records = 20;
    if (!ownership_.is_complete(plan_.partitions)) return "a partition has no owner, or two";
    const auto acknowledged = std::ranges::count(history_.sends, Outcome::ok, &Send::outcome);
    return std::cmp_less(acknowledged, fewest_records) ? "the producer makes no progress" : "";
  }

  std::string why_unfinished() override {
    for (const Send& send : history_.sends) {
      if (send.outcome != Outcome::ok || consumed_.contains(send.value)) continue;
      return fmt::format("no member consumed offset {} of {}", send.offset, send.to);
    }
    return why_unstable();
  }

  std::string committing_group() const override { return commits_automatically ? "" : group_name; }

  void add_results(RunResult& result, bool) override {
    for (const Violation& one : ownership_.violations()) result.violations.push_back(one);
  }

  OwnershipChecker ownership_;
  std::set<std::string> consumed_;
};

}  // namespace

RunResult simulate_consumer_groups(const RunOptions& options) {
  return ConsumerGroupRun(options).go();
}

}  // namespace cairn::simulation
