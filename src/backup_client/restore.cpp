// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup_client/restore.hpp>
#include <cairn/base/display.hpp>
#include <cairn/config/topic_config.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>

#include "record_restore.hpp"
#include "settings_restore.hpp"

namespace cairn::backup_client {

using backup::PlannedTopic;
using runtime::Task;

namespace {

std::string or_exact(const backup::PointHeader& header) {
  const backup::LastSeen& exact = header.last_exact;
  if (exact.point == 0) return "";
  return fmt::format(", or take the exact one of {} with --point {}", backup::time_text(exact.time),
                     exact.point);
}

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
    CO_TRY(backup::plan_retention(request(), plan(), records.oldest(),
                                  repository_.shard().clock().wall()));
    CO_TRY(co_await create_topics(client::Admin::Effect::validate_only));
    CO_TRY(co_await plan_additions());
    CO_TRY(backup::check_additions(request(), plan(), facts));
    if (options_.on_planned) options_.on_planned(result_);
    if (options_.is_dry_run) co_return Result<>();
    result_.has_incomplete_topics = !plan().topics.empty();
    CO_TRY(co_await create_topics(client::Admin::Effect::real));
    CO_TRY(co_await await_topics());
    CO_TRY(co_await records.run(request().advance, options_.on_progress));
    CO_TRY(co_await restore_settings());
    CO_TRY(co_await end_imports());
    result_.has_incomplete_topics = false;
    co_await await_readable();
    co_return Result<>();
  }

 private:
  const backup::RestoreRequest& request() const { return options_.request; }
  backup::RestorePlan& plan() { return result_.plan; }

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
    std::optional<std::uint64_t> number = request().point;
    if (!number) {
      number = backup::resumed_point(request(), facts, repository_.history_name());
      if (!number) co_return co_await choose_by_time();
    }
    if (!repository_.points().contains(*number)) {
      co_return invalid(fmt::format(
          "the backup has no point {}{}; `cairn backup list --points` shows those that it has",
          *number,
          request().point ? "" : ", from which an incomplete topic came; delete that topic"));
    }
    CO_TRY(result_.point, co_await repository_.load(*number));
    const backup::PointKind kind = result_.point.header.kind;
    if (kind == backup::PointKind::exact || request().takes_inexact || !request().point)
      co_return Result<>();
    co_return invalid(fmt::format(
        "point {} is {}, so transactions may be torn and partitions may be behind; add --inexact "
        "to restore it{}",
        *number, to_string(kind), or_exact(result_.point.header)));
  }

  Task<Result<>> choose_by_time() {
    std::uint64_t newest = repository_.points().rbegin()->first;
    if (const std::optional<std::int64_t> time = request().at) {
      const std::uint64_t last = newest;
      CO_TRY(newest, co_await repository_.point_at(*time));
      const Result<backup::StoredPoint> next = co_await repository_.read_point(newest + 1);
      if (!next && !is_damage(next.error())) co_return std::unexpected(next.error());
      if (!next && newest != last) {
        plan().notes.push_back(fmt::format(
            "point {} may be closer to that time, but it is pruned or damaged", newest + 1));
      }
    }
    CO_TRY(const backup::StoredPoint limit, co_await read_kept(newest));
    // Only the newest point knows of every deletion.
    const std::uint64_t whole = limit.header.last_whole.point;
    if (request().selection.included.size() == 1 && repository_.points().contains(whole)) {
      CO_TRY(const backup::Point point, co_await repository_.load(whole));
      CO_TRY(const auto last,
             backup::point_before_deletion(request(), point, repository_.points().begin()->first));
      if (last) co_return co_await load_before_deletion(*last);
    }
    co_return co_await load_usable(newest);
  }

  Task<Result<>> load_before_deletion(std::uint64_t last) {
    CO_TRY(const backup::StoredPoint limit, co_await read_kept(last));
    if (limit.header.last_whole != limit.header.last_exact && !request().takes_inexact) {
      co_return invalid(
          fmt::format("the topic was deleted, and the last point that has it, {}, is not exact; "
                      "add --inexact{}",
                      limit.header.last_whole.point, or_exact(limit.header)));
    }
    plan().notes.emplace_back("the topic was deleted later, so this is the last point that has it");
    co_return co_await load_usable(last);
  }

  Task<Result<>> load_usable(std::uint64_t newest) {
    CO_TRY(const backup::StoredPoint limit, co_await read_kept(newest));
    CO_TRY(const std::uint64_t number, backup::usable_point(request(), limit.header));
    if (const backup::LastSeen& whole = limit.header.last_whole; whole.point != number) {
      plan().notes.push_back(
          fmt::format("there is a newer point from {}, which is not exact; --inexact takes it",
                      backup::time_text(whole.time)));
    }
    CO_TRY(co_await read_kept(number));
    CO_TRY(result_.point, co_await repository_.load(number));
    co_return Result<>();
  }

  Task<Result<backup::StoredPoint>> read_kept(std::uint64_t number) {
    if (number >= repository_.points().begin()->first)
      co_return co_await repository_.read_point(number);
    co_return invalid(fmt::format("the restore needs point {}, which was pruned", number));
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
      if (some.empty()) break;
      CO_TRY(const auto answers, co_await target_.admin.create_topics(std::move(some), effect));
      for (const client::Answered& answer : answers) {
        CO_TRY(creation_outcome(answer, effect));
      }
    }
    co_return Result<>();
  }

  /// A repeated request finds its own topic. The import tells that from another one.
  static Result<> creation_outcome(const client::Answered& answer, client::Admin::Effect effect) {
    if (answer.error == ErrorCode::none) return {};
    if (answer.error == ErrorCode::topic_already_exists && effect == client::Admin::Effect::real)
      return {};
    if (answer.message.contains(config::import_key))
      return invalid("the target must be Cairn 0.4.0 or later; Apache Kafka cannot import offsets");
    if (answer.message.contains("Tiered Storage")) {
      return invalid(
          fmt::format("{} was tiered, and this cluster has no tiered storage; add "
                      "--config remote.storage.enable=false",
                      answer.name));
    }
    return fail(answer.error, "a topic cannot be created",
                fmt::format("the topic {} cannot be created ({}: {}); --config and "
                            "--replication-factor change what is requested",
                            answer.name, to_string(answer.error), answer.message));
  }

  /// Each topic must carry this restore's mark, or it is another's that was created meanwhile.
  Task<Result<>> await_topics() {
    client::Cluster& cluster = target_.cluster();
    cluster.follow_all();
    const Instant deadline = cluster.api_deadline();
    for (client::Backoff backoff(cluster.options());;) {
      CO_TRY(const backup::TargetFacts facts, co_await examine_target());
      CO_TRY(co_await cluster.refresh(deadline));
      const auto missing = std::ranges::find_if(plan().topics, [&](const PlannedTopic& topic) {
        const client::TopicMetadata* known = cluster.metadata().topic(topic.target);
        const auto mark = facts.topics.find(topic.target);
        return known == nullptr || std::ssize(known->partitions) < topic.partitions ||
               mark == facts.topics.end() ||
               (!topic.exists &&
                mark->second != topic.settings.at(std::string(config::import_key)));
      });
      if (missing == plan().topics.end()) co_return Result<>();
      if (co_await cluster.pause(backoff, deadline)) continue;
      co_return invalid(fmt::format(
          "another client has created or deleted the topic {} meanwhile; stop that client",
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

  /// Quotas and ACLs come last, because they may apply to this user.
  Task<Result<>> restore_settings() {
    SettingsRestore settings(target_, result_.point.state, plan(), client::Admin::Effect::real);
    const bool is_whole = request().is_of_whole_cluster();
    if (is_whole) {
      CO_TRY(co_await settings.restore_configs());
    }
    CO_TRY(co_await settings.restore_inherited());
    CO_TRY(co_await settings.restore_groups(request()));
    if (!is_whole) co_return Result<>();
    co_return co_await settings.restore_access();
  }

  /// In one request, so that applications find all topics complete at once.
  Task<Result<>> end_imports() {
    constexpr std::int8_t remove = 1;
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
