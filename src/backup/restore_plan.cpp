// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/backup/restore_gaps.hpp>
#include <cairn/backup/restore_plan.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/topic_config.hpp>

namespace cairn::backup {
namespace {

/// An exact point that is so much older than an inexact one is not taken without a question.
constexpr std::int64_t most_ignored_ms = 30'000;

std::string target_name(const RestoreRequest& request, const std::string& source) {
  return request.new_name.empty() ? source : request.new_name;
}

/// Of the options with which the topics are created.
std::uint32_t options_checksum(const RestoreRequest& request) {
  std::string text = request.replication_factor ? fmt::to_string(*request.replication_factor) : "";
  for (const auto& [key, value] : request.overrides) text += fmt::format("\n{}={}", key, value);
  return crc32c(as_bytes(text));
}

/// Of the options that decide which point is restored.
std::uint32_t choice_checksum(const RestoreRequest& request) {
  return crc32c(as_bytes(fmt::format("{}\n{}\n{}", request.at_text, request.point.value_or(0),
                                     fmt::join(request.selection.included, ","))));
}

/// Another backup of the cluster has other points with the same numbers.
std::uint32_t content_checksum(const RestoreRequest& request, const Point& point) {
  const std::string time =
      MUTANT("RST8") ? "" : fmt::format("{}:{}", point.header.time, point.checksum);
  return crc32c(as_bytes(time), options_checksum(request));
}

/// Release 0.4.0 marks a topic with the checksum of --at alone.
bool is_same_choice(const RestoreRequest& request, std::uint32_t checksum) {
  return checksum == choice_checksum(request) || checksum == crc32c(as_bytes(request.at_text));
}

Result<> check_selection(const RestoreRequest& request, const Point& point) {
  const auto& deleted = point.state.deleted_topics;
  if (point.state.topics.empty() && !deleted.empty() && request.is_of_whole_cluster()) {
    const auto first =
        std::ranges::min_element(deleted, {}, [](const auto& row) { return row.second.point; });
    return invalid(fmt::format(
        "point {} has no topics, because all were deleted before; choose an earlier one with --at "
        "or --point, such as {} of {}",
        point.header.number, first->second.point, time_text(first->second.time)));
  }
  for (const std::string& entry : request.selection.included) {
    const auto is_named = [&](const auto& row) { return matches(entry, row.first); };
    if (std::ranges::any_of(point.state.topics, is_named)) continue;
    return invalid(fmt::format(
        "point {} of {} has no topic {}; `cairn backup list` shows the last point of each topic, "
        "which --point selects, with --inexact if it is not exact",
        point.header.number, time_text(point.header.time), entry));
  }
  return {};
}

void inherit_defaults(const Topic& topic, PlannedTopic& planned) {
  const auto inherit = [&](std::span<const char* const> keys) {
    for (const char* key : keys) {
      const auto value = topic.effective.find(key);
      if (value != topic.effective.end() && !planned.settings.contains(key))
        planned.inherited.insert(*value);
    }
  };
  inherit(inherited_keys);
  if (planned.setting("cleanup.policy").contains("compact")) inherit(compaction_keys);
  if (planned.is_uploaded()) inherit(tiering_keys);
  // The target compares a local limit with the total one when it creates the topic.
  for (const std::string total : {"retention.bytes", "retention.ms"}) {
    if (planned.settings.contains("local." + total) && planned.inherited.contains(total))
      planned.settings.insert(*planned.inherited.find(total));
  }
}

PlannedTopic plan_topic(const RestoreRequest& request, const std::string& name, const Topic& topic,
                        int brokers, RestorePlan& plan) {
  PlannedTopic planned{.source = name,
                       .target = target_name(request, name),
                       .partitions = topic.partitions,
                       .settings = request.overrides};
  planned.replication_factor = request.replication_factor.value_or(
      static_cast<std::int16_t>(std::min<int>(topic.replication_factor, brokers)));
  for (const auto& [key, value] : topic.overrides) {
    if (config::find(config::Scope::topic, key) == nullptr) {
      plan.notes.push_back(fmt::format("{}: the setting {} does not exist here", name, key));
    } else if (is_portable_setting(key)) {
      planned.settings.try_emplace(key, value);
    }
  }
  inherit_defaults(topic, planned);
  if (!topic.has_settings)
    plan.unrestored.push_back(fmt::format("the settings of {}, which the backup lacks", name));
  return planned;
}

Result<> plan_topics(const RestoreRequest& request, const Point& point, const TargetFacts& target,
                     RestorePlan& plan) {
  std::vector<std::string> existing, fewer_replicas;
  for (const auto& [name, topic] : point.state.topics) {
    if (!request.selection.contains(name)) continue;
    const ImportMark mark{history_name(point.header.cluster_id),
                          name,
                          point.header.number,
                          request.advance,
                          choice_checksum(request),
                          content_checksum(request, point)};
    const auto there = target.topics.find(target_name(request, name));
    if (there != target.topics.end() && there->second.empty()) {
      existing.push_back(there->first);
      continue;
    }
    if (there != target.topics.end()) {
      ImportMark other = ImportMark::parse(there->second).value_or(ImportMark());
      other.at_checksum = mark.at_checksum;
      // Release 0.4.0 marks a topic with the checksum of the options alone.
      if (other.options_checksum == options_checksum(request))
        other.options_checksum = mark.options_checksum;
      if (other.text() != mark.text()) {
        return invalid(fmt::format(
            "{0} is incomplete after another restore, of {1} at point {2} with --advance {3}{4}; "
            "repeat that command, or run `cairn topic delete {0}`",
            there->first, other.topic, other.point, other.advance,
            other.options_checksum == mark.options_checksum || other.point != mark.point
                ? ""
                : " and another --config, --replication-factor or URL"));
      }
    }
    PlannedTopic& planned =
        plan.topics.emplace_back(plan_topic(request, name, topic, target.brokers, plan));
    planned.settings[std::string(config::import_key)] = mark.text();
    planned.exists = there != target.topics.end();
    if (!request.replication_factor && planned.replication_factor < topic.replication_factor)
      fewer_replicas.push_back(name);
  }
  if (!existing.empty() && !request.skips_existing) {
    return invalid(fmt::format(
        "the cluster already has {}, and a restore never overwrites a topic; restore one under "
        "another name with --topic and --as, delete it first, or add --skip-existing",
        some_of(existing)));
  }
  if (!existing.empty()) plan.notes.push_back("skipped, because they exist: " + some_of(existing));
  if (!fewer_replicas.empty()) {
    plan.notes.push_back(fmt::format("fewer replicas than before, because the cluster has {}: {}",
                                     counted(target.brokers, "broker"), some_of(fewer_replicas)));
  }
  return {};
}

void plan_offsets(const Point& point, std::int64_t advance, RestorePlan& plan) {
  std::map<std::string_view, const PlannedTopic*> planned;
  for (const PlannedTopic& topic : plan.topics) planned[topic.source] = &topic;
  std::set<std::string> lowered;
  std::map<std::string, std::vector<std::string>> left_out;
  const auto add = [&](OffsetsByGroup& to, const std::string& group,
                       const TopicPartition& partition, GroupOffset offset) {
    const auto topic = planned.find(partition.topic);
    const auto copy = point.state.copies.find(partition);
    if (topic == planned.end()) return;
    const TopicId id = point.state.topics.at(partition.topic).id;
    if (!offset.topic_id.is_zero() && offset.topic_id != id) return;  // of a deleted topic
    if (copy == point.state.copies.end()) {
      left_out[group].push_back(fmt::format("{}", partition));
      return;
    }
    if (offset.offset > copy->second.end) lowered.insert(group);
    // Retention may delete the copy's records before a group that has read them all continues.
    if (offset.offset >= copy->second.end) offset.offset = copy->second.end + advance;
    // An offset from OffsetFetch comes first, and is newer than one from the log.
    to[group].try_emplace({topic->second->target, partition.partition}, std::move(offset));
  };
  for (const auto& [key, offset] : point.state.offsets) {
    if (key.transaction == no_producer) add(plan.groups, key.group, key.partition, offset);
  }
  for (const auto& [key, start] : point.state.share_starts)
    add(plan.share_groups, key.first, key.second, {.offset = start});
  for (const auto& [group, partitions] : left_out) {
    plan.unrestored.push_back(
        fmt::format("the offsets of the group {} for {}, of which the point has no copy", group,
                    some_of(partitions)));
  }
  if (lowered.empty()) return;
  // At an exact point, such an offset was beyond the source's log end too.
  const std::string groups = some_of({lowered.begin(), lowered.end()});
  if (point.header.kind == PointKind::exact) {
    plan.notes.push_back("offsets beyond the restored records are lowered to the log end for " +
                         groups);
  } else {
    plan.unrestored.push_back(fmt::format(
        "records that {} had consumed; those offsets are lowered to the log end", groups));
  }
}

/// Members would reset their offsets as soon as a topic that they subscribe to is complete.
Result<> leave_out_active_groups(const RestoreRequest& request, const TargetFacts& target,
                                 RestorePlan& plan) {
  std::vector<std::string> active;
  for (const std::string& group : target.active_groups) {
    if (plan.groups.erase(group) + plan.share_groups.erase(group) > 0) active.push_back(group);
  }
  if (active.empty()) return {};
  const std::string what = fmt::format(
      "the offsets of {}, because only a group without members can be changed", some_of(active));
  if (request.skips_active_groups) {
    plan.notes.push_back("skipped: " + what);
  } else if (!request.new_name.empty()) {
    plan.unrestored.push_back(what);
  } else {
    return invalid(
        fmt::format("cannot restore {}; stop those consumers, or add --skip-active-groups", what));
  }
  return {};
}

void add_notes(const RestoreRequest& request, const Point& point, RestorePlan& plan) {
  const PointHeader& header = point.header;
  std::set<std::string_view> sources;
  for (const PlannedTopic& topic : plan.topics) sources.insert(topic.source);
  if (request.is_of_whole_cluster() && !header.selection.empty())
    plan.notes.push_back("the backup has only " + header.selection);
  for (const auto& [copy, loss] : point.state.losses) {
    if (sources.contains(loss.partition.topic)) plan.notes.push_back(describe(loss));
  }
  std::vector<std::string> deleted;
  for (const auto& [topic, seen] : point.state.deleted_topics) {
    if (!request.selection.contains(topic.first)) continue;
    deleted.push_back(fmt::format("{} (--point {})", topic.first, seen.point));
  }
  if (!deleted.empty())
    plan.notes.push_back("topics that were deleted or dropped before this point: " +
                         some_of(deleted));
  const auto is_changelog = [](std::string_view name) { return name.ends_with("-changelog"); };
  if (std::ranges::any_of(sources, is_changelog)) {
    plan.notes.emplace_back(
        "delete the state.dir of Kafka Streams applications before they start: their local state "
        "is newer than the restored changelogs");
  }
}

std::string or_exact(const PointHeader& header) {
  const LastSeen& exact = header.last_exact;
  if (exact.point == 0) return "";
  return fmt::format(", or take the exact one of {} with --point {}", time_text(exact.time),
                     exact.point);
}

}  // namespace

std::string PlannedTopic::setting(const std::string& key) const {
  for (const Settings* some : {&settings, &inherited}) {
    if (const auto value = some->find(key); value != some->end()) return value->second;
  }
  return {};
}

bool PlannedTopic::is_uploaded() const {
  const auto is_true = [this](const std::string& key) {
    return text::parse_boolean(setting(key)).value_or(false);
  };
  return is_true("remote.storage.enable") && !is_true("remote.log.copy.disable");
}

std::string ImportMark::text() const {
  return fmt::format("{}:{}:{}:{:08x}:{:08x}:{}", topic, point, advance, at_checksum,
                     options_checksum, cluster_id);
}

std::optional<ImportMark> ImportMark::parse(std::string_view text) {
  const std::vector<std::string_view> parts = text::split(text, ':');
  if (parts.size() < 6) return std::nullopt;
  const ImportMark mark{.cluster_id = std::string(parts[5].data(), text.data() + text.size()),
                        .topic = std::string(parts[0]),
                        .point = text::number<std::uint64_t>(parts[1]).value_or(0),
                        .advance = text::number<std::int64_t>(parts[2]).value_or(0),
                        .at_checksum = text::number<std::uint32_t>(parts[3], 16).value_or(0),
                        .options_checksum = text::number<std::uint32_t>(parts[4], 16).value_or(0)};
  return mark.text() == text ? std::optional(mark) : std::nullopt;
}

std::optional<std::uint64_t> resumed_point(const RestoreRequest& request, const TargetFacts& target,
                                           std::string_view cluster_id) {
  for (const auto& [name, value] : target.topics) {
    const std::optional<ImportMark> mark = ImportMark::parse(value);
    if (mark && mark->cluster_id == cluster_id && request.selection.contains(mark->topic) &&
        target_name(request, mark->topic) == name && is_same_choice(request, mark->at_checksum))
      return mark->point;
  }
  return std::nullopt;
}

Result<std::optional<std::uint64_t>> fixed_point(const RestoreRequest& request,
                                                 const TargetFacts& target,
                                                 std::string_view cluster_id,
                                                 const std::set<std::uint64_t>& kept) {
  const std::optional<std::uint64_t> number =
      request.point ? request.point : resumed_point(request, target, cluster_id);
  if (!number || kept.contains(*number)) return number;
  return invalid(fmt::format(
      "the backup has no point {}{}; `cairn backup list --points` shows those that it has", *number,
      request.point ? "" : ", from which an incomplete topic came; delete that topic"));
}

Result<> check_fixed_point(const RestoreRequest& request, const PointHeader& header) {
  if (header.kind == PointKind::exact || request.takes_inexact || !request.point) return {};
  return invalid(fmt::format(
      "point {} is {}, so transactions may be torn and partitions may be behind; add --inexact to "
      "restore it{}",
      header.number, to_string(header.kind), or_exact(header)));
}

Result<std::optional<std::uint64_t>> point_before_deletion(const RestoreRequest& request,
                                                           const Point& point,
                                                           std::uint64_t oldest) {
  const std::vector<std::string>& names = request.selection.included;
  if (names.size() != 1) return std::nullopt;
  std::optional<std::uint64_t> last;
  std::vector<std::string> choices;
  for (const auto& [topic, seen] : point.state.deleted_topics) {
    if (topic.first != names.front()) continue;
    last = std::max(last.value_or(0), seen.point);
    if (seen.point >= oldest)
      choices.push_back(fmt::format("--point {} ({})", seen.point, time_text(seen.time)));
  }
  if (point.state.topics.contains(names.front())) {
    last.reset();
    choices.push_back(fmt::format("--point {} (the newest)", point.header.number));
  }
  if (choices.size() < 2 || request.at) return last;
  return invalid(
      fmt::format("the backup has several topics named {}, as when a producer creates a deleted "
                  "one again; choose the last point of one: {}",
                  names.front(), some_of(choices)));
}

Result<std::uint64_t> usable_point(const RestoreRequest& request, const PointHeader& newest) {
  const LastSeen &exact = newest.last_exact, &whole = newest.last_whole;
  if (whole.point == 0) {
    return invalid(fmt::format(
        "the first copy was not complete at point {} of {}; let `cairn backup run` finish it",
        newest.number, time_text(newest.time)));
  }
  if (request.takes_inexact) return whole.point;
  if (exact.point != 0 && whole.time - exact.time <= most_ignored_ms) return exact.point;
  const std::string choice = exact.point == 0
                                 ? "no point is exact"
                                 : fmt::format("the newest exact point is from {} (--point {})",
                                               time_text(exact.time), exact.point);
  return invalid(fmt::format(
      "{}, and the newest inexact one is from {} (--inexact); in that one, transactions may be "
      "torn or a partition may be behind, and `cairn backup list` says why",
      choice, time_text(whole.time)));
}

Result<ChosenPoint> choose_point(const RestoreRequest& request, const PointHeader& newest,
                                 PointLimit limit) {
  ChosenPoint chosen;
  if (limit == PointLimit::deletion) {
    if (newest.last_whole != newest.last_exact && !request.takes_inexact) {
      return invalid(fmt::format(
          "the topic was deleted, and the last point that has it, {}, is not exact; add "
          "--inexact{}",
          newest.last_whole.point, or_exact(newest)));
    }
    chosen.notes.emplace_back("the topic was deleted later, so this is the last point that has it");
  }
  TRY(chosen.number, usable_point(request, newest));
  if (newest.last_whole.point != chosen.number) {
    chosen.notes.push_back(
        fmt::format("there is a newer point from {}, which is not exact; --inexact takes it",
                    time_text(newest.last_whole.time)));
  }
  return chosen;
}

Error explain_rejection(const PlannedTopic& topic, const Rejection& rejection) {
  if (rejection.rejects_imports) {
    return invalid("the target must be Cairn 0.4.0 or later; Apache Kafka cannot import offsets")
        .error();
  }
  if (rejection.rejects_tiering) {
    return invalid(fmt::format("{} was tiered, and this cluster has no tiered storage ({}); add "
                               "--config remote.storage.enable=false",
                               topic.target, rejection.message))
        .error();
  }
  return fail(rejection.code, "a topic cannot be created",
              fmt::format("the topic {} cannot be created ({}: {}); --config and "
                          "--replication-factor change what is requested",
                          topic.target, to_string(rejection.code), rejection.message))
      .error();
}

Result<RestorePlan> plan_restore(const RestoreRequest& request, const Point& point,
                                 const TargetFacts& target) {
  RestorePlan plan;
  TRY(check_selection(request, point));
  TRY(plan_topics(request, point, target, plan));
  plan_gaps(request, point, plan);
  plan_offsets(point, request.advance, plan);
  TRY(leave_out_active_groups(request, target, plan));
  add_notes(request, point, plan);
  return plan;
}

Result<> check_additions(const RestoreRequest& request, const RestorePlan& plan,
                         const TargetFacts& target) {
  std::vector<std::string> own = target.other_topics;
  for (const auto& [name, mark] : target.topics) {
    if (mark.empty()) own.push_back(name);
  }
  if (own.empty() || plan.additions.empty() || request.changes_used_cluster) return {};
  return invalid(fmt::format(
      "the cluster is in use (it has {}), and the restore would add {}; restore only topics and "
      "groups with --topic '*', or allow that with --add-settings",
      some_of(own), some_of(plan.additions)));
}

bool is_portable_setting(std::string_view key) {
  return std::ranges::none_of(
      std::array{config::Scope::broker, config::Scope::topic, config::Scope::group},
      [key](config::Scope scope) {
        const config::Option* option = config::find(scope, key);
        return option != nullptr && option->subject == config::Subject::cluster_state;
      });
}

}  // namespace cairn::backup
