// SPDX-License-Identifier: Apache-2.0
#include <cairn/coordinator/group_coordinator.hpp>

namespace cairn::coordinator {
namespace {

group::GroupConfig machine_config(const config::ServerConfig& server) {
  const config::ConsumerGroupConfig& consumer = server.group.consumer;
  return {.group_min_session_timeout = server.group.min_session_timeout,
          .group_max_session_timeout = server.group.max_session_timeout,
          .group_initial_rebalance_delay = server.group.initial_rebalance_delay,
          .group_max_size = server.group.max_size,
          .offset_metadata_max_bytes = server.offsets.metadata_max_bytes,
          .offsets_retention = server.offsets.retention,
          .offsets_retention_check_interval = server.offsets.retention_check_interval,
          .consumer_session_timeout = consumer.session_timeout.value,
          .consumer = {.max_size = consumer.max_size,
                       .assignors = consumer.assignors,
                       .may_upgrade = consumer.may_upgrade,
                       .may_downgrade = consumer.may_downgrade,
                       .regex_refresh_interval = consumer.regex_refresh_interval,
                       .fast_rebalance = consumer.fast_rebalance}};
}

ActorOptions actor_options(const config::ServerConfig& server) {
  ActorOptions options;
  options.load_bytes = static_cast<std::size_t>(server.offsets.load_buffer_size);
  options.commit_timeout = server.offsets.commit_timeout;
  options.codec = static_cast<record::Codec>(server.offsets.topic_compression_codec);
  return options;
}

}  // namespace

ErrorCode coordinator_error(ErrorCode of_log) {
  switch (of_log) {
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::not_enough_replicas:
    case ErrorCode::not_enough_replicas_after_append:
    case ErrorCode::request_timed_out:
      return ErrorCode::coordinator_not_available;
    case ErrorCode::not_leader_or_follower:
    case ErrorCode::fenced_leader_epoch:
    case ErrorCode::unknown_leader_epoch:
    case ErrorCode::kafka_storage_error:
      return ErrorCode::not_coordinator;
    case ErrorCode::message_too_large:
    case ErrorCode::record_list_too_large:
    case ErrorCode::invalid_fetch_size:
      return ErrorCode::unknown_server_error;
    default:
      return of_log;
  }
}

GroupCoordinator::GroupCoordinator(runtime::Shard& shard, const config::ServerConfig& config)
    : shard_(shard),
      config_(config),
      machine_config_(machine_config(config)),
      completed_rebalances_(shard.metrics().counter(
          "kafka_server_group_coordinator_metrics_group_completed_rebalance_count",
          "Completed rebalances of classic groups coordinated by this broker.")),
      consumer_rebalances_(shard.metrics().counter(
          "kafka_server_group_coordinator_metrics_consumer_group_rebalance_count",
          "Rebalances of consumer groups coordinated by this broker.")),
      view_(std::make_shared<ImageView>(config)),
      actors_(shard, offsets_topic, actor_options(config)),
      tasks_(shard.context()) {}

GroupCoordinator::~GroupCoordinator() = default;

void GroupCoordinator::start() { actors_.start(); }

runtime::Task<> GroupCoordinator::stop() {
  stopping_ = true;
  co_await actors_.stop();
  tasks_.cancel();
  co_await tasks_.join();
}

void GroupCoordinator::on_leading(const std::shared_ptr<partition::Partition>& partition,
                                  Epoch epoch) {
  if (!actors_.is_of_topic(*partition)) return;
  actors_.lead(partition, epoch,
               group::GroupMachine(machine_config_, view_, &consumer_rebalances_));
}

void GroupCoordinator::on_resigned(const std::shared_ptr<partition::Partition>& partition) {
  if (actors_.is_of_topic(*partition)) actors_.resign(*partition);
}

void GroupCoordinator::apply(std::shared_ptr<const metadata::Image> image) {
  std::vector<std::pair<std::string, TopicId>> gone;
  std::optional<metadata::Changes> changes;
  if (image_ && !actors_.all().empty()) {
    changes = metadata::difference(image_.get(), *image);
    for (const auto& change : changes->topics) {
      if (change.before && !change.after) gone.emplace_back(change.before->name, change.before->id);
    }
  }
  image_ = std::move(image);
  view_->advance(image_, changes);
  if (gone.empty()) return;
  for (const auto& [index, led] : actors_.all()) {
    led.actor->inform([gone](group::GroupMachine& machine, RequestId, Now now, Random&) {
      machine.topics_deleted(gone, now);
      return group::GroupMachine::Decision{};
    });
  }
}

Result<GroupCoordinator::ActorPtr> GroupCoordinator::actor_for(std::string_view group) const {
  TRY(auto led, actors_.of(group, image_.get()));
  return std::move(led.actor);
}

bool GroupCoordinator::is_ready_for(std::string_view group) const {
  const auto actor = actor_for(group);
  return actor && (*actor)->check();
}

const group::GroupMachine::Totals& GroupCoordinator::totals() {
  if (totals_) return *totals_;
  if (!stopping_) tasks_.spawn(forget_totals());
  auto& sum = totals_.emplace();
  for (const auto& [index, led] : actors_.all()) {
    const auto part = led.actor->machine().totals();
    sum.groups += part.groups;
    sum.offsets += part.offsets;
    sum.foreign_records += part.foreign_records;
    for (const auto& [state, count] : part.by_state) sum.by_state[state] += count;
    for (const auto& [state, count] : part.consumer_groups) sum.consumer_groups[state] += count;
  }
  return sum;
}

runtime::Task<> GroupCoordinator::forget_totals() {
  totals_.reset();
  co_return;
}

std::string GroupCoordinator::load_failure() const {
  const std::string why = actors_.load_failure();
  return why.empty() ? why : "the groups in " + why;
}

void GroupCoordinator::expose_group_counts(Metrics& metrics) {
  constexpr auto by_protocol = "kafka_server_group_coordinator_metrics_group_count";
  constexpr auto help = "Groups coordinated by this broker, by protocol: classic or consumer.";
  metrics.observe(by_protocol, help, {{"protocol", "classic"}},
                  [this] { return static_cast<double>(totals().groups); });
  metrics.observe(by_protocol, help, {{"protocol", "consumer"}}, [this] {
    std::size_t sum = 0;
    for (const auto& [state, count] : totals().consumer_groups) sum += count;
    return static_cast<double>(sum);
  });
  using enum group::ConsumerGroupState;
  for (const auto& [state, label] :
       {std::pair(empty, "empty"), std::pair(assigning, "assigning"),
        std::pair(reconciling, "reconciling"), std::pair(stable, "stable")}) {
    metrics.observe("kafka_server_group_coordinator_metrics_consumer_group_count",
                    "Consumer groups coordinated by this broker, by state: empty, assigning, "
                    "reconciling or stable.",
                    {{"state", label}}, [this, state] {
                      const auto& counts = totals().consumer_groups;
                      return counts.contains(state) ? static_cast<double>(counts.at(state)) : 0;
                    });
  }
}

void GroupCoordinator::expose(Metrics& metrics) {
  expose_group_counts(metrics);
  actors_.expose_load_times(metrics, "kafka_server_group_coordinator_metrics");
  const auto count = [&](const char* state, auto is_in_state) {
    metrics.observe(
        "kafka_server_group_coordinator_metrics_num_partitions",
        "Partitions of __consumer_offsets led by this broker, by state: loading, active or failed. "
        "Failed loads are logged and retried at least once a minute.",
        {{"state", state}}, [this, is_in_state] {
          return static_cast<double>(std::ranges::count_if(
              actors_.all(), [&](const auto& led) { return is_in_state(*led.second.actor); }));
        });
  };
  count("loading", [](const GroupActor& actor) {
    return actor.state() == GroupActor::State::loading && !actor.load_failure();
  });
  count("active",
        [](const GroupActor& actor) { return actor.state() == GroupActor::State::active; });
  count("failed", [](const GroupActor& actor) { return actor.load_failure().has_value(); });
  const auto observe = [&](const char* name, const char* help, auto read) {
    metrics.observe(name, help, {}, [this, read] { return static_cast<double>(read(totals())); });
  };
  using Totals = group::GroupMachine::Totals;
  const auto in = [](group::GroupState state) {
    return [state](const Totals& totals) {
      const auto found = totals.by_state.find(state);
      return found == totals.by_state.end() ? 0 : found->second;
    };
  };
  using enum group::GroupState;
  observe("kafka_coordinator_group_groupmetadatamanager_numgroups",
          "Classic groups coordinated by this broker.", [](const Totals& t) { return t.groups; });
  observe("kafka_coordinator_group_groupmetadatamanager_numoffsets", "Committed offsets stored.",
          [](const Totals& t) { return t.offsets; });
  observe("kafka_coordinator_group_groupmetadatamanager_numgroupsempty", "Groups without members.",
          in(empty));
  observe("kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance",
          "Groups waiting for members to join (PreparingRebalance).", in(preparing_rebalance));
  observe("kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance",
          "Groups waiting for the leader's assignment (CompletingRebalance).",
          in(completing_rebalance));
  observe("kafka_coordinator_group_groupmetadatamanager_numgroupsstable",
          "Groups whose members have their assignments.", in(stable));
  observe("kafka_coordinator_group_groupmetadatamanager_numforeignrecords",
          "Records of unsupported group types, which are retained but not used.",
          [](const Totals& t) { return t.foreign_records; });
}

}  // namespace cairn::coordinator
