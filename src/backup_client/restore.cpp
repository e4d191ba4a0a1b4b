// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup_client/restore.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/required.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/config/topic_config.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>

#include "record_restore.hpp"
#include "settings_restore.hpp"
#include "source.hpp"

namespace cairn::backup_client {

using backup::PlannedTopic;
using runtime::Task;

namespace {

class Restore {
 public:
  Restore(Repository& repository, Clients& target, RestoreOptions options, Restoration& result)
      : repository_(repository), target_(target), options_(std::move(options)), result_(result) {}

  Task<Result<>> run() {
    CO_TRY(const backup::TargetFacts facts, co_await examine_target());
    CO_TRY(co_await choose_point(facts));
    std::vector<std::string> notes = std::move(plan().notes);
    CO_TRY(plan(), backup::plan_restore(request(), result_.point, facts));
    plan().notes.insert(plan().notes.begin(), notes.begin(), notes.end());
    result_.is_resumed = std::ranges::any_of(plan().topics, &PlannedTopic::exists);
    result_.has_incomplete_topics = result_.is_resumed;
    RecordRestore records(repository_, target_, result_.point, plan());
    CO_TRY(co_await records.check());
    for (const PlannedTopic& topic : plan().topics)
      result_.bytes[topic.source] = records.bytes_of(topic.source);
    CO_TRY(backup::check_lowered_retention(request(), result_.point, plan(), records.oldest(),
                                           records.sizes(), clock().wall()));
    CO_TRY(plan_retention(records));
    CO_TRY(co_await create_topics(client::Admin::Effect::validate_only));
    SpaceWatch space(target_, request(), plan());
    CO_TRY(co_await plan_space(space, records.sizes(), facts.brokers));
    CO_TRY(co_await plan_additions());
    CO_TRY(backup::check_additions(request(), plan(), facts));
    if (options_.on_planned) options_.on_planned(result_);
    if (options_.is_dry_run) co_return Result<>();
    result_.has_incomplete_topics = !plan().topics.empty();
    CO_TRY(co_await create_topics(client::Admin::Effect::real));
    CO_TRY(co_await await_topics());
    CO_TRY(co_await restore_inherited());
    records.importer().watch(space);
    CO_TRY(co_await records.run(request().advance, options_.on_progress));
    if (records.importer().has_dropped_markers()) {
      plan().notes.emplace_back(
          "a broker before Cairn 0.5.0 has rejected the transaction markers, so the position of a "
          "librdkafka consumer stays below the log end until a record is produced");
    }
    CO_TRY(co_await review_retention(records));
    CO_TRY(co_await records.confirm_topics());
    CO_TRY(co_await restore_settings());
    CO_TRY(co_await end_imports());
    result_.has_incomplete_topics = false;
    co_await await_readable();
    co_return Result<>();
  }

 private:
  const backup::RestoreRequest& request() const { return options_.request; }
  backup::RestorePlan& plan() { return result_.plan; }
  runtime::Clock& clock() { return repository_.shard().clock(); }

  Task<Result<backup::TargetFacts>> examine_target() {
    backup::TargetFacts facts;
    CO_TRY(const client::ClusterDescription cluster, co_await target_.admin.describe_cluster());
    facts.brokers = static_cast<int>(cluster.brokers.size() + cluster.fenced.size());
    CO_TRY(const auto topics, co_await target_.admin.list_topics());
    std::vector<std::string> wanted;
    for (const client::TopicMetadata& topic : topics) {
      const bool is_renamed = !request().new_name.empty();
      if (is_renamed ? topic.name != request().new_name
                     : !request().selection.contains(topic.name)) {
        if (backup::Selection().contains(topic.name)) facts.other_topics.push_back(topic.name);
        continue;
      }
      facts.topics[topic.name];
      wanted.push_back(topic.name);
    }
    std::vector<std::string> keys(1, std::string(config::import_key));
    CO_TRY(const auto marks,
           co_await target_.admin.describe_topic_configs(std::move(wanted), std::move(keys)));
    for (const auto& [name, entries] : marks) {
      for (const client::ConfigEntry& entry : entries) {
        if (entry.name == config::import_key) facts.topics[name] = entry.value.value_or("");
      }
    }
    CO_TRY(const auto groups, co_await target_.admin.list_groups());
    for (const client::GroupListing& group : groups) {
      if (group.state != "Empty" && group.state != "Dead") facts.active_groups.insert(group.id);
    }
    co_return facts;
  }

  Task<Result<>> choose_point(const backup::TargetFacts& facts) {
    std::set<std::uint64_t> kept;
    for (const auto& row : repository_.points()) kept.insert(row.first);
    CO_TRY(std::optional<std::uint64_t> number,
           backup::fixed_point(request(), facts, repository_.history_name(), kept));
    if (!number) {
      CO_TRY(const std::uint64_t newest, co_await newest_in_time());
      CO_TRY(number, co_await usable_up_to(newest));
    }
    CO_TRY(result_.point, co_await repository_.load(required(number)));
    co_return backup::check_fixed_point(request(), result_.point.header);
  }

  Task<Result<std::uint64_t>> newest_in_time() {
    const std::uint64_t last = repository_.points().rbegin()->first;
    const std::optional<std::int64_t> time = request().at;
    if (!time) co_return last;
    const std::int64_t soon = to_timestamp(clock().wall()) + 60'000;
    if (*time > soon)
      plan().notes.push_back(
          fmt::format("{} is in the future; check the time zone of --at", utc_text(*time)));
    CO_TRY(const std::uint64_t newest, co_await repository_.point_at(*time));
    const Result<backup::StoredPoint> next = co_await repository_.read_point(newest + 1);
    if (!next && !is_damage(next.error())) co_return std::unexpected(next.error());
    if (!next && newest != last) {
      plan().notes.push_back(fmt::format(
          "point {} may be closer to that time, but it is pruned or damaged", newest + 1));
    }
    if (next && next->header.time > soon) {
      plan().notes.push_back(
          fmt::format("point {} has a time in the future, so it and later ones may be closer to "
                      "that time; choose one with --point",
                      newest + 1));
    }
    co_return newest;
  }

  Task<Result<std::uint64_t>> usable_up_to(std::uint64_t newest) {
    CO_TRY(backup::StoredPoint limit, co_await read_kept(newest));
    // Only the newest point knows of every deletion.
    std::optional<std::uint64_t> last;
    const std::uint64_t whole = limit.header.last_whole.point;
    if (request().selection.included.size() == 1 && repository_.points().contains(whole)) {
      CO_TRY(const backup::Point point, co_await repository_.load(whole));
      CO_TRY(last,
             backup::point_before_deletion(request(), point, repository_.points().begin()->first));
    }
    if (last) {
      CO_TRY(limit, co_await read_kept(*last));
    }
    const auto kind = last ? backup::PointLimit::deletion : backup::PointLimit::time;
    CO_TRY(const backup::ChosenPoint chosen, backup::choose_point(request(), limit.header, kind));
    plan().notes.insert(plan().notes.end(), chosen.notes.begin(), chosen.notes.end());
    CO_TRY(co_await read_kept(chosen.number));
    co_return chosen.number;
  }

  Task<Result<backup::StoredPoint>> read_kept(std::uint64_t number) {
    if (number >= repository_.points().begin()->first)
      co_return co_await repository_.read_point(number);
    co_return invalid(fmt::format("the restore needs point {}, which was pruned", number));
  }

  Result<> plan_retention(const RecordRestore& records) {
    return backup::plan_retention(request(), result_.point, plan(), records.oldest(),
                                  clock().wall());
  }

  /// Records also expire during a long import.
  Task<Result<>> review_retention(const RecordRestore& records) {
    CO_TRY(plan_retention(records));
    if (!request().extends_retention) co_return Result<>();
    SettingsRestore settings(target_, result_.point.state, plan(), client::Admin::Effect::real);
    co_return co_await settings.restore_inherited();
  }

  Task<Result<>> plan_space(SpaceWatch& watch, backup::PartitionBytes sizes, int brokers) {
    CO_TRY(co_await target_.cluster().refresh(target_.cluster().api_deadline()));
    const backup::TargetSpace space = co_await watch.read();
    backup::note_oversized(plan(), sizes);
    co_return backup::plan_space(request(), plan(), sizes, space, brokers);
  }

  Task<Result<>> create_topics(client::Admin::Effect effect) {
    constexpr std::int32_t partitions_per_request = 2'000;
    const std::vector<PlannedTopic>& topics = plan().topics;
    for (auto topic = topics.begin(); topic != topics.end();) {
      std::vector<client::NewTopic> some;
      for (std::int64_t count = 0; topic != topics.end() && count < partitions_per_request;
           ++topic) {
        if (topic->exists) continue;
        count += topic->partitions;
        some.push_back({topic->target,
                        topic->partitions,
                        topic->replication_factor,
                        {},
                        {topic->settings.begin(), topic->settings.end()}});
      }
      CO_TRY(co_await create_within_quota(std::move(some), effect));
    }
    co_return Result<>();
  }

  /// A validation also uses the quota, so a repeated command would be rejected again. The quota is
  /// checked last, so a throttled topic is valid.
  Task<Result<>> create_within_quota(std::vector<client::NewTopic> topics,
                                     client::Admin::Effect effect) {
    const bool is_real = effect == client::Admin::Effect::real;
    while (!topics.empty()) {
      CO_TRY(const auto answers, co_await target_.create_topics(topics, effect));
      std::set<std::string> throttled;
      for (const client::Answered& answer : answers) {
        // A repeated request finds its own topic. The import mark tells that from another one.
        const bool is_repeated = answer.error == ErrorCode::topic_already_exists && is_real;
        if (answer.error == ErrorCode::throttling_quota_exceeded) {
          if (is_real) throttled.insert(answer.name);
        } else if (answer.error != ErrorCode::none && !is_repeated) {
          co_return co_await explain(answer);
        }
      }
      std::erase_if(topics, [&](const auto& topic) { return !throttled.contains(topic.name); });
      if (topics.empty()) break;
      if (!std::exchange(is_throttled_, true) && options_.on_wait)
        options_.on_wait("the quota controller_mutation_rate delays the creation of the topics");
      const bool has_slept = co_await clock().sleep_for(std::chrono::seconds(1));
      if (!has_slept) co_return fail(ErrorCode::request_timed_out, "cancelled");
    }
    co_return Result<>();
  }

  Task<Result<>> explain(client::Answered answer) {
    const auto found = std::ranges::find(plan().topics, answer.name, &PlannedTopic::target);
    const PlannedTopic topic =
        found == plan().topics.end() ? PlannedTopic{.target = answer.name} : *found;
    backup::Rejection rejection{answer.error, std::move(answer.message)};
    if (rejection.code == ErrorCode::invalid_config) {
      rejection.rejects_imports = co_await rejects_alone(topic, config::import_key);
      rejection.rejects_tiering = co_await rejects_alone(topic, "remote.storage.enable");
    }
    co_return std::unexpected(backup::explain_rejection(topic, rejection));
  }

  /// Whether the target rejects the topic's value of this key without the other settings.
  Task<bool> rejects_alone(const PlannedTopic& topic, std::string_view key) {
    const auto setting = topic.settings.find(std::string(key));
    if (setting == topic.settings.end()) co_return false;
    std::vector<client::NewTopic> probe(1, {topic.target, 1, topic.replication_factor, {}, {}});
    probe.front().configs.insert(*setting);
    const auto answers =
        co_await target_.create_topics(std::move(probe), client::Admin::Effect::validate_only);
    co_return answers && !answers->empty() && answers->front().error == ErrorCode::invalid_config;
  }

  /// Each topic must carry this restore's mark, or it is another's that was created meanwhile.
  /// Every broker must know it, because a coordinator that still knows a deleted topic of that name
  /// would remove the restored offsets with that one.
  Task<Result<>> await_topics() {
    client::Cluster& cluster = target_.cluster();
    cluster.follow_all();
    Source source(cluster);
    const Instant deadline = cluster.api_deadline();
    for (client::Backoff backoff(cluster.options());;) {
      CO_TRY(const backup::TargetFacts facts, co_await examine_target());
      CO_TRY(co_await cluster.refresh(deadline));
      CO_TRY(const backup::ClusterView view, co_await source.survey({}));
      const auto missing = std::ranges::find_if(plan().topics, [&](const PlannedTopic& topic) {
        const auto viewed = view.topics.find(topic.target);
        if (viewed == view.topics.end() || !view.is_agreed(viewed->second)) return true;
        const client::TopicMetadata* known = cluster.metadata().topic(topic.target);
        const auto mark = facts.topics.find(topic.target);
        return known == nullptr || std::ssize(known->partitions) < topic.partitions ||
               mark == facts.topics.end() ||
               (!topic.exists &&
                mark->second != topic.settings.at(std::string(config::import_key)));
      });
      if (missing == plan().topics.end()) co_return Result<>();
      if (co_await cluster.pause(backoff, deadline)) continue;
      co_return invalid(
          fmt::format("another client has created or deleted the topic {} meanwhile, or a broker's "
                      "metadata lags; stop that client, or run `cairn doctor`",
                      missing->target));
    }
  }

  Task<Result<>> plan_additions() {
    if (!request().is_of_whole_cluster()) co_return Result<>();
    backup::RestorePlan trial = {};
    SettingsRestore settings(target_, result_.point.state, options_.is_dry_run ? plan() : trial,
                             client::Admin::Effect::validate_only);
    CO_TRY(co_await settings.restore_configs());
    CO_TRY(co_await settings.restore_access());
    if (!options_.is_dry_run) plan().additions = std::move(trial.additions);
    co_return Result<>();
  }

  /// The brokers need a topic's cleanup policy during its import. Cluster-wide settings come first,
  /// because they change the target's defaults.
  Task<Result<>> restore_inherited() {
    SettingsRestore settings(target_, result_.point.state, plan(), client::Admin::Effect::real);
    if (request().is_of_whole_cluster()) {
      CO_TRY(co_await settings.restore_configs());
    }
    co_return co_await settings.restore_inherited();
  }

  /// Quotas and ACLs come last, because they may apply to this user.
  Task<Result<>> restore_settings() {
    SettingsRestore settings(target_, result_.point.state, plan(), client::Admin::Effect::real);
    CO_TRY(co_await settings.restore_groups(request()));
    if (!request().is_of_whole_cluster()) co_return Result<>();
    co_return co_await settings.restore_access();
  }

  /// In one request, so that applications find all topics complete at once.
  Task<Result<>> end_imports() {
    constexpr std::int8_t remove = std::to_underlying(config::AlterOperation::remove);
    constexpr std::size_t most_per_request = 10'000;
    std::set<std::string> left;
    for (const PlannedTopic& topic : plan().topics) left.insert(topic.target);
    client::Cluster& cluster = target_.cluster();
    const Instant deadline = cluster.api_deadline() + cluster.options().api_timeout;
    for (client::Backoff backoff(cluster.options()); !left.empty();) {
      protocol::IncrementalAlterConfigsRequest request;
      for (const std::string& name : left) {
        if (request.resources.size() == most_per_request) break;
        request.resources.push_back(
            {.resource_type = std::to_underlying(client::ResourceKind::topic),
             .resource_name = name,
             .configs = {{.name = std::string(config::import_key), .config_operation = remove}}});
      }
      const auto response = co_await cluster.call_any(std::move(request), deadline);
      ErrorCode code = code_of(response);
      for (std::size_t i = 0; response && i < response->responses.size(); ++i) {
        const auto& one = response->responses[i];
        if (one.error_code == ErrorCode::none) left.erase(one.resource_name);
        if (one.error_code != ErrorCode::none) code = one.error_code;
      }
      if (left.empty()) break;
      const bool may_pass = code == ErrorCode::none || is_retriable(code);
      if (co_await cluster.pause(backoff, may_pass ? deadline : Instant::min())) continue;
      co_return fail(
          code, "the import cannot be ended",
          fmt::format("{} cannot be removed from {} ({}); the user needs AlterConfigs on "
                      "the topic, also under the restored ACLs",
                      config::import_key, *left.begin(), to_string(code)));
    }
    co_return Result<>();
  }

  /// Leaders learn a moment later that the import has ended.
  Task<> await_readable() {
    std::map<TopicPartition, std::int64_t> latest;
    for (const PlannedTopic& topic : plan().topics) {
      for (std::int32_t i = 0; i < topic.partitions; ++i)
        latest[{topic.target, PartitionIndex(i)}] = -1;
    }
    (void)co_await target_.admin.list_offsets(std::move(latest));
  }

  Repository& repository_;
  Clients& target_;
  RestoreOptions options_;
  Restoration& result_;
  bool is_throttled_ = false;
};

}  // namespace

Task<Result<>> restore(Repository& repository, Clients& target, RestoreOptions options,
                       Restoration& restoration) {
  constexpr int most_choices = 3;
  for (int choice = 1;; ++choice) {
    Restore one(repository, target, options, restoration);
    const Result<> restored = co_await one.run();
    if (restored || !is_damage(restored.error())) co_return restored;
    // A concurrent `prune` may have deleted the chosen point, or one that the choice has read.
    const std::uint64_t point = restoration.point.header.number;
    CO_TRY(const bool have_changed, co_await repository.have_points_changed(repository.points()));
    if (!have_changed || repository.points().contains(point)) co_return restored;
    if (point != 0 || choice == most_choices) {
      co_return invalid(
          "the point was pruned meanwhile; pause `cairn backup prune`, and delete any incomplete "
          "topic before the next restore");
    }
    restoration = {};
  }
}

}  // namespace cairn::backup_client
